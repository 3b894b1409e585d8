// The controller's part in the schema registry's ownership of _schemas (metadata/schemas_topic.h).
#pragma once
#include "config/properties.h"
#include "controller/state/controller_view.h"
#include "metadata/record_buffer.h"

namespace moldau {

// For raising moldau.registry.version: checks that the registry can use the topic, and adds the configurations that it lacks.
Status plan_schemas_takeover(const ControllerView& view, RecordBuffer& records);
// `after` is what the topic's own configuration would be.
Status check_schemas_configs(const ClusterImage& image, std::string_view topic,
                             const config::Properties& after);

}  // namespace moldau
