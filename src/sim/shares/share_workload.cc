#include "sim/shares/share_workload.h"

#include <fmt/format.h>

#include <utility>

namespace moldau::sim {

std::map<std::string, std::string> ShareWorkload::draw_broker_configs(Prng& prng) {
  std::map<std::string, std::string> configs;
  const auto set = [&](const char* key, int64_t value) { configs[key] = std::to_string(value); };
  set("group.share.min.session.timeout.ms", kQueueSessionTimeoutMs);
  set("group.share.session.timeout.ms", kQueueSessionTimeoutMs);
  set("group.share.min.heartbeat.interval.ms", 500);
  set("group.share.heartbeat.interval.ms", 500);
  set("group.share.assignment.interval.ms", prng.chance(70) ? 0 : 1000);
  set("group.share.initialize.retry.interval.ms", 5000);
  set("group.share.min.record.lock.duration.ms", 1000);
  set("group.share.record.lock.duration.ms", prng.between(1000, 2500));
  set("group.share.partition.max.record.locks", 100);
  if (prng.chance(25)) set("group.share.delivery.backoff.ms", prng.between(1, 300));
  set("group.share.delivery.backoff.max.ms", 1000);
  set("share.coordinator.state.topic.num.partitions", prng.between(1, 2));
  set("share.coordinator.state.topic.replication.factor", 3);
  set("share.coordinator.write.timeout.ms", prng.between(500, 5000));
  if (prng.chance(30)) set("share.coordinator.load.buffer.size", prng.between(1, 600));
  if (prng.chance(20)) return configs;
  set("share.coordinator.snapshot.update.records.per.snapshot", prng.between(0, 8));
  set("share.coordinator.state.topic.prune.interval.ms", prng.between(300, 2000));
  set("share.coordinator.cold.partition.snapshot.interval.ms", prng.between(500, 4000));
  return configs;
}

ShareWorkload::ShareWorkload(const ClientWorld& clients, Options options)
    : queue_{.machine = clients,
             .oracle = std::move(options.oracle),
             .rules = {static_cast<int16_t>(clients.prng.between(2, 8)), clients.prng.chance(60)},
             .committed_only = clients.prng.chance(50)},
      observer_(queue_),
      admin_(queue_, observer_, options.replicas, std::move(options.topic_configs)) {
  producers_.emplace_back(queue_, false);
  if (clients.prng.chance(queue_.committed_only ? 80 : 20)) producers_.emplace_back(queue_, true);
  for (int64_t i = clients.prng.between(2, 4); i > 0; --i)
    workers_.emplace_back(queue_, fmt::format("worker-{}", i));
}

void ShareWorkload::start() {
  admin_.start([this] {
    observer_.start();
    for (QueueProducer& producer : producers_) producer.start();
    for (QueueWorker& worker : workers_) worker.start();
    if (queue_.machine.prng.chance(40)) return;
    state_writers_.emplace_back(queue_, "busy-key", 1000);
    state_writers_.emplace_back(queue_, "idle-key", queue_.machine.prng.between(0, 8));
  });
}

std::vector<ProgressGoal> ShareWorkload::progress_goals() const {
  return {{.client = "the share group",
           .increase = 3,
           .count = [this] { return queue_.confirmations; },
           .needs_broker_links = true}};
}

void ShareWorkload::finish(const RunUntil& run_until) {
  queue_.calm = true;
  const bool quiet = await(run_until, "the administrator or a producer does not finish", [this] {
    return admin_.is_idle() && std::ranges::all_of(producers_, &QueueProducer::stopped);
  });
  if (!quiet || !finish_state_writers(run_until) || !drain(run_until)) return;
  queue_.machine.rare.met("share: confirmed records", queue_.confirmations);
  if (queue_.machine.prng.chance(25) && rewind(run_until)) drain(run_until);
}

bool ShareWorkload::finish_state_writers(const RunUntil& run_until) {
  for (const StateWriter& writer : state_writers_)
    if (!run_until([&] { return writer.stopped(); }) && report_ledger_faults())
      queue_.machine.report.violate("changed state", fmt::format("all has healed, and a read gets {}",
                                                                 error_name(writer.last_read_error())));
  return report_ledger_faults();
}

bool ShareWorkload::drain(const RunUntil& run_until) {
  const auto read_logs = [&] {
    return await(run_until, "a log cannot be read to its end", [this] { return observer_.has_read_all(); });
  };
  if (!read_logs()) return false;
  for (int32_t partition = 0; partition < kQueuePartitions; ++partition) {
    const DeliveryLedger& ledger = queue_.ledger(partition);
    while (const std::optional<int64_t> offset = ledger.first_unfinished())
      if (!await(run_until, fmt::format("offset {} of partition {} does not finish", *offset, partition),
                 [&] { return ledger.first_unfinished() != offset; }))
        return false;
  }
  admin_.await_zero_lag();
  if (!await(run_until, "the group's lag stays above 0", [this] { return admin_.is_idle(); })) return false;
  for (QueueWorker& worker : workers_) worker.stop();
  if (!await(run_until, "a member cannot stop",
             [this] { return std::ranges::all_of(workers_, &QueueWorker::stopped); }) ||
      !read_logs())
    return false;
  for (DeliveryLedger& ledger : queue_.ledgers) ledger.check_end();
  return report_ledger_faults();
}

bool ShareWorkload::rewind(const RunUntil& run_until) {
  const int64_t start_offset = queue_.machine.prng.between(0, observer_.position(0));
  admin_.reset_first_partition(start_offset);
  if (!await(run_until, "the offsets cannot be reset", [this] { return admin_.is_idle(); })) return false;
  queue_.machine.rare.met("share: offsets were reset");
  queue_.ledger(0).on_reset(start_offset);
  observer_.discard_pending_state();
  queue_.machine.lane.post([this] { workers_.front().start(); });
  return true;
}

bool ShareWorkload::await(const RunUntil& run_until, const std::string& problem,
                          const std::function<bool()>& condition) {
  if (run_until(condition)) return true;
  if (report_ledger_faults())
    queue_.machine.report.violate("stalled queue", "all has healed, and " + problem);
  return false;
}

bool ShareWorkload::report_ledger_faults() {
  InvariantReport& report = queue_.machine.report;
  if (!report.clean()) return false;
  for (const StateWriter& writer : state_writers_)
    for (const auto& [rule, text] : writer.ledger().faults()) report.violate(rule, text);
  for (int32_t partition = 0; partition < kQueuePartitions; ++partition)
    for (const auto& [rule, text] : queue_.ledger(partition).faults())
      report.violate(rule, fmt::format("{}-{}: {}", kQueueTopic, partition, text));
  return report.clean();
}

}  // namespace moldau::sim
