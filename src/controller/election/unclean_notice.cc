#include "controller/election/unclean_notice.h"

#include <fmt/format.h>

#include "controller/election/log_end_election.h"

namespace moldau {

bool is_unclean_election(const PartitionRegistration& before, const PartitionRegistration& after) {
  if (!after.has_leader() || after.leader == before.leader) return false;
  if (before.awaits_log_ends()) return after.slack == 0;
  // The record that completes a reassignment may add a replica to the ISR and elect it. That replica is not recovering.
  return !before.is_clean_member(after.leader) && after.recovery_state == LeaderRecoveryState::kRecovering;
}

std::string describe_unclean_election(const ControllerView& view, const TopicImage& topic,
                                      PartitionId partition, const PartitionRegistration& before,
                                      const PartitionRegistration& after) {
  if (!is_unclean_election(before, after)) return {};
  std::string line = fmt::format("unclean election of broker {} for {}-{}: committed records may be lost",
                                 after.leader.value, topic.name, partition.value);
  if (!before.awaits_log_ends()) return line;
  const LogEndElection election(view, {topic.id, partition}, before);
  for (const LogEndElection::Member& member : election.members())
    line += member.log_end
                ? fmt::format("; broker {} reported log end {}", member.id.value, member.log_end->value)
                : fmt::format("; broker {} did not report", member.id.value);
  return line;
}

}  // namespace moldau
