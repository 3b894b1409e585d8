// A replication factor that nobody chose is a goal: the topic begins on the brokers that are there, and
// controller/healing/growth.cc adds the other replicas.
#pragma once
#include <string>

#include "controller/configs/config_records.h"
#include "controller/state/controller_options.h"
#include "metadata/defaults.h"
#include "metadata/topic_traits.h"

namespace moldau {

// For a new topic whose request names no factor. default.replication.factor does not apply to the brokers' own topics.
// While the cluster has Kafka's defaults, the goal waits.
inline bool gets_replica_goal(const ControllerOptions& options, std::string_view topic) {
  return options.defaults.accepts_moldau &&
         (topic_traits(topic).is_system || !options.broker_configs.contains("default.replication.factor"));
}

inline void set_replica_goal(RecordBuffer& records, const Uuid& topic, int32_t goal) {
  add_config_record(records, kReplicaGoalsResource, topic.text(), std::to_string(goal));
}

inline void end_replica_goal(RecordBuffer& records, const ClusterImage& image, const Uuid& topic) {
  if (replica_goal(image, topic))
    add_config_record(records, kReplicaGoalsResource, topic.text(), std::nullopt);
}

}  // namespace moldau
