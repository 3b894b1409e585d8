// A registered node runs Moldau or Apache Kafka. Only Moldau's nodes exchange what keeps replicas from losing or resurrecting records.
#pragma once
#include <algorithm>

#include "metadata/cluster_image.h"
#include "metadata/features.h"

namespace moldau {

// At any level: a node that last registered with an older release can return only with a later one.
inline bool runs_moldau(const FeatureRanges& registered) {
  return registered.contains(kMoldauFeature);
}

// `level`: of moldau.version.
inline bool runs_moldau_from(const FeatureRanges& registered, int16_t level) {
  const auto found = registered.find(kMoldauFeature);
  return found != registered.end() && found->second.max_level >= level;
}

// By the broker's last registration, also while it is down. False if it is not registered.
inline bool runs_moldau(const ClusterImage& image, BrokerId id) {
  const BrokerRegistration* broker = image.broker(id);
  return broker && runs_moldau(broker->features);
}

inline bool all_brokers_run_moldau(const ClusterImage& image) {
  bool all = true;
  image.brokers().for_each(
      [&](BrokerId, const BrokerRegistration& broker) { all = all && runs_moldau(broker.features); });
  return all;
}

inline bool all_registered_run_moldau(const ClusterImage& image, const ReplicaList& replicas) {
  return std::ranges::all_of(replicas.raw(), [&](int32_t id) {
    return !image.broker(BrokerId(id)) || runs_moldau(image, BrokerId(id));
  });
}

inline bool has_several_registered(const ClusterImage& image, const ReplicaList& replicas) {
  return std::ranges::count_if(replicas.raw(),
                               [&](int32_t id) { return image.broker(BrokerId(id)) != nullptr; }) > 1;
}

// Whether the partition has the rules of docs/internals/elections.md and trusted-logs.md, and not Kafka's. Controllers register only
// from metadata.version 3.7-IV0 on. No node of Kafka can run beside quorum.acks.version, whatever is still registered.
inline bool has_moldau_rules(const ClusterImage& image, const PartitionRegistration& partition) {
  if (image.feature_level(kQuorumAcksFeature) > 0) return true;
  bool all = image.controllers().size() > 0;
  image.controllers().for_each([&](BrokerId, const ControllerRegistration& controller) {
    all = all && runs_moldau(controller.features);
  });
  return all && all_registered_run_moldau(image, partition.replicas);
}

// Whether a replica whose log is missing stays offline until the partition has a leader. Otherwise its broker creates an empty
// log at once, as Kafka does, because this controller could not give the missing one up on request.
inline bool keeps_missing_logs_offline(const ClusterImage& image, const PartitionRegistration& partition) {
  return image.metadata_version().directory_assignment && has_moldau_rules(image, partition);
}

}  // namespace moldau
