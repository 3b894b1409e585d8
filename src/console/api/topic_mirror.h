// The state and lag of a mirrored topic. The caller has checked that the user may describe the topic.
#pragma once
#include "console/api/call.h"

namespace moldau::console {

// Nullopt: no mirror copies it. The lag needs Describe on the cluster.
std::optional<json::Object> find_topic_mirror(const Call& call, const std::string& topic, bool with_lag);

}  // namespace moldau::console
