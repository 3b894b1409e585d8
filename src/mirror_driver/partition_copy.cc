#include "mirror_driver/partition_copy.h"

#include <fmt/format.h>

#include "mirror_driver/source/source_link.h"

namespace moldau::mirror {
namespace {

constexpr Duration kMissingPatience = std::chrono::seconds(15);  // the source's broker may have old metadata
constexpr Duration kGainWindow = std::chrono::seconds(5);
constexpr int kAttemptsAtDamage = 3;  // the link may have caused it
constexpr int64_t kShortestSyncedStepMs = 5000;

}  // namespace

PartitionCopy::PartitionCopy(PartitionLane& lane, PartitionLog::Identity identity, LeaderEpoch epoch,
                             std::shared_ptr<const TopicMark> mark)
    : lane_(lane),
      identity_(std::move(identity)),
      mark_(std::move(mark)),
      continuity_(mark_->synced(identity_.id.partition)),
      progress_{epoch, mark_->generation, clock().now(),
                std::string(mark_->failure(identity_.id.partition))} {
  continuity_.set_divergence(mark_->divergence(identity_.id.partition));
}

void PartitionCopy::set_mark(std::shared_ptr<const TopicMark> mark) {
  const std::string_view failure = mark->failure(identity_.id.partition);
  if (mark->generation != mark_->generation || failure != mark_->failure(identity_.id.partition)) {
    progress_.generation = mark->generation;
    progress_.failure = failure;
    damaged_fetches_ = 0;
    interrupt({});
  }
  continuity_.set_divergence(mark->divergence(identity_.id.partition));
  mark_ = std::move(mark);
}

bool PartitionCopy::wants_records() const {
  return mark_->state == State::kMirroring && progress_.failure.empty();
}

bool PartitionCopy::is_finished() const {
  const auto recorded = mark_->state == State::kStopped ? mark_->seal(identity_.id.partition) : std::nullopt;
  return mark_->state == State::kStopped && (!recorded || recorded == progress_.seal);
}

PartitionMirror* PartitionCopy::led() {
  const auto partition = lane_.find(identity_.id);
  return partition && partition->mirror().leads_in(progress_.leader_epoch) ? &partition->mirror() : nullptr;
}

void PartitionCopy::fail_with(const std::string& cause) {
  // Only a lost stop says that the log may have local records, so nothing may hide it.
  if (cause == kLostStop ? progress_.failure == cause : !wants_records()) return;
  lane_.host()->logger.limited(
      io::Level::kError, "mirror",
      fmt::format("{} of mirror {} has failed: {}", identity_.text(), mark_->mirror, cause));
  progress_.failure = cause;
  interrupt({});
}

bool PartitionCopy::holds(const Status& verdict) {
  if (!verdict) fail_with(verdict.error().message);
  return verdict.has_value();
}

void PartitionCopy::interrupt(std::string problem) {
  continuity_.interrupt();
  ++interruptions_;
  listed_end_ = Offset(0);
  missing_since_.reset();
  progress_.problem = std::move(problem);
}

std::optional<SourceLeader> PartitionCopy::locate(const SourceView& view, std::string_view cluster_id) {
  const auto found = view.topics.find(identity_.topic);
  if (!holds(view.check_cluster(cluster_id)) || found == view.topics.end()) return std::nullopt;
  const SourceTopic& topic = found->second;
  const auto index = static_cast<size_t>(identity_.id.partition.value);
  if (is_other_topic(topic.id, mark_->source_id)) {
    fail_with(fmt::format("the source's topic was re-created: its id is {}, not {}", topic.id.text(),
                          mark_->source_id.text()));
  } else if (topic.error != ErrorCode::kNone && topic.error != ErrorCode::kUnknownTopicOrPartition) {
    interrupt(source_error_text("Metadata", topic.error));
  } else if (index >= topic.partitions.size()) {
    const Instant since = missing_since_.value_or(clock().now());
    interrupt("the source does not know the partition");
    missing_since_ = since;
    if (clock().now() - since >= kMissingPatience) fail_with(std::string(kSourceDeleted));
  } else if (topic.partitions[index].broker == kNoBroker) {
    interrupt("the source's partition has no leader");
  } else if (!mark_->is_source_epoch(topic.partitions[index].epoch)) {
    fail_with("the source's leader epoch has reached those of the copy");
  } else {
    return topic.partitions[index];
  }
  return std::nullopt;
}

bool PartitionCopy::on_source_compaction(int64_t delete_retention_ms) {
  continuity_.synced({.delete_retention_ms = delete_retention_ms});
  const std::string* policy = mark_->configs.find("cleanup.policy");
  return delete_retention_ms != Synced::kNotCompacted || !policy || !policy->contains("compact");
}

std::optional<Offset> PartitionCopy::fetch_offset() {
  PartitionMirror* log = pending_.expired() && wants_records() ? led() : nullptr;
  if (!log) return std::nullopt;
  if (const auto obstacle = log->obstacle()) {
    progress_.problem = *obstacle;
    return std::nullopt;
  }
  const LocalLog local = log->local();
  if (std::exchange(confirmed_end_, local.end) > local.end) interrupt({});  // the log was opened again
  return continuity_.fetch_offset(local);
}

void PartitionCopy::on_out_of_range(Offset asked, Offset source_start) {
  if (fetch_offset() == asked) holds(continuity_.on_out_of_range(led()->local(), source_start));
}

void PartitionCopy::on_damaged(const std::string& cause) {
  progress_.problem = cause;
  if (++damaged_fetches_ >= kAttemptsAtDamage) fail_with(cause);
}

bool PartitionCopy::on_fetched(Offset asked, const SourceLog& source, Buffer records) {
  if (fetch_offset() != asked) return false;
  PartitionMirror& log = *led();
  const LocalLog local = log.local();
  auto batches = read_source_batches(std::move(records), source, local.end, progress_.leader_epoch);
  if (!batches) {
    on_damaged(batches.error().message);
    return false;
  }
  if (!batches->fresh.empty()) damaged_fetches_ = 0;
  const Result<bool> must_compare = continuity_.on_fetched(local, source, *batches);
  progress_.problem = source.end < local.end ? "the source's high watermark is below the copy's end" : "";
  if (!must_compare)
    fail_with(must_compare.error().message);
  else if (*must_compare)
    compare_and_append(log, *std::move(batches));
  else
    append(log, *batches);
  return must_compare == false && !has_failed_append_;
}

void PartitionCopy::compare_and_append(PartitionMirror& log, SourceBatches batches) {
  auto token = std::make_shared<char>();
  pending_ = token;
  Buffer overlap = std::move(batches.overlap);
  log.compare_last_batch(
      std::move(overlap), lifetime_.guard([this, token, batches = std::move(batches),
                                           before = interruptions_](const Result<Overlap>& compared) {
        PartitionMirror* still_led = before == interruptions_ ? led() : nullptr;
        if (!compared)
          progress_.problem = compared.error().message;
        else if (still_led && holds(continuity_.on_compared(still_led->local(), *compared)))
          append(*still_led, batches);
      }));
}

void PartitionCopy::append(PartitionMirror& log, const SourceBatches& batches) {
  has_failed_append_ = false;
  const LocalLog local = log.local();
  auto admitted = continuity_.admit(local, batches, progress_.leader_epoch, lane_.host()->stamp_ms());
  if (!admitted) return fail_with(admitted.error().message);
  if (admitted->batches.empty()) return;
  log.advance_log_start(
      continuity_.log_start(local));  // skipped offsets may have held tombstones for these records
  auto token = std::make_shared<char>();
  pending_ = token;
  log.append(std::move(admitted->batches),
             lifetime_.guard(
                 [this, token, from = local.end.value, skipped = admitted->skipped](const Status& appended) {
                   has_failed_append_ = !appended;
                   if (!appended) progress_.problem = appended.error().message;
                   if (!appended || skipped == 0) return;
                   progress_.skipped += skipped;
                   lane_.host()->logger.limited(
                       io::Level::kWarn, "mirror",
                       fmt::format("{}: the source has deleted offsets {} to {} before they were copied",
                                   identity_.text(), from, from + skipped - 1));
                 }));
}

void PartitionCopy::on_pushed(const SourceLog& source, Offset after, Buffer records,
                              std::function<void(PushOutcome)> done) {
  // It outlives this copy, which a change of the leader may end during the append.
  auto report = [&lane = lane_, id = identity_.id, epoch = progress_.leader_epoch,
                 done = std::move(done)](const Status& appended) {
    const auto partition = lane.find(id);
    if (!partition || !partition->mirror().leads_in(epoch))
      return done({.error = ErrorCode::kNotLeaderOrFollower});
    if (!appended) return done({.error = appended.error().code, .problem = appended.error().message});
    const auto obstacle = partition->mirror().obstacle();
    done({.problem = std::string(obstacle.value_or("")),
          .is_busy = obstacle.has_value(),
          .log = partition->mirror().local()});
  };
  PartitionMirror* log = led();
  if (!log) return report({});
  if (mark_->is_ending() || !progress_.failure.empty())
    return report(fail(ErrorCode::kPolicyViolation,
                       mark_->is_ending() ? "its restore was stopped" : progress_.failure));
  pushed_ = source;
  progress_.contact = clock().now();
  const LocalLog local = log->local();
  log->advance_log_start(std::min(source.start, local.committed));
  if (records.empty() || local.end < after || log->obstacle()) return report({});
  auto batches = read_source_batches(std::move(records), source, local.end, progress_.leader_epoch);
  if (!batches) return report(fail(ErrorCode::kInvalidRecord, batches.error().message));
  if (batches->fresh.empty()) return report({});
  log->append(std::move(batches->fresh), std::move(report));
}

void PartitionCopy::on_contact(Instant at) {
  PartitionMirror* log = led();
  if (!log || !continuity_.is_confirmed() || at <= progress_.contact) return;
  progress_.contact = at;
  holds(continuity_.on_contact(log->local(), lane_.host()->stamp_ms() - to_ms(clock().now() - at)));
}

void PartitionCopy::measure(const LocalLog& local) {
  progress_.high_watermark = local.committed;
  progress_.lag = continuity_.lag(local);
  if (progress_.lag) *progress_.lag += std::max<int64_t>(listed_end_ - continuity_.source().end, 0);
  const Instant now = clock().now();
  if (!progress_.lag || (earlier_lag_ && now - earlier_lag_->first < kGainWindow)) return;
  if (earlier_lag_) {
    const double seconds = std::chrono::duration<double>(now - earlier_lag_->first).count();
    progress_.gain_per_second =
        static_cast<int64_t>(static_cast<double>(earlier_lag_->second - *progress_.lag) / seconds);
  }
  earlier_lag_ = {now, *progress_.lag};
}

Progress PartitionCopy::tick() {
  PartitionMirror* log = led();
  if (log && mark_->is_ending()) progress_.seal = log->seal();
  if (!log || mark_->is_ending()) return progress_;
  if (log->has_seal()) fail_with(std::string(kLostStop));
  const LocalLog local = log->local();
  if (pushed_) {
    progress_.high_watermark = local.committed;
    progress_.lag = std::max<int64_t>(pushed_->end - std::max(local.committed, pushed_->start), 0);
    progress_.is_confirmed = true;
    return progress_;
  }
  log->advance_log_start(continuity_.log_start(local));
  measure(local);
  Progress progress = progress_;
  progress.is_confirmed = continuity_.is_confirmed();
  progress.disproves_divergence = progress.is_confirmed && !mark_->divergence(identity_.id.partition).empty();
  if (!log->obstacle().value_or("").empty()) progress.lag.reset();  // the source is not asked meanwhile
  progress.is_unchecked = continuity_.is_unchecked();
  const Synced synced = continuity_.synced(local), stored = mark_->synced(identity_.id.partition);
  const int64_t limit = synced.delete_retention_ms;
  if (limit != stored.delete_retention_ms || synced.end < stored.end ||
      std::abs(synced.at_ms - stored.at_ms) > std::max(limit / 8, kShortestSyncedStepMs))
    progress.synced = synced;
  if (progress.problem.empty() &&
      ms_between(synced.at_ms, lane_.host()->stamp_ms()) > std::max(limit / 2, kShortestSyncedStepMs))
    progress.problem =
        "behind for more than half of delete.retention.ms; after all of it, the partition may fail";
  if (progress.problem.empty() && progress.is_throttled(clock().now()))
    progress.problem = "a quota of the source slows the copy down";
  return progress;
}

}  // namespace moldau::mirror
