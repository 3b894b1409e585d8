#include "replication/replica/partition_damage.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "log/repair/log_repair.h"
#include "log/state/producer_snapshot.h"
#include "replication/replica/remote_replay.h"

namespace moldau {
namespace {

constexpr Duration kPauseAfterRebuild = std::chrono::milliseconds(200);
constexpr Duration kPauseAfterFailedDownload = std::chrono::seconds(1);
constexpr Duration kPauseAfterFailedRebuild = std::chrono::seconds(10);

// The first of the ordered ranges that has one of these offsets; null: none.
const ports::Damage* overlapping_damage(const std::vector<ports::Damage>& ranges, Offset first, Offset last) {
  const auto at = std::ranges::lower_bound(ranges, first, {}, &ports::Damage::last);
  return at != ranges.end() && at->first <= last ? &*at : nullptr;
}

std::string damaged_offsets_text(const ports::Damage& range) {
  return fmt::format("{}-{}: offsets {} to {}", range.topic, range.partition.value, range.first.value,
                     range.last.value);
}

}  // namespace

PartitionDamage::PartitionDamage(PartitionLog& owner, PartitionRole& role, PartitionMaintenance& maintenance,
                                 PartitionCheckpoint& checkpoint, PartitionFollower& follower)
    : owner_(owner), role_(role), maintenance_(maintenance), checkpoint_(checkpoint), follower_(follower) {
  owner_.on_damage([this] {
    if (log().fenced()) return owner_.report_broken(log().usable().error());
    list_ranges(Change::kOther);
    role_.watches().note_change();
    rebuild();
  });
}

void PartitionDamage::retire() {
  rebuild_timer_.cancel();
  if (std::exchange(ranges_, {}).empty()) return;
  host_.damaged.erase(owner_.identity().id);
  if (host_.on_damage) host_.on_damage(owner_.identity().id);
}

// ---- the list

void PartitionDamage::list_ranges(Change cause) {
  const PartitionLog::Identity& identity = owner_.identity();
  const std::vector<ports::Damage> before = std::exchange(ranges_, {});
  size_t unchanged = 0;
  for (const DamagedRange& found : log().damage().ranges()) {
    if (found.first == found.end || found.end <= log().log_start()) continue;
    ports::Damage range{.topic = identity.topic,
                        .partition = identity.id.partition,
                        .first = found.first,
                        .last = found.end - int64_t{1},
                        .file = fmt::format("{}/{:020}.log", log().directory(), found.segment.value),
                        .cause = found.reason};
    const ports::Damage* known = overlapping_damage(before, range.first, range.last);
    if (!known) {
      ++host_.damage_counts.found;
    } else if (known->first == range.first && known->last == range.last) {
      ++unchanged;
      range.state = known->state;
      range.waiting_for = known->waiting_for;
    }
    ranges_.push_back(std::move(range));
  }
  find_lost_head();
  if (unchanged == before.size() && unchanged == ranges_.size()) return;
  for (const ports::Damage& range : before)
    if (!overlapping_damage(ranges_, range.first, range.last)) report_gone(range, cause);
  if (ranges_.empty())
    host_.damaged.erase(identity.id);
  else
    host_.damaged.insert(identity.id);
  if (host_.on_damage) host_.on_damage(identity.id);
}

void PartitionDamage::report_gone(const ports::Damage& range, Change cause) {
  const std::string offsets = damaged_offsets_text(range);
  if (cause == Change::kSkip) {
    ++host_.damage_counts.skipped;
    host_.logger.warn("repair", offsets + " were skipped on request; their records are lost on this replica");
  } else if (cause == Change::kRepair && range.last >= log().log_start()) {
    ++host_.damage_counts.repaired;
  } else {
    host_.logger.info("repair", offsets + " need no repair any more");
  }
}

void PartitionDamage::set_misses(std::span<const Miss> misses) {
  std::vector<const ports::Damage*> changed;
  for (ports::Damage& range : ranges_) {
    auto miss = std::ranges::lower_bound(misses, range.first, {}, &Miss::offset);
    const bool tried = miss != misses.end() && miss->offset == range.first;
    std::set<BrokerId> brokers;
    for (; tried && miss != misses.end() && miss->offset <= range.last; ++miss)
      brokers.insert(miss->waiting_for.begin(), miss->waiting_for.end());
    auto state = ports::DamageState::kRepairing;
    if (tried) state = brokers.empty() ? ports::DamageState::kNoIntactCopy : ports::DamageState::kWaiting;
    if (state == range.state && std::ranges::equal(brokers, range.waiting_for)) continue;
    range.state = state;
    range.waiting_for.assign(brokers.begin(), brokers.end());
    changed.push_back(&range);
  }
  find_lost_head();
  for (const ports::Damage* range : changed) report_state(*range);
}

// Operators of Kafka free a disk by deleting the oldest segment files. The ranges stay listed, so that health names them and
// the files can be put back.
void PartitionDamage::find_lost_head() {
  Offset end{0};
  for (const ports::Damage& range : ranges_) {
    const DamagedRange* found = log().damage().next_from(range.first);
    const bool is_gone = found && found->end_byte == 0 && range.state == ports::DamageState::kNoIntactCopy;
    if (!is_gone || range.first > std::max(end, log().log_start())) break;
    end = range.last + int64_t{1};
  }
  owner_.set_lost_head_end(end);
}

void PartitionDamage::report_state(const ports::Damage& range) const {
  for (const BrokerId broker : range.waiting_for)
    host_.logger.warn("repair", fmt::format("{} are damaged; the repair waits for broker {}",
                                            damaged_offsets_text(range), broker.value));
  if (range.state != ports::DamageState::kNoIntactCopy) return;
  host_.logger.error(
      "repair", fmt::format("{} are damaged, and no replica has an intact copy. Consumers {}. To give "
                            "these records up, run: moldau storage skip {} --partition {} --offsets {}-{}",
                            damaged_offsets_text(range),
                            range.last < owner_.lost_head_end() ? "continue after them" : "stop there",
                            range.topic, range.partition.value, range.first.value, range.last.value));
}

// ---- changing the log

void PartitionDamage::when_available(std::move_only_function<void(bool)> task) {
  owner_.when_open([this, task = std::move(task)]() mutable { task(owner_.available()); });
}

void PartitionDamage::replace(Offset first, Offset end, std::string batches, LogOwner::Done done) {
  change_log(
      Change::kRepair,
      [first, end, batches = std::move(batches)](Log& log, WallMs now_ms) {
        return replace_damaged(log, first, end, as_bytes(batches), now_ms);
      },
      std::move(done));
}

void PartitionDamage::accept_headers(Offset segment, LogOwner::Done done) {
  host_.logger.error("repair", fmt::format("{}: no other replica has segment {}, so its records are served "
                                           "although one batch may have a wrong offset or leader epoch",
                                           owner_.name(), segment.value));
  change_log(
      Change::kOther,
      [segment](Log& log, WallMs now_ms) { return moldau::accept_headers(log, segment, now_ms); },
      std::move(done));
}

Status PartitionDamage::check_skip(Offset first, Offset last, bool force) const {
  for (const ports::Damage& range : ranges_) {
    if (range.last < first || range.first > last) continue;
    if (range.first < first || range.last > last)
      return fail(ErrorCode::kInvalidRequest,
                  damaged_offsets_text(range) + " are one damaged range, which can only be skipped whole");
    if (!force && range.state != ports::DamageState::kNoIntactCopy)
      return fail(ErrorCode::kInvalidRequest,
                  damaged_offsets_text(range) + " may still be repaired from another replica");
  }
  return {};
}

void PartitionDamage::skip(Offset first, Offset last, bool force, LogOwner::Done done) {
  when_available([this, first, last, force, done = std::move(done)](bool available) mutable {
    if (!available) return done(fail(ErrorCode::kNotLeaderOrFollower, owner_.name() + " is being closed"));
    list_ranges(Change::kOther);
    if (Status allowed = check_skip(first, last, force); !allowed) return done(std::move(allowed));
    std::vector<std::pair<Offset, Offset>> approved;  // a running check may still add ranges between them
    for (const ports::Damage& range : ranges_)
      if (range.first >= first && range.last <= last)
        approved.emplace_back(range.first, range.last + int64_t{1});
    if (approved.empty()) return done({});
    change_log(
        Change::kSkip,
        [approved = std::move(approved)](Log& log, WallMs now_ms) -> Status {
          for (const auto& [from, end] : approved) TRY(skip_damaged(log, from, end, now_ms));
          return {};
        },
        std::move(done));
  });
}

// Indexes and producer state, which need no other replica.
void PartitionDamage::rebuild() {
  if (rebuild_timer_ || !owner_.available()) return;
  if (!log().damage().needs_local_repair()) return download_first_snapshot();
  const size_t segments = log().damage().bad_indexes().size();
  change_log(Change::kOther, repair_locally, [this, segments](const Status& status) {
    if (owner_.retiring()) return;
    if (status) {
      host_.damage_counts.found += segments;
      host_.damage_counts.repaired += segments;
    } else {
      host_.logger.limited(io::Level::kWarn, "repair", status.error().message + "; will try again");
    }
    rebuild_after(status ? kPauseAfterRebuild : kPauseAfterFailedRebuild);
  });
}

void PartitionDamage::rebuild_after(Duration pause) {
  if (owner_.retiring()) return;
  rebuild_timer_ = host_.lane.after(pause, [this] {
    rebuild_timer_.cancel();
    owner_.when_open([this] { rebuild(); });
  });
}

void PartitionDamage::download_first_snapshot() {
  if (!log().damage().lacks_first_snapshot() || downloads_snapshot_) return;
  const Offset base = log().segments().front().base;
  if (base <= log().log_start()) return on_first_snapshot(base, format_producer_snapshot({}));
  if (!host_.remote_logs || owner_.lacks_history()) return rebuild_after(kPauseAfterFailedDownload);
  downloads_snapshot_ = true;
  const ports::RemoteRange below{owner_.identity().id, owner_.epoch_starts(), log().log_start(), base};
  std::make_shared<RemoteReplay>(
      host_, below, [watch = lifetime_.watch()] { return watch.alive(); },
      lifetime_.guard(
          [this, base](const Result<std::string>& snapshot) { on_first_snapshot(base, snapshot); }))
      ->start();
}

void PartitionDamage::on_first_snapshot(Offset base, const Result<std::string>& snapshot) {
  downloads_snapshot_ = false;
  if (!snapshot) {
    std::string line =
        fmt::format("{}: read_committed consumers wait for the producer state at offset {}: {}",
                    owner_.name(), base.value, snapshot.error().message);
    if (snapshot.error().code == ErrorCode::kCorruptMessage)  // the other errors pass
      line += fmt::format(
          ". Repair the store. To give the remote records up, run: moldau topic trim {} --partition {} "
          "--before {}",
          owner_.identity().topic, owner_.identity().id.partition.value, base.value);
    host_.logger.limited(io::Level::kWarn, "repair", line);
  }
  if (!snapshot || !owner_.available()) return rebuild_after(kPauseAfterFailedDownload);
  change_log(
      Change::kOther,
      [base, content = *snapshot](Log& log, WallMs now_ms) {
        return restore_first_snapshot(log, base, content, now_ms);
      },
      [this](const Status& status) {
        rebuild_after(status ? kPauseAfterRebuild : kPauseAfterFailedRebuild);
      });
}

void PartitionDamage::change_log(Change cause, LogOwner::Operation operation, LogOwner::Done done) {
  checkpoint_.before_truncation();
  LogOwner::Done finish = [this, cause, done = std::move(done)](Status status) mutable {
    if (!status && log().fenced()) owner_.report_broken(status.error());
    if (!owner_.retiring()) list_ranges(cause);
    release_log();
    done(std::move(status));
  };
  owner_.acquire(LogOwner::Purpose::kRepair, [this, operation = std::move(operation),
                                              finish = std::move(finish)]() mutable {
    if (owner_.retiring())
      return finish(fail(ErrorCode::kNotLeaderOrFollower, owner_.name() + " is being closed"));
    list_ranges(Change::kOther);
    owner_.run_detached(std::move(operation), LogOwner::RetryOn::kDescriptors, std::move(finish));
  });
  maintenance_.stop_cleaning();
}

void PartitionDamage::release_log() {
  owner_.release([this] {
    if (owner_.retiring()) return;
    log().on_high_watermark(role_.high_watermark());  // the producer state may have been loaded again
    if (log().flush_due() || owner_.must_flush_first()) owner_.flush();
    // The repair has flushed the log itself, so a flush that was waiting reports nothing.
    role_.on_synced();
    role_.show(log().recovery_point());
    follower_.on_flushed();
  });
  role_.watches().release_fetches();
  role_.watches().tell_listeners();
  owner_.note_tier_event();
}

}  // namespace moldau
