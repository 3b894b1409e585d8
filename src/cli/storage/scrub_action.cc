#include <fmt/format.h>

#include "cli/storage/storage_actions.h"
#include "operations/storage/storage_nodes.h"

namespace moldau::cli {
namespace {

constexpr Duration kScrubPollInterval = std::chrono::milliseconds(100);
constexpr Duration kSlowScrubPollInterval = std::chrono::seconds(1);
constexpr Duration kScrubProgressInterval = std::chrono::seconds(2);

bool is_scrubbing(const health::StorageReport& report) {
  return report.scrub.id != 0 && !report.scrub.finished;
}

class ScrubRun {
 public:
  ScrubRun(Session& session, const ScrubArguments& arguments)
      : session_(session),
        wire_(session.cluster.wire()),
        arguments_(arguments),
        nodes_(session.cluster, session.cluster.timeout()) {}

  Status run() {
    TRY_ASSIGN(before_, nodes_.select(arguments_.scope.node, arguments_.scope.topic, session_.skipper()));
    if (arguments_.cancel) return cancel();
    begin();
    if (reports_.empty()) return fail(ErrorCode::kBrokerNotAvailable, "no node has started the scrub");
    for (Instant next_line = started_ + kScrubProgressInterval; any_node(is_scrubbing); poll()) {
      if (wire_.now() < next_line) continue;
      session_.warn(progress_line());
      next_line = wire_.now() + kScrubProgressInterval;
    }
    for (Retry retry(session_.cluster);
         has_running_repair() && retry.again(ErrorCode::kRequestTimedOut, "repairs");)
      poll();
    print_result();
    return {};
  }

 private:
  Status cancel() {
    std::set<int32_t> running;
    for (const auto& [id, report] : before_)
      if (is_scrubbing(report)) running.insert(id);
    std::vector<int32_t> cancelled;
    for (const auto& [id, reply] : nodes_.ask(running, storage_query(StorageAction::kCancelScrub)))
      reply ? cancelled.push_back(id) : session_.failed(reply.error());
    session_.conclude(cancelled.empty() ? "No scrub was cancelled."
                                        : fmt::format("Cancelled the scrub on {}.",
                                                      count_phrase(std::ssize(cancelled), "node")),
                      Description{{{"cancelled_on", cancelled}}, {}});
    return {};
  }

  void begin() {
    StorageQuery query = storage_query(
        arguments_.remote ? StorageAction::kScrubRemote : StorageAction::kScrub, arguments_.scope.topic);
    query.bytes_per_second = arguments_.throttle;
    for (const auto& [id, report] : before_) watched_.insert(id);
    for (auto& [id, reply] : nodes_.ask(watched_, query)) {
      if (!reply) {
        give_up(id, reply.error());
        continue;
      }
      if (reply->scrub.id == before_[id].scrub.id)
        session_.warn(fmt::format("node {} continues the scrub that was running", id));
      bytes_before_ += reply->scrub.bytes;
      reports_[id] = *std::move(reply);
      responded_[id] = wire_.now();
    }
  }

  void poll() {
    wire_.pause(wire_.now() - started_ < 5 * kSlowScrubPollInterval ? kScrubPollInterval
                                                                    : kSlowScrubPollInterval);
    for (auto& [id, reply] :
         nodes_.ask(watched_, storage_query(StorageAction::kDescribe, arguments_.scope.topic))) {
      health::StorageReport& known = reports_[id];
      if (!reply) {
        if (wire_.now() - responded_[id] >= session_.cluster.timeout()) give_up(id, reply.error());
      } else if (reply->scrub.id != known.scrub.id && !known.scrub.finished) {
        give_up(id, {ErrorCode::kBrokerNotAvailable,
                     fmt::format("node {}: the scrub was cancelled, or the node has restarted", id)});
      } else {
        if (known.scrub.finished) reply->scrub = known.scrub;
        known = *std::move(reply);
        responded_[id] = wire_.now();
      }
    }
  }

  void give_up(int32_t node, const Error& error) {
    watched_.erase(node);
    session_.failed(error);
  }

  bool any_node(bool (*holds)(const health::StorageReport&)) const {
    return std::ranges::any_of(watched_, [&](int32_t id) { return holds(reports_.at(id)); });
  }

  // A peer that responds refuses a repair only for a moment, for example during its own.
  bool has_running_repair() const {
    const auto responds = [this](int32_t id) { return watched_.contains(id); };
    const auto goes_on = [&](const health::ReportedDamage& range) {
      return range.state == health::kRepairing || std::ranges::any_of(range.waiting_for, responds);
    };
    return std::ranges::any_of(
        watched_, [&](int32_t id) { return std::ranges::any_of(reports_.at(id).damage, goes_on); });
  }

  std::string progress_line() const {
    int64_t logs = 0, total_logs = 0, damaged = 0;
    double bytes = 0, total = 0;
    for (const auto& [id, report] : reports_) {
      logs += report.scrub.logs;
      total_logs += report.scrub.total_logs;
      damaged += report.scrub.damaged_segments;
      bytes += static_cast<double>(report.scrub.bytes);
      total += static_cast<double>(report.scrub.total_bytes);
    }
    // The total size of the remote records is not known in advance.
    std::string line =
        arguments_.remote
            ? fmt::format("checked {} of {} logs, {:.1f} MB", logs, total_logs, bytes / 1e6)
            : fmt::format("checked {} of {} logs, {:.1f} of {:.1f} MB ({:.0f} %)", logs, total_logs,
                          bytes / 1e6, total / 1e6, 100 * bytes / std::max(total, 1.0));
    if (const double read = bytes - static_cast<double>(bytes_before_); read > 0 && total > bytes)
      line += fmt::format(", about {:.0f} s left",
                          (total - bytes) / read * static_cast<double>(to_ms(wire_.now() - started_)) / 1000);
    return damaged == 0 ? line : fmt::format("{}; damaged segments: {}", line, damaged);
  }

  void print_result() {
    Table table{
        "nodes",
        {"node", "complete", "logs", "bytes", "damaged_segments", "repaired_ranges", "damaged_ranges"},
        {}};
    for (const auto& [id, report] : reports_) {
      const health::ReportedScrub& scrub = report.scrub;
      table.rows.push_back({id, scrub.finished && scrub.failures == 0, scrub.logs, scrub.bytes,
                            scrub.damaged_segments,
                            std::max<int64_t>(report.repaired - before_[id].repaired, 0),
                            report.damage_count + std::ssize(report.remote_damage)});
      if (scrub.failures > 0)
        session_.failed({ErrorCode::kKafkaStorageError, fmt::format("node {}: {} (logs not checked: {})", id,
                                                                    scrub.first_failure, scrub.failures)});
    }
    print(session_.out, session_.format, Description{{}, {std::move(table), damage_table(reports_)}});
    advise_on_damage(session_, reports_);
    if (!arguments_.remote &&
        any_node([](const health::StorageReport& report) { return report.tier.enabled; }))
      session_.warn(
          "records that only tiered storage has were not checked; --remote downloads and checks them");
  }

  Session& session_;
  Wire& wire_;
  const ScrubArguments& arguments_;
  StorageNodes nodes_;
  const Instant started_ = wire_.now();
  int64_t bytes_before_ = 0;
  health::StorageReports before_, reports_;
  std::set<int32_t> watched_;
  std::map<int32_t, Instant> responded_;
};

}  // namespace

Status scrub_storage(Session& session, const ScrubArguments& arguments) {
  return ScrubRun(session, arguments).run();
}

}  // namespace moldau::cli
