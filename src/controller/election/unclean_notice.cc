#include "controller/election/unclean_notice.h"

#include <fmt/format.h>

#include "controller/partition/lost_end_records.h"
#include "controller/partition/partition_changes.h"
#include "controller/state/log_end_reports.h"

namespace moldau {

std::string describe_unclean_election(const ControllerView& view, const TopicImage& topic,
                                      PartitionId partition, const PartitionRegistration& before,
                                      const PartitionRegistration& after) {
  if (!is_unclean_election(before, after)) return {};
  std::string line = fmt::format("unclean election of broker {} for {}-{}: committed records may be lost",
                                 after.leader.value, topic.name, partition.value);
  const bool compares = !before.has_leader() && compares_logs(view.image, before);
  if (!compares && !before.awaits_log_ends()) return line;
  // This runs during replay, when the image lacks the topic, so it cannot use collect_reports().
  for (const int32_t number : before.replicas.raw()) {
    const BrokerId id(number);
    if (!before.is_member(id) && !(compares && view.image.broker(id))) continue;
    const auto* report = view.log_ends ? view.log_ends->find(view.image, {topic.id, partition}, id) : nullptr;
    if (!report) {
      line += fmt::format("; broker {} did not report", number);
      continue;
    }
    line += fmt::format("; broker {} reported log end {}", number, report->log.end.value);
    if (!report->log.epochs.empty()) line += fmt::format(" in epoch {}", report->log.last_epoch().value);
  }
  return line;
}

}  // namespace moldau
