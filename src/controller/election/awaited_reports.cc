#include "controller/election/awaited_reports.h"

#include <fmt/format.h>

#include <algorithm>

#include "controller/election/decision.h"
#include "metadata/conflicts/advice.h"

namespace moldau {
namespace {

constexpr size_t kMaxLookedAt = 100'000;
constexpr size_t kMaxLogged = 3;

std::string describe(ElectionWait wait, const ReplicaReport& replica) {
  if (!replica.log)
    return fmt::format("the log end of broker {}{}", replica.id.value,
                       replica.fenced ? ", which is fenced" : "");
  if (wait == ElectionWait::kMissingDisk) return "a log directory that its broker started without";
  if (wait == ElectionWait::kCleanMember) return fmt::format("broker {} to be active", replica.id.value);
  return fmt::format("broker {} to be active: it has reported the longest log", replica.id.value);
}

std::vector<std::string> describe(const ElectionDecision& decision, int slack) {
  std::vector<std::string> lines;
  std::vector<int32_t> ids;
  for (const ReplicaReport* replica : decision.awaited) {
    ids.push_back(replica->id.value);
    std::string line = describe(decision.wait, *replica);
    if (std::ranges::count(lines, line) == 0) lines.push_back(std::move(line));
  }
  // Without slack, the first clean member that returns ends the wait.
  if (decision.wait != ElectionWait::kCleanMember || slack > 0) return lines;
  return {fmt::format(
      "broker {} to be active with its log: no other replica is known to have all committed records",
      fmt::join(ids, " or "))};
}

// For brokers that send no reports: the last leader has come back on a new disk, so no election follows by itself.
std::vector<std::string> describe_absent_logs(const ClusterImage& image, const TopicPartition& which) {
  const PartitionRegistration& partition = *image.partition(which);
  std::vector<std::string> lines;
  for (const int32_t id : partition.replicas.raw())
    if (const BrokerRegistration* broker = image.broker(BrokerId(id));
        broker && partition.is_member(broker->id) &&
        !broker->has_online_dir(partition.directory_of(broker->id)))
      lines.push_back(fmt::format("the log of broker {}, which has started without it", id));
  return lines;
}

}  // namespace

std::vector<AwaitedReports> awaited_reports(const ControllerView& view, size_t limit, Instant now) {
  std::vector<AwaitedReports> all;
  size_t looked_at = 0;
  for (const TopicPartition& which : view.index.leaderless()) {
    if (all.size() == limit || looked_at++ == kMaxLookedAt) break;
    const ElectionReports reports = collect_reports(view, which, *view.image.partition(which), now);
    const ElectionDecision decision = decide(reports, ElectionConsent::kNone, now);
    std::vector<std::string> waits_for = decision.awaited.empty() ? describe_absent_logs(view.image, which)
                                                                  : describe(decision, reports.slack);
    if (waits_for.empty()) continue;
    const int64_t reported = reports.count([](const ReplicaReport& r) { return r.log.has_value(); });
    all.push_back({which, reported, reported + std::ssize(decision.awaited), std::move(waits_for)});
  }
  return all;
}

std::string describe_awaited_reports(const ControllerView& view, Instant now) {
  const std::vector<AwaitedReports> first = awaited_reports(view, kMaxLogged, now);
  if (first.empty()) return {};
  const auto topic_of = [&](const AwaitedReports& each) {
    return view.image.topic(each.which.topic_id)->name;
  };
  std::string line;
  for (const AwaitedReports& each : first)
    line += fmt::format("{}-{} has no leader and waits for {}. ", topic_of(each), each.which.partition.value,
                        fmt::join(each.waits_for, "; "));
  return fmt::format(
      "{}moldau cluster health lists all offline partitions. If those brokers or logs are permanently lost, "
      "an unclean election takes the longest remaining log, which may lack records: moldau elect unclean {} "
      "--partition {}",
      line, topic_of(first.front()), first.front().which.partition.value);
}

std::string describe_conflicts(const ControllerView& view) {
  std::string line;
  size_t named = 0;
  for (const TopicPartition& which : view.index.with_conflicts()) {
    const PartitionRegistration& partition = *view.image.partition(which);
    if (!partition.has_leader()) continue;
    if (named++ == kMaxLogged) break;
    line += describe_conflict(view.image.topic(which.topic_id)->name, which.partition, partition) + ". ";
  }
  return line.empty() ? line : line + "moldau cluster health lists all such partitions.";
}

}  // namespace moldau
