#include "metadata/conflicts/advice.h"

#include <fmt/format.h>

namespace moldau {
namespace {

// An unclean election does not wait for absent replicas, which then truncate to the winner's log.
std::string warning_of_other_replicas(const ClusterImage& image, const PartitionRegistration& partition,
                                      BrokerId broker) {
  const ReplicaList others = partition.replicas.where(
      [&](int32_t id) { return id >= 0 && id != broker.value && !image.is_active(BrokerId(id)); });
  if (others.empty()) return "";
  return fmt::format(
      "Wait until broker {} {}: this replica is then copied if theirs is complete. "
      "An unclean election before that also gives up their records. ",
      fmt::join(others.raw(), " and "), others.size() == 1 ? "is ready" : "are ready");
}

}  // namespace

std::string unclean_election_command(std::string_view topic, PartitionId index) {
  return fmt::format("moldau elect unclean {} --partition {}", topic, index.value);
}

std::string describe_conflict(std::string_view topic, PartitionId index,
                              const PartitionRegistration& partition) {
  return fmt::format(
      "{}-{}: broker {} keeps committed records that the leader, broker {}, lacks, and stays out of the ISR. "
      "To give them up, run `{}`; the broker then sets them aside",
      topic, index.value, fmt::join(partition.in_conflict.raw(), " and "), partition.leader.value,
      unclean_election_command(topic, index));
}

std::string describe_missing_log(const ClusterImage& image, std::string_view topic, PartitionId index,
                                 BrokerId broker, const PartitionRegistration& partition) {
  return fmt::format(
      "{}-{} is offline: broker {} has started without its log. Stop the broker, mount or restore the log "
      "directory, and start it. A log that was created while a disk was not mounted lies under its "
      "mount point. {}To give the log up, run `{}`",
      topic, index.value, broker.value, warning_of_other_replicas(image, partition, broker),
      unclean_election_command(topic, index));
}

std::string describe_outdated_log(const ClusterImage& image, std::string_view topic, PartitionId index,
                                  BrokerId broker, const PartitionRegistration& partition) {
  return fmt::format(
      "{}-{} is offline: broker {} has a log, but may have a later one in a log directory that it lacks "
      "now. Restart the broker with that directory; it may lie under a mount point. {}To give the later "
      "log up, run `{}`",
      topic, index.value, broker.value, warning_of_other_replicas(image, partition, broker),
      unclean_election_command(topic, index));
}

}  // namespace moldau
