// What logs and health checks say about a replica that only the operator can bring back. Pure.
#pragma once
#include <string>
#include <string_view>

#include "metadata/cluster_image.h"

namespace moldau {

std::string unclean_election_command(std::string_view topic, PartitionId index);
// `partition` has a leader, and replicas in conflict.
std::string describe_conflict(std::string_view topic, PartitionId index,
                              const PartitionRegistration& partition);
std::string describe_missing_log(const ClusterImage& image, std::string_view topic, PartitionId index,
                                 BrokerId broker, const PartitionRegistration& partition);
std::string describe_outdated_log(const ClusterImage& image, std::string_view topic, PartitionId index,
                                  BrokerId broker, const PartitionRegistration& partition);

}  // namespace moldau
