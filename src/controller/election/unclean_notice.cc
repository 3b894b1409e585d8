#include "controller/election/unclean_notice.h"

#include <fmt/format.h>

#include "controller/election/log_end_election.h"

namespace moldau {

std::string describe_unclean_election(const ControllerView& view, const TopicImage& topic,
                                      PartitionId partition, const PartitionRegistration& before,
                                      const PartitionRegistration& after) {
  if (!after.has_leader() || after.leader == before.leader) return {};
  const bool unclean = before.awaits_log_ends()
                           ? after.slack == 0
                           : !before.isr.contains(after.leader) && !before.elr.contains(after.leader);
  if (!unclean) return {};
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
