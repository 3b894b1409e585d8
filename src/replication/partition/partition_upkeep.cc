// Partition: retention and compaction of its log.
#include <fmt/format.h>

#include <utility>

#include "replication/partition/partition.h"

namespace moldau {
namespace {

constexpr Duration kRetainAgainAfter = std::chrono::seconds(1);

}  // namespace

void PartitionHost::remove_later(std::unique_ptr<SegmentRemoval> files, int64_t delay_ms) {
  removals.add(
      [this, removal = std::shared_ptr<SegmentRemoval>(std::move(files))] {
        pool.run(
            lane, [removal] { removal->remove(); }, [removal] {});  // what fails, the next start removes
      },
      delay_ms);
}

// ---- retention

void Partition::retain(io::Task done) {
  if (resting() || !log_->retention_due(host_->lane.clock().wall_ms(), high_watermark())) return done();
  flush_and_retain({.done = std::move(done)});
}

// Closed segments go when what they leave behind is durable. On a full disk it can't be until they have gone.
void Partition::flush_and_retain(Retention check) {
  if (resting() || log_->cleaning()) return check.done();
  if (!log_->flush_due() && !flushing_) return retain_once(std::move(check));
  flush([this, check = std::move(check)](Status flushed) mutable {
    if (resting()) return check.done();
    if (!flushed && log_->shortage() != Shortage::kDiskSpace) {
      if (!log_->fenced()) retain_later();
      return check.done();
    }
    if (!flushed) check.unflushed = Log::Unflushed::kDelete;
    retain_once(std::move(check));
  });
}

// One at a time: segments have to lose their names from the oldest on.
void Partition::retain_once(Retention check) {
  const WallMs now = host_->lane.clock().wall_ms();
  auto scan =
      resting() || retaining_ ? nullptr : log_->prepare_retention(now, high_watermark(), check.unflushed);
  if (!scan) return check.done();
  retaining_ = true;
  run_work(std::move(scan), [check = std::move(check)](Partition& self,
                                                       std::unique_ptr<RetentionScan> found) mutable {
    const Offset active = self.log_->active_base();
    auto removal = self.log_->complete_retention(std::move(found), self.host_->lane.clock().wall_ms());
    if (!removal) {
      self.retaining_ = false;
      self.broke(removal.error());
      return check.done();
    }
    self.remove_segments(std::move(*removal), self.log_->active_base() != active, std::move(check));
  });
}

void Partition::remove_segments(std::unique_ptr<SegmentRemoval> removal, bool rolled, Retention check) {
  if (!removal) return continue_retention(rolled, std::move(check));
  ++works_;
  ++host_->news;  // the log may start elsewhere
  auto* raw = removal.get();
  host_->pool.run(
      host_->lane, [raw] { raw->rename(); },
      [self = shared_from_this(), removal = std::move(removal), rolled, check = std::move(check)]() mutable {
        if (const Status renamed = self->log_->complete_removal(*removal); renamed) {
          const bool disk_full = check.unflushed == Log::Unflushed::kDelete || self->had_no_room_;
          self->host_->remove_later(std::move(removal),
                                    disk_full ? 0 : self->options_.log.file_delete_delay_ms);
          self->continue_retention(rolled, std::move(check));
        } else {
          self->retaining_ = false;
          self->broke(renamed.error());
          check.done();
        }
        self->work_done();
      });
}

// `rolled`: the active segment had expired. It goes with a second look.
void Partition::continue_retention(bool rolled, Retention check) {
  retaining_ = false;
  if (log_->retention_postponed()) {
    retain_later();
    return check.done();
  }
  check.has_rolled |= rolled;
  if (log_->has_dropped_segments()) return retain_once(std::move(check));
  if (!check.has_rolled || std::exchange(check.looked_again, true)) return check.done();
  flush_and_retain(std::move(check));
}

void Partition::retain_later() {
  if (!retired_) retention_timer_ = host_->lane.after(kRetainAgainAfter, [this] { retain([] {}); });
}

// ---- compaction

void Partition::find_dirty(std::move_only_function<void(std::optional<CleaningCandidate>)> done) {
  const WallMs now = host_->lane.clock().wall_ms();
  auto scan = resting() || uncleanable_ || log_->cleaning() ? nullptr : log_->prepare_dirty_scan(now);
  if (!scan) return done(std::nullopt);
  const auto complete = [now](Partition& self,
                              std::unique_ptr<DirtyScan> scanned) -> std::optional<CleaningCandidate> {
    const auto section = self.log_->complete_dirty_scan(std::move(scanned), now, self.high_watermark());
    if (!section) {
      if (self.log_->shortage() == Shortage::kNone)
        self.broke(section.error());  // else the next look may succeed
      return std::nullopt;
    }
    const LogOptions& log = self.options_.log;
    return CleaningCandidate{
        *section, {log.min_cleanable_dirty_ratio, log.min_compaction_lag_ms, log.max_compaction_lag_ms}};
  };
  if (!scan->needs_disk()) return done(complete(*this, std::move(scan)));
  run_work(std::move(scan),
           [complete, done = std::move(done)](Partition& self, std::unique_ptr<DirtyScan> scanned) mutable {
             done(complete(self, std::move(scanned)));
           });
}

void Partition::clean(const DirtySection& section, const CleaningOptions& how, CleaningRate rate,
                      std::move_only_function<void(bool)> done) {
  if (!resting() && log_->flush_due()) {  // only what is durable is compacted
    return flush([this, section, how, rate, done = std::move(done)](Status flushed) mutable {
      if (!flushed) return done(false);
      if (resting() || log_->flush_due()) return done(false);  // it grows faster than the disk; later
      clean(section, how, rate, std::move(done));
    });
  }
  auto work = resting() || uncleanable_ ? nullptr
                                        : log_->prepare_cleaning(section, how, host_->lane.clock().wall_ms());
  if (!work) return done(false);
  ++works_;
  cleaning_ = std::make_shared<CleaningRun>(
      host_->lane, host_->pool, *log_, std::move(work), rate,
      [self = shared_from_this(), done = std::move(done)](LogCleaning& over) mutable {
        const bool outcome = self->cleaned(over);
        self->cleaning_.reset();
        done(outcome);
        self->work_done();
      });
  cleaning_->start();
}

bool Partition::cleaned(LogCleaning& over) {
  const Status status = log_->complete_cleaning(over);
  if (auto removal = over.take_removal())
    host_->remove_later(std::move(removal), options_.log.file_delete_delay_ms);
  const auto& s = over.summary();
  if (s.segments_before > 0)
    host_->logger.info(
        "log", fmt::format("{}: compacted offsets {} to {}: {} segments of {} bytes became {} of {}, {} keys",
                           identity_.text(), s.from.value, s.to.value, s.segments_before, s.bytes_before,
                           s.segments_after, s.bytes_after, s.keys));
  if (status) return !over.stopped();
  uncleanable_ = status.error().code != ErrorCode::kKafkaStorageError;
  host_->logger.limited(
      io::Level::kError, "log",
      status.error().message +
          (uncleanable_ ? "; compaction of this partition stops until the next restart" : ""));
  if (log_->fenced()) broke(status.error());
  return false;
}

}  // namespace moldau
