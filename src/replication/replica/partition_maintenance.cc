#include "replication/replica/partition_maintenance.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "replication/replica/leading_epochs.h"

namespace moldau {
namespace {

constexpr Duration kRetentionRetry = std::chrono::seconds(1);
constexpr Duration kRecheckLifetime = std::chrono::seconds(30);

// A restarting follower finds its remote segment by the leader's epoch of the offset before the local start. In a gap from
// compaction, the uploader may have had another epoch there.
bool blocks_restarts(const PartitionLog& owner, Offset local_start) {
  const Offset last = local_start - 1;
  const auto epoch = owner.log().leader_epochs().epoch_for_offset(last);
  return epoch && !owner.host().remote_logs->has_restart_state(owner.identity().id, *epoch, last) &&
         owner.uploaded_end(last) > last;
}

}  // namespace

// ---- retention

void PartitionMaintenance::retain(io::Task done) {
  // The active segment counts towards retention.bytes and remote.copy.lag.bytes, but appends send no event.
  if (role_.leader() && checked_high_watermark_ != role_.high_watermark()) {
    checked_high_watermark_ = role_.high_watermark();
    owner_.note_tier_event();
  }
  if (owner_.options().log.tiered() && owner_.available())
    assign_leading_epochs(owner_, LeadingEpochs::kOnlyUploaded);
  if (!owner_.available() || !log().retention_due(host_.expiry_ms(), retention_bound(), uploaded(false)))
    return done();
  flush_and_retain({.done = std::move(done)});
}

// Only the leader raises the log start offset: a follower with a wrong clock or limit would stay in the ISR without its records.
// What local retention evicts is still in the remote tier. A full disk may keep a follower from hearing of its leader.
Offset PartitionMaintenance::retention_bound() const {
  const bool is_full =
      owner_.lacks_disk_space() ||
      (host_.reserves && !host_.reserves->admits(log().directory(), io::SpaceUse::kReplication));
  if (role_.leader() || log().options().uploads() || is_full) return role_.high_watermark();
  return std::min(role_.high_watermark(), log().log_start());
}

std::string_view PartitionMaintenance::oldest_hold() const {
  const DeletionHold local = log().oldest_hold(host_.expiry_ms(), retention_bound(), uploaded(false));
  const DeletionHold compaction = compaction_hold();
  return hold_name(local == DeletionHold::kRetention && compaction != DeletionHold::kNone ? compaction
                                                                                          : local);
}

void PartitionMaintenance::retain_unflushed() {
  flush_and_retain({.unflushed = Log::Unflushed::kDelete, .done = [] {}});
}

void PartitionMaintenance::evict_uploaded() {
  if (owner_.options().log.uploads() && owner_.options().log.remote_copy_lag_ms != 0) end_copy_lag();
  if (owner_.available() && log().retention_due(host_.expiry_ms(), retention_bound(), uploaded(true)))
    flush_and_retain({.evicts = true, .done = [] {}});
}

void PartitionMaintenance::end_copy_lag() {
  constexpr Duration kBetweenRequests = std::chrono::seconds(10);
  if (role_.leader()) return owner_.note_tier_event();  // the uploader looks at the disk
  const Instant now = host_.lane.clock().now();
  if (!host_.request_upload || !owner_.available() || now < next_upload_request_) return;
  if (owner_.uploaded_end(log().local_start()).value_or(log().local_start()) >= log().active_base()) return;
  next_upload_request_ = now + kBetweenRequests;
  host_.request_upload(owner_.identity().id, role_.known_leader().id, log().active_base() - 1);
}

Uploaded PartitionMaintenance::uploaded(bool evicts) const {
  if (!log().options().tiered() || !host_.remote_logs || owner_.lacks_history()) return {};
  const Offset start = log().local_start();
  const Offset confirmed =
      host_.remote_logs->confirmed_end(owner_.identity().id, owner_.epoch_starts(), start);
  Offset end = std::min(confirmed, owner_.uploaded_end(start).value_or(start));
  // Only a repair can tell where an epoch begins among damaged batches, and remote reads need that.
  const LeaderEpochs& epochs = log().leader_epochs();
  for (const DamagedRange& range : log().damage().ranges())
    if (epochs.epoch_for_offset(std::max(range.first - 1, log().log_start())) !=
        epochs.epoch_for_offset(range.end))
      end = std::min(end, std::max(start, range.segment));
  for (auto segments = log().segments(); end > start && segments.size() > 1; segments.pop_back()) {
    const Offset base = segments.back().base;
    if (base > end) continue;
    if (base <= start || !blocks_restarts(owner_, base)) break;
    end = base - 1;
  }
  Uploaded uploaded{
      .end = end, .checked_end = rechecked_end(), .by_this_replica = role_.leader().has_value()};
  if (evicts)
    uploaded.evict_below = start + (end - start + 1) / 2;
  else if (end > start && blocks_restarts(owner_, start))
    uploaded.evict_below = start + 1;
  return uploaded;
}

Offset PartitionMaintenance::rechecked_end() const {
  return std::max(log().local_start(),
                  host_.lane.clock().now() < recheck_expires_ ? rechecked_end_ : Offset(0));
}

// No retention check waits for the store. The result starts another one.
void PartitionMaintenance::recheck_uploads(Offset end, bool evicts) {
  // During an outage, ordinary rechecks follow each other without a gap. An eviction must not wait for one.
  if (std::exchange(rechecking_[evicts], true)) return;
  // One local segment may span more remote ones than a recheck takes.
  const Offset start = rechecked_end();
  host_.remote_logs->recheck(host_.lane, {owner_.identity().id, start, end, evicts},
                             lifetime_.guard([this, start, evicts](Offset seen_end) {
                               rechecking_[evicts] = false;
                               if (seen_end <= start) return;
                               rechecked_end_ = seen_end;
                               recheck_expires_ = host_.lane.clock().now() + kRecheckLifetime;
                               if (retaining_) return retain_later();
                               flush_and_retain({.evicts = evicts, .follows_recheck = true, .done = [] {}});
                             }));
}

// A closed segment is deleted only after its successor's producer snapshot is durable, unless the disk is too full for that.
void PartitionMaintenance::flush_and_retain(Retention check) {
  if (!owner_.available() || log().cleaning()) return check.done();
  if (!log().flush_due() && !log().flushing()) return retain_once(std::move(check));
  owner_.flush([this, check = std::move(check)](const Status& flushed) mutable {
    if (!owner_.available()) return check.done();
    if (!flushed && log().shortage() != Shortage::kDiskSpace) {
      if (!log().fenced()) retain_later();
      return check.done();
    }
    if (!flushed) check.unflushed = Log::Unflushed::kDelete;
    retain_once(std::move(check));
  });
}

// One at a time, because segments must be renamed from the oldest on.
void PartitionMaintenance::retain_once(Retention check) {
  if (!owner_.available() || retaining_) return check.done();
  auto scan =
      log().prepare_retention(host_.expiry_ms(), retention_bound(), check.unflushed, uploaded(check.evicts));
  if (!scan) return check.done();
  retaining_ = true;
  owner_.run_work(std::move(scan),
                  [this, check = std::move(check)](std::unique_ptr<RetentionScan> scanned) mutable {
                    on_scanned(std::move(scanned), std::move(check));
                  });
}

void PartitionMaintenance::on_scanned(std::unique_ptr<RetentionScan> scan, Retention check) {
  const Offset unchecked_end = scan->unchecked_end();
  const bool was_opening = log().pending_open() != nullptr;
  const Offset start = log().local_start();
  auto removal = log().complete_retention(std::move(scan), now_ms(), OpenFiles::kInPool);
  if (log().local_start() != start) {
    role_.watches().note_change();
    owner_.note_tier_event();
  }
  // Each further eviction would halve the local log again.
  if (unchecked_end > log().local_start() &&
      !(check.evicts && check.follows_recheck && log().local_start() != start))
    recheck_uploads(unchecked_end, check.evicts);
  const bool rolls = !was_opening && log().pending_open();  // the active segment has expired
  if (rolls) owner_.open_files({});
  if (!removal) return fail_retention(removal.error(), std::move(check));
  if (*removal) ++host_.news;
  if (!rolls) return remove_segments(std::move(*removal), std::move(check));
  owner_.open_files([this, removal = std::move(*removal),
                     check = std::move(check)](const Status& rolled) mutable {
    if (rolled) {
      check.has_rolled = true;
    } else if (log().fenced()) {
      owner_.report_broken(rolled.error());
    } else {
      host_.logger.limited(io::Level::kWarn, "log", rolled.error().message + "; retention will try again");
      retain_later();
    }
    remove_segments(std::move(removal), std::move(check));
  });
}

void PartitionMaintenance::remove_segments(std::shared_ptr<SegmentRemoval> removal, Retention check) {
  if (!removal) return continue_retention(std::move(check));
  SegmentRemoval* raw = removal.get();
  owner_.run([raw] { raw->rename(); },
             [this, removal = std::move(removal), check = std::move(check)]() mutable {
               if (const Status renamed = log().complete_removal(*removal); !renamed)
                 return fail_retention(renamed.error(), std::move(check));
               const bool disk_full =
                   check.evicts || check.unflushed == Log::Unflushed::kDelete || owner_.lacks_disk_space();
               remove_later(std::move(removal), disk_full ? 0 : owner_.options().log.file_delete_delay_ms);
               continue_retention(std::move(check));
             });
}

// A segment that this check has rolled is deleted by a second scan.
void PartitionMaintenance::continue_retention(Retention check) {
  retaining_ = false;
  if (log().retention_postponed()) {
    retain_later();
    return check.done();
  }
  if (log().has_dropped_segments()) return retain_once(std::move(check));
  if (!check.has_rolled || std::exchange(check.looked_again, true)) return check.done();
  flush_and_retain(std::move(check));
}

void PartitionMaintenance::fail_retention(const Error& error, Retention check) {
  retaining_ = false;
  owner_.report_broken(error);
  check.done();
}

void PartitionMaintenance::retain_later() {
  retention_timer_ = host_.lane.after(kRetentionRetry, [this] { retain([] {}); });
}

// The removal may outlive the partition. If it fails, the next start removes the files.
void PartitionMaintenance::remove_later(std::shared_ptr<SegmentRemoval> removal, int64_t delay_ms) {
  host_.removals.add(
      [&lane = host_.lane, &pool = owner_.pool(), removal = std::move(removal)] {
        pool.run(
            lane, [removal] { removal->remove(); }, [] {});
      },
      delay_ms);
}

// ---- compaction

DeletionHold PartitionMaintenance::compaction_hold() const {
  CompactionFacts facts{.damaged = uncleanable_ || log().damage().any(),
                        .clock_compared = host_.expiry_ms() != 0};
  if (host_.remote_logs)
    facts.has_remote_segments = host_.remote_logs->has_segments(owner_.identity().id, log().log_start());
  const DeletionHold hold = judge_compaction(log().options(), facts);
  // Only a recovery of the metadata leads to this state, and only the operator can end it.
  if (hold == DeletionHold::kRemoteSegments && facts.has_remote_segments == true && log().options().tiered())
    host_.logger.limited(
        io::Level::kWarn, "tiered",
        owner_.name() +
            " is not compacted, because it has remote segments. To keep them, set cleanup.policy=delete and "
            "remote.storage.enable=true. To delete them, set remote.log.delete.on.disable=true");
  return hold;
}

void PartitionMaintenance::find_dirty(CandidateDone done) {
  if (!owner_.available() || log().cleaning() || compaction_hold() != DeletionHold::kNone)
    return done(std::nullopt);
  const WallMs now = host_.expiry_ms();
  auto scan = log().prepare_dirty_scan(now);
  if (!scan) return done(std::nullopt);
  if (!scan->needs_disk()) return done(candidate_from(std::move(scan), now));
  owner_.run_work(std::move(scan),
                  [this, now, done = std::move(done)](std::unique_ptr<DirtyScan> scanned) mutable {
                    done(candidate_from(std::move(scanned), now));
                  });
}

std::optional<CleaningCandidate> PartitionMaintenance::candidate_from(std::unique_ptr<DirtyScan> scan,
                                                                      WallMs now) {
  const auto section = log().complete_dirty_scan(std::move(scan), now, role_.high_watermark());
  if (!section) {
    // After a shortage the next scan may succeed.
    if (log().shortage() == Shortage::kNone) owner_.report_broken(section.error());
    return std::nullopt;
  }
  const LogOptions& options = owner_.options().log;
  return CleaningCandidate{
      *section,
      {options.min_cleanable_dirty_ratio, options.min_compaction_lag_ms, options.max_compaction_lag_ms}};
}

void PartitionMaintenance::clean(const DirtySection& section, const CleaningOptions& how, CleaningRate rate,
                                 CleanDone done) {
  if (!owner_.available()) return done(false);
  if (log().flush_due()) {  // only durable segments are compacted
    return owner_.flush(
        [this, section, how, rate = std::move(rate), done = std::move(done)](const Status& flushed) mutable {
          // Another flush is due if the log grows faster than the disk syncs.
          if (!flushed || !owner_.available() || log().flush_due()) return done(false);
          clean(section, how, std::move(rate), std::move(done));
        });
  }
  auto work = uncleanable_ ? nullptr : log().prepare_cleaning(section, how, host_.expiry_ms());
  if (!work) return done(false);
  work->limit_removal(role_.compaction().begin_round(log()));
  owner_.begin_task();
  cleaning_ =
      std::make_unique<CleaningRun>(host_.lane, owner_.pool(), log(), std::move(work), std::move(rate),
                                    [this, done = std::move(done)](LogCleaning& ended) mutable {
                                      const bool compacted = complete_cleaning(ended);
                                      cleaning_.reset();
                                      done(compacted);
                                      owner_.end_task();
                                    });
  cleaning_->start();
}

void PartitionMaintenance::stop_cleaning() {
  if (cleaning_) cleaning_->stop();
}

bool PartitionMaintenance::complete_cleaning(LogCleaning& cleaning) {
  const Status status = log().complete_cleaning(cleaning);
  owner_.write_manifest();
  if (auto removal = cleaning.take_removal())
    remove_later(std::move(removal), owner_.options().log.file_delete_delay_ms);
  const auto& s = cleaning.summary();
  if (s.segments_before > 0)
    host_.logger.info(
        "log", fmt::format("{}: compacted offsets {} to {}: {} segments of {} bytes became {} of {}, {} keys",
                           owner_.name(), s.from.value, s.to.value, s.segments_before, s.bytes_before,
                           s.segments_after, s.bytes_after, s.keys));
  if (status && !cleaning.stopped())
    role_.compaction().end_round(log(), owner_.name(), cleaning.held_removals());
  if (status) return !cleaning.stopped();
  uncleanable_ = status.error().code != ErrorCode::kKafkaStorageError && !log().damage().any();
  host_.logger.limited(
      io::Level::kError, "log",
      status.error().message +
          (uncleanable_ ? "; compaction of this partition stops until the next restart" : ""));
  if (log().fenced()) owner_.report_broken(status.error());
  return false;
}

}  // namespace moldau
