#include "replication/replica/partition_follower.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/planted_bug.h"
#include "base/simulation_hooks.h"
#include "metadata/topic_traits.h"
#include "record/fetched_batches.h"
#include "replication/replica/remote_replay.h"

namespace moldau {
namespace {

bool cuts_remote_part(const Log& log, Offset to) {
  return log.is_remote(to) && to > log.log_start();
}

LogOwner::Operation truncation_to(Offset to, TruncatedBatches batches = TruncatedBatches::kDelete) {
  return [to, batches](Log& log, WallMs now) -> Status {
    if (!log.truncation_unfinished() && cuts_remote_part(log, to))
      return fail(ErrorCode::kReplicaNotAvailable, "local retention has just passed the offset");
    return log.truncate_to(to, now, batches);
  };
}

LogOwner::Operation restart_with(RestartState state, TruncatedBatches batches = TruncatedBatches::kDelete) {
  return
      [state = std::move(state), batches](Log& log, WallMs now) { return log.restart(state, now, batches); };
}

LogOwner::Operation restart_at(Offset start, TruncatedBatches batches = TruncatedBatches::kDelete) {
  return [start, batches](Log& log, WallMs now) {
    return log.truncate_fully_and_start_at(start, now, std::nullopt, batches);
  };
}

// The disk writes it while the replica catches up, so that the last sync is short.
bool has_long_tail(Log& log) {
  constexpr int64_t kLongTailBytes = 64 << 20;
  return std::ranges::any_of(log.syncer().tails(),
                             [](const JournalTail& tail) { return tail.length >= kLongTailBytes; });
}

bool is_catching_up(const Log& log, const auto& fetched) {
  return log.log_end() < fetched.high_watermark && !fetched.is_in_quorum_isr;
}

bool has_only_markers(Bytes batches) {
  for (; !batches.empty(); batches = batches.subspan(BatchHeader(batches.data()).size()))
    if (is_legacy(batches) || !BatchHeader(batches.data()).is_control()) return false;
  return true;
}

}  // namespace

// Makes the callback of a wait. During the wait, the partition may have gone or changed its leader: then `done` gets
// NOT_LEADER_OR_FOLLOWER. Otherwise `step` runs with `done` and the callback's arguments.
template <class Step>
auto PartitionFollower::resume(LeaderEpoch epoch, Done done, Step step) {
  return [this, watch = lifetime_.watch(), epoch, done = std::move(done),
          step = std::move(step)](auto&&... results) mutable {
    if (!watch.alive() || !role_.follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
    step(std::move(done), std::forward<decltype(results)>(results)...);
  };
}

LogPosition PartitionFollower::position() const {
  const auto latest = log().leader_epochs().latest();
  return {log().log_end(),
          latest ? latest->epoch : kNoLeaderEpoch,
          std::min(log().log_start(), checkpoint_.log_start()),
          !owner_.must_flush_first(),
          role_.compaction().report(log()),
          Offset(-1),
          owner_.must_flush_first() && !defers_sync_};
}

PartitionFollower::Followed PartitionFollower::followed() const {
  return {.position = position(), .log_start_pending = log().log_start() > checkpoint_.log_start()};
}

void PartitionFollower::durable_position(LeaderEpoch epoch, Done done) {
  if (!role_.follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
  if (role_.compaction().continuity().take_unchecked_tail() &&
      role_.high_watermark() < log().log_end()) {  // NoTailAfterAbsence
    return cut(truncation_to(role_.high_watermark()), std::move(done));
  }
  if (!owner_.must_flush_first() && !has_unflushed_copy()) return done({.position = position()});
  when_flushed_ = [this, epoch, done = std::move(done)]() mutable {
    durable_position(epoch, std::move(done));
  };
  has_unflushed_copy() ? owner_.flush() : owner_.sync();
}

void PartitionFollower::on_flushed() {
  if (!role_.follows(listened_epoch_)) sync_listener_ = nullptr;  // the log may have other records by now
  if (sync_listener_) {
    const bool is_durable = !owner_.must_flush_first();
    sync_listener_->on_synced(
        {owner_.identity().id, listened_epoch_, log().log_end() - (is_durable ? 0 : log().unflushed())});
    if (is_durable) sync_listener_ = nullptr;
  }
  if (when_flushed_) std::exchange(when_flushed_, {})();
}

void PartitionFollower::checkpointed_position(LeaderEpoch epoch, Done done) {
  if (!role_.follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
  checkpoint_.write_log_start(
      resume(epoch, std::move(done), [this, epoch, start = log().log_start()](Done then) {
        if (checkpoint_.log_start() < start) return then({.error = ErrorCode::kKafkaStorageError});
        owner_.when_resumed(resume(epoch, std::move(then), [this](Done last) { last(followed()); }));
      }));
}

// ---- appending

void PartitionFollower::append_fetched(Fetched fetched, Done done) {
  ASSERT(host_.lane.inside());
  if (!role_.follows(fetched.epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
  if (fetched.offset != log().log_end() && (owner_.must_flush_first() || completes_copy(fetched))) {
    // It was appended before, and the flush failed, on a full disk say: what counts is that it becomes durable.
    fetched.records = {};
    return append_batches(std::move(fetched), OpenFiles::kInPool, std::move(done));
  }
  // It has them: the flush that failed before has succeeded since.
  if (fetched.offset != log().log_end()) return done(followed());
  if (checkpoint_.holds_appends() && !fetched.records.empty())
    return done({.error = ErrorCode::kKafkaStorageError});
  if (is_planted(PlantedBug::kTruncateToHighWatermark) && position().last_epoch < fetched.epoch &&
      role_.high_watermark() < log().log_end()) {
    return cut(truncation_to(role_.high_watermark()), std::move(done));
  }
  const auto whole = whole_batches(fetched.records);
  if (!whole) return reject(fetched.offset, whole.error().message, std::move(done));
  if (whole->empty() && !fetched.records.empty())  // KIP-74
    return reject(fetched.offset, "the first batch is incomplete", std::move(done));
  fetched.records = *whole;
  if (role_.compaction().must_start_over(log(), *whole, {fetched.high_watermark, fetched.epoch})) {
    host_.logger.warn("replication", fmt::format("{}: copying the log again: it may be an outdated copy, and "
                                                 "the leader has compacted beyond its end, offset {}",
                                                 owner_.name(), log().log_end().value));
    return cut(
        [](Log& log, WallMs now) {
          return log.truncate_fully_and_start_at(log.log_start(), now, std::nullopt, TruncatedBatches::kKeep);
        },
        std::move(done));
  }
  // The leader has pruned all that this log has, so it cannot tell whether the uncommitted tail diverges. Other topics drop the
  // tail with this response. Share state would keep it until the next flush, and a new coordinator could replay it.
  if (fetched.log_start >= log().log_end() &&
      std::max(role_.high_watermark(), log().log_start()) < log().log_end() &&
      topic_traits(owner_.identity().topic).is_pruned)
    return cut(restart_at(log().log_end()), std::move(done));
  // The leader's log may start inside a batch, where records were deleted: this log begins with the whole of it.
  // What this log holds below the leader's start is deleted there, and its batches may end at other offsets.
  if (!whole->empty() && !is_legacy(*whole) &&
      std::max(log().log_start(), fetched.log_start) >= log().log_end()) {
    const BatchHeader first(whole->data());
    if (first.base_offset() < log().log_end() && first.last_offset() >= log().log_end()) {
      return cut(restart_at(first.base_offset()),
                 [this, fetched = std::move(fetched), done = std::move(done)](Followed cut) mutable {
                   if (cut.error != ErrorCode::kNone) return done(cut);
                   if (checkpoint_.holds_appends()) return done({.error = ErrorCode::kKafkaStorageError});
                   append_batches(std::move(fetched), OpenFiles::kInPool, std::move(done));
                 });
    }
  }
  append_batches(std::move(fetched), OpenFiles::kInPool, std::move(done));
}

void PartitionFollower::append_batches(Fetched fetched, OpenFiles open_files, Done done) {
  if (!has_only_markers(fetched.records) && !is_internal_topic(owner_.identity().topic) &&
      !owner_.claim_space(io::SpaceUse::kReplication))
    return done(refuse_for_space(fetched));
  const auto appended = log().append_as_follower(fetched.records, {.origin = AppendOrigin::kReplication,
                                                                   .leader_epoch = fetched.epoch,
                                                                   .now_ms = host_.stamp_ms(),
                                                                   .open_files = open_files});
  owner_.note_append(appended);
  if (!appended && (appended.error().code == ErrorCode::kInvalidRecord ||
                    appended.error().code == ErrorCode::kOffsetOutOfRange))
    return reject(fetched.offset, appended.error().message, std::move(done));
  if (!appended) {
    host_.logger.limited(io::Level::kError, "replication",
                         fmt::format("{}: cannot append the fetched records: {} {}", owner_.name(),
                                     error_name(appended.error().code), appended.error().message));
    return done({.error = appended.error().code});
  }
  if (appended->needs_open) return append_after_open(std::move(fetched), std::move(done));
  if (appended->bytes == 0 && !fetched.records.empty())
    return reject(fetched.offset, "the first batch has a later leader epoch than the leader",
                  std::move(done));
  follow_offsets(fetched);
  if (host_.lost_time && is_catching_up(log(), fetched)) host_.lost_time->note_catch_up();
  if (completes_copy(fetched)) return flush_copy(fetched.epoch, std::move(done));
  if (!owner_.must_flush_first()) return done(followed());
  sync_appended(fetched, std::move(done));
}

// No acknowledgement waits for a replica that is behind the high watermark and outside the ISR. It syncs once it has caught up.
void PartitionFollower::sync_appended(const Fetched& fetched, Done done) {
  if (!fetched.sync_listener) return respond_when_synced(fetched.epoch, std::move(done));
  sync_listener_ = fetched.sync_listener;
  listened_epoch_ = fetched.epoch;
  defers_sync_ = is_catching_up(log(), fetched);
  if (!defers_sync_ || has_long_tail(log())) owner_.sync();
  done(followed());
}

void PartitionFollower::respond_when_synced(LeaderEpoch epoch, Done done) {
  owner_.sync(resume(epoch, std::move(done), [this](Done then, const Status& synced) {
    then(synced ? followed() : Followed{.error = synced.error().code});
  }));
}

// The next fetch may end a reassignment, which deletes a copy that has long been durable.
bool PartitionFollower::completes_copy(const Fetched& fetched) const {
  return role_.compaction().continuity().is_being_added() && flushed_copy_in_ != fetched.epoch &&
         log().log_end() >= fetched.high_watermark && log().synced_end() < fetched.high_watermark;
}

bool PartitionFollower::has_unflushed_copy() const {
  return role_.compaction().continuity().is_being_added() && log().synced_end() < log().log_end();
}

// A complete copy is flushed only once in a leader epoch, so that a slow disk still catches up.
void PartitionFollower::flush_copy(LeaderEpoch epoch, Done done) {
  owner_.flush(resume(epoch, std::move(done), [this, epoch](Done then, const Status& flushed) {
    if (!flushed) return then({.error = flushed.error().code});
    flushed_copy_in_ = epoch;
    then(followed());
  }));
}

int64_t PartitionFollower::lag() const {
  if (role_.leader() || leaders_high_watermark_.epoch != role_.epoch()) return 0;
  return std::max<int64_t>(leaders_high_watermark_.offset - log().log_end(), 0);
}

void PartitionFollower::follow_offsets(const Fetched& fetched) {
  leaders_high_watermark_ = {fetched.high_watermark, fetched.epoch};
  role_.follow_high_watermark(fetched.high_watermark);
  role_.compaction().on_leader_bound(fetched.removal_bound);
  const Offset start = std::min(fetched.log_start, role_.high_watermark());
  if (start <= log().log_start() || syncing_for_log_start_) return;
  if (!topic_traits(owner_.identity().topic).is_pruned) return advance_log_start(start);
  // Later snapshots replace the deleted share state. They must be on this disk first, or a power loss could take both.
  if (log().log_end() < fetched.high_watermark) return;
  syncing_for_log_start_ = true;
  owner_.flush([this, start, epoch = fetched.epoch, end = log().log_end()](const Status& /*flushed*/) {
    syncing_for_log_start_ = false;
    if (role_.follows(epoch) && owner_.available() && log().synced_end() >= end) advance_log_start(start);
  });
}

void PartitionFollower::advance_log_start(Offset start) {
  if (start > log().log_start() &&
      log().advance_log_start(start, role_.high_watermark(), "the leader's has risen"))
    role_.watches().note_change();
}

// DeleteRecords frees a full disk, so the log start offset is still followed and reported. An error makes the fetcher back off,
// but carries no position.
PartitionFollower::Followed PartitionFollower::refuse_for_space(const Fetched& fetched) {
  follow_offsets(fetched);
  const std::pair starts(log().log_start(), checkpoint_.log_start());
  if (!owner_.must_flush_first() && std::exchange(starts_at_refusal_, starts) != starts) return followed();
  host_.logger.limited(io::Level::kWarn, "replication",
                       owner_.name() + ": replication waits until disk space is freed");
  return {.error = ErrorCode::kKafkaStorageError};
}

// The error makes the fetcher back off.
void PartitionFollower::reject(Offset offset, const std::string& why, Done done) {
  constexpr Duration kBetweenChecks = std::chrono::seconds(10);  // the leader reads a whole segment for each
  if (const Instant now = host_.lane.clock().now(); now >= next_check_) {
    next_check_ = now + kBetweenChecks;
    const BrokerId leader = role_.known_leader().id;
    host_.logger.warn("replication",
                      fmt::format("{}: the records fetched at offset {} are damaged: {} (from broker {})",
                                  owner_.name(), offset.value, why, leader.value));
    if (host_.on_bad_batch) host_.on_bad_batch(owner_.identity().id, leader, offset);
  }
  done({.error = ErrorCode::kCorruptMessage});
}

void PartitionFollower::append_after_open(Fetched fetched, Done done) {
  owner_.open_files([this, end = log().log_end(), fetched = std::move(fetched),
                     done = std::move(done)](const Status& opened) mutable {
    if (!opened) {
      owner_.append_failed(opened.error());
      host_.logger.limited(io::Level::kError, "replication", opened.error().message);
      return done({.error = opened.error().code});
    }
    const LeaderEpoch epoch = fetched.epoch;
    owner_.when_resumed(
        resume(epoch, std::move(done), [this, end, fetched = std::move(fetched)](Done then) mutable {
          if (log().log_end() != end) return then(followed());
          if (checkpoint_.holds_appends()) return then({.error = ErrorCode::kKafkaStorageError});
          append_batches(std::move(fetched), OpenFiles::kOnLane, std::move(then));
        }));
  });
}

// ---- cutting

void PartitionFollower::truncate_diverging(LeaderEpoch epoch, EpochEnd leader, Done done) {
  if (!role_.follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
  std::optional<EpochEnd> own;
  if (const auto end = log().end_offset_for_epoch(leader.epoch)) own = EpochEnd{end->epoch, end->end_offset};
  const Offset to = truncation_offset(leader, own, log().log_end());
  const bool may_be_compacted =
      (log().options().cleanup_compact || log().cleaned_to()) && leader.end >= role_.high_watermark();
  defend_or_truncate(epoch, to, judge(to, may_be_compacted), std::move(done));
}

Truncation PartitionFollower::judge(Offset to, bool may_be_compacted) const {
  if (is_planted(PlantedBug::kObeysAnyTruncation)) return Truncation::kDiscard;
  const DamagedRange* range = log().damage().next_from(to);
  return judge_truncation({.to = to,
                           .high_watermark = role_.high_watermark(),
                           .standing = role_.defence().standing(),
                           .is_complete = log().damage().status() == LogStatus::kComplete,
                           .is_damaged = range && range->first <= to && range->end >= role_.high_watermark(),
                           .may_be_compacted = may_be_compacted});
}

void PartitionFollower::defend_or_truncate(LeaderEpoch epoch, Offset to, Truncation verdict, Done done) {
  if (verdict == Truncation::kReport || verdict == Truncation::kRefuse)
    return defend(epoch, to, verdict, std::move(done));
  const std::string line =
      fmt::format("{}: truncating from offset {} to {}, as broker {} leads in epoch {}", owner_.name(),
                  log().log_end().value, to.value, role_.known_leader().id.value, epoch.value);
  const bool forced = verdict == Truncation::kForced;
  if (forced || verdict == Truncation::kPermitted) {
    host_.forced_truncations += forced ? 1 : 0;
    const std::string alarm = fmt::format(
        "{}. The records below offset {} were committed{}. `moldau storage removed {} --records` prints them",
        line, role_.high_watermark().value, forced ? "" : ", and an unclean election has given them up",
        log().directory());
    forced ? host_.logger.error("replication", alarm) : host_.logger.warn("replication", alarm);
  } else {
    host_.logger.info("replication", line);
  }
  truncate(epoch, to, verdict == Truncation::kDiscard ? TruncatedBatches::kDelete : TruncatedBatches::kKeep,
           std::move(done));
}

// The next fetch tells the leader at once. After that, an error makes the fetcher back off.
void PartitionFollower::defend(LeaderEpoch epoch, Offset to, Truncation verdict, Done done) {
  reached<"a follower refuses to truncate committed records">();
  const bool may_be_damaged = !log().damage().suspects().empty();  // a check is under way
  if (verdict == Truncation::kRefuse || may_be_damaged || std::exchange(reported_epoch_, epoch) == epoch)
    return done({.error = ErrorCode::kReplicaNotAvailable});
  host_.logger.error(
      "replication",
      fmt::format("{}: refusing to truncate to offset {}, as broker {} demands: the records below offset {} "
                  "are committed. The controller will compare the logs",
                  owner_.name(), to.value, role_.known_leader().id.value, role_.high_watermark().value));
  if (host_.on_conflict) host_.on_conflict(owner_.identity().id, epoch, host_.self);
  Followed accusing{.position = position()};
  accusing.position.defended = role_.high_watermark();
  done(accusing);
}

void PartitionFollower::restart_in(LeaderEpoch epoch, LeaderRange leader, Done done) {
  if (!role_.follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
  const RestartPoint point = restart_point(leader, log().log_end());
  if (point.what == RestartPoint::What::kKeep) return durable_position(epoch, std::move(done));
  if (point.what == RestartPoint::What::kTruncate)
    return defend_or_truncate(epoch, point.at, judge(point.at), std::move(done));
  // A log that starts over at a later offset would no longer show that it has lost records.
  if (checkpoint_.holds_appends()) return done({.error = ErrorCode::kKafkaStorageError});
  host_.logger.warn(
      "replication",
      fmt::format(
          "{}: the log ends at offset {}, outside the leader's range {} to {}; continuing from offset {}",
          owner_.name(), log().log_end().value, leader.start.value, leader.end.value, point.at.value));
  cut(restart_at(point.at), std::move(done));
}

void PartitionFollower::restart_after(LeaderEpoch epoch, Offset log_start, OffsetAndEpoch last, Done done) {
  if (!host_.remote_logs) return postpone_restart("this broker has no remote store", std::move(done));
  auto on_state = [this, epoch, log_start, last](Done then, Result<ports::RestartState> found) {
    auto restart = [this, epoch, log_start, last, state = std::move(found)](Done restarted) mutable {
      if (log().log_end() > last.offset) return durable_position(epoch, std::move(restarted));
      if (!state) return postpone_restart(state.error().message, std::move(restarted));
      restart_from(epoch, log_start, std::move(*state), std::move(restarted));
    };
    owner_.when_open(resume(epoch, std::move(then), std::move(restart)));
  };
  host_.remote_logs->restart_state(host_.lane, owner_.identity().id, last.epoch, last.offset,
                                   resume(epoch, std::move(done), std::move(on_state)));
}

void PartitionFollower::restart_from(LeaderEpoch epoch, Offset log_start, ports::RestartState state,
                                     Done done) {
  if (!role_.follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
  if (std::max(log().log_end(), log_start) > state.next) return done({.error = ErrorCode::kOffsetOutOfRange});
  if (!log().options().may_be_remote())
    return postpone_restart("the topic is not tiered in this broker's metadata", std::move(done));
  if (checkpoint_.holds_appends()) return done({.error = ErrorCode::kKafkaStorageError});  // as in restart_in
  if (is_planted(PlantedBug::kRestartsWithoutProducers)) state.producer_snapshot.clear();
  RestartState restart{
      state.next, std::max(log_start, log().log_start()), {}, std::move(state.producer_snapshot)};
  for (const OffsetAndEpoch& start : state.epochs) restart.epochs.assign(start.epoch, start.offset);
  // An earlier leader has deleted more than this one knows of.
  if (const auto first = restart.epochs.earliest())
    restart.log_start = std::clamp(first->start, restart.log_start, restart.start);
  reached<"tier: a follower restarts from the bucket">();
  host_.logger.info("replication", fmt::format("{}: the log ends at offset {}; continuing from offset {}, as "
                                               "tiered storage has the earlier records",
                                               owner_.name(), log().log_end().value, restart.start.value));
  cut(restart_with(std::move(restart)), std::move(done));
}

// Only an unclean election truncates into the remote part. The records below the offset stay in the log.
void PartitionFollower::truncate(LeaderEpoch epoch, Offset to, TruncatedBatches batches, Done done) {
  if (!cuts_remote_part(log(), to)) return cut(truncation_to(to, batches), std::move(done));
  if (!host_.remote_logs) return postpone_restart("this broker has no remote store", std::move(done));
  const auto is_wanted = [this, watch = lifetime_.watch(), epoch] {
    return watch.alive() && role_.epoch() == epoch && !owner_.retiring();
  };
  auto replayed = [this, is_wanted, epoch, to, batches, end = log().log_end(),
                   done = std::move(done)](Result<std::string> producers) mutable {
    if (!is_wanted()) return done({.error = ErrorCode::kNotLeaderOrFollower});
    auto restart = [this, epoch, to, batches, end, producers = std::move(producers)](Done then) mutable {
      if (log().log_end() != end || !cuts_remote_part(log(), to))
        return durable_position(epoch, std::move(then));
      if (!producers && producers.error().code != ErrorCode::kCorruptMessage)
        return postpone_restart(producers.error().message, std::move(then));
      if (!producers) {
        // An open transaction would be forgotten, and its abort would not be indexed.
        host_.logger.warn(
            "replication",
            fmt::format("{}: cannot rebuild the producer state: {}; continuing like a new replica",
                        owner_.name(), producers.error().message));
        return cut(restart_at(log().log_start(), batches), std::move(then));
      }
      cut(restart_with({to, log().log_start(), log().leader_epochs(), *std::move(producers)}, batches),
          std::move(then));
    };
    owner_.when_open(resume(epoch, std::move(done), std::move(restart)));
  };
  const ports::RemoteRange below{owner_.identity().id, owner_.epoch_starts(), log().log_start(), to};
  std::make_shared<RemoteReplay>(host_, below, is_wanted, std::move(replayed))->start();
}

// The error makes the fetcher back off.
void PartitionFollower::postpone_restart(const std::string& why, Done done) {
  host_.logger.limited(
      io::Level::kWarn, "replication",
      fmt::format("{}: cannot continue from tiered storage: {}; will try again", owner_.name(), why));
  done({.error = ErrorCode::kReplicaNotAvailable});
}

void PartitionFollower::cut(LogOwner::Operation how, Done done) {
  checkpoint_.before_truncation();
  owner_.acquire(LogOwner::Purpose::kTruncation,
                 [this, how = std::move(how), done = std::move(done)]() mutable {
                   if (owner_.retiring())
                     return owner_.release([&] { done({.error = ErrorCode::kNotLeaderOrFollower}); });
                   owner_.run_detached(std::move(how), LogOwner::RetryOn::kAnyShortage,
                                       [this, done = std::move(done)](Status status) mutable {
                                         cut_done(std::move(status), std::move(done));
                                       });
                 });
  maintenance_.stop_cleaning();
  role_.watches().release_fetches();
}

// What the checkpoint says is durable must not lie beyond the cut once other records stand there.
void PartitionFollower::cut_done(Status status, Done done) {
  io::Task finish = [this, status = std::move(status), done = std::move(done)]() mutable {
    Followed followed;
    if (status) {
      followed.position = position();
    } else {
      followed.error = status.error().code;
      if (log().fenced()) owner_.report_broken(status.error());
    }
    role_.reset_high_watermark(role_.high_watermark());
    if (owner_.retiring()) followed.error = ErrorCode::kNotLeaderOrFollower;
    owner_.release([&] {
      // The fetcher takes the position after a truncation for durable.
      if (followed.error != ErrorCode::kNone || followed.position.durable) return done(followed);
      respond_when_synced(role_.epoch(), std::move(done));
    });
  };
  checkpoint_.after_truncation(std::move(finish));
}

}  // namespace moldau
