#include "tiered/upload/driver/led_partition.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/backoff.h"
#include "base/simulation_hooks.h"
#include "config/tier/skipped_offsets.h"
#include "tiered/restore/driver/note_writer.h"
#include "tiered/restore/driver/segment_probe.h"
#include "tiered/upload/upload_planner.h"

namespace moldau::tiered {
namespace {

// Deletions do not wait for such a note: a full store refuses it until segments are deleted.
bool is_lasting_refusal(const ports::StoreError& error) {
  using Cause = ports::StoreError::Cause;
  return error.cause == Cause::kNoSpace || error.cause == Cause::kPermission ||
         error.cause == Cause::kRejected;
}

NoteOutcome note_outcome(const ports::StoreResult<std::optional<LaterNote>>& found) {
  if (!found) return is_lasting_refusal(found.error()) ? NoteOutcome::kRefused : NoteOutcome::kFailed;
  if (!*found) return NoteOutcome::kDone;
  return (*found)->stops_uploads ? NoteOutcome::kLaterNoteStopsUploads : NoteOutcome::kLaterNote;
}

Status note_status(const ports::StoreResult<std::optional<LaterNote>>& found) {
  if (!found) return fail(ErrorCode::kKafkaStorageError, found.error().message);
  if (*found) return fail(ErrorCode::kKafkaStorageError, (*found)->advice());
  return {};
}

// The newest segment with records that the leader's disk lacks, or null.
const RemoteSegment* last_remote_only(const SegmentTable& table, Offset local_start) {
  const RemoteSegment* found = nullptr;
  table.for_each_finished(Offset(0), [&](const RemoteSegment& segment) {
    if (segment.start_offset < local_start) found = &segment;
    return true;
  });
  return found;
}

bool skips_range(const ClusterImage& image, const std::string& topic,
                 const config::SkippedOffsets::Range& range) {
  const std::string* list = image.config(ConfigType::kTopic, topic, config::kRemoteSkippedOffsets);
  return list && config::SkippedOffsets::parse(*list).value_or(config::SkippedOffsets()).covers(range);
}

Status recognize_store(const ports::StoreResult<Presence>& presence, config::SkippedOffsets::Range range) {
  if (!presence) return fail(ErrorCode::kKafkaStorageError, presence.error().message);
  if (*presence != Presence::kUnknown) return {};
  range.first = 0;
  return fail(
      ErrorCode::kKafkaStorageError,
      fmt::format("the store has no object of this partition. Correct this broker's store and key prefix. "
                  "If the objects are lost for good, add {} to the topic's {}",
                  range.text(), config::kRemoteSkippedOffsets));
}

}  // namespace

Duration LedPartition::backoff(int failures) const {
  const config::TierOptions& options = context_.options;
  return Backoff{options.retry_backoff, options.max_retry_backoff, options.retry_jitter}.delay(
      failures, context_.lane.clock().now());
}

bool LedPartition::try_begin(Activity& activity) {
  const Duration wait = activity.not_before - context_.lane.clock().now();
  if (wait <= Duration::zero()) return !std::exchange(activity.running, true);
  wake_within(wait);
  return false;
}

void LedPartition::conclude(Activity& activity, std::string_view action, const Status& status) {
  if (status) {
    activity = {};
    return wake();
  }
  activity.running = false;
  activity.not_before = context_.lane.clock().now() + backoff(activity.failures++);
  activity.error = fmt::format("cannot {}: {}", action, status.error().message);
  context_.runtime.logger().limited(io::Level::kWarn, "tiered", log_.text() + ": " + activity.error);
  wake();
}

void LedPartition::wake_within(Duration delay) {
  const Instant when = context_.lane.clock().now() + delay;
  if (deadline_ && *deadline_ <= when) return;
  deadline_ = when;
  timer_ = context_.lane.at(when, [this] {
    deadline_.reset();
    wake();
  });
}

void LedPartition::wake_at(WallMs wall_ms) {
  constexpr int64_t kMaxIntervals = 120;  // the wall clock may be set forward
  wake_within(from_ms(std::min(ms_between(context_.lane.clock().wall_ms(), wall_ms),
                               kMaxIntervals * to_ms(context_.options.task_interval))));
}

void LedPartition::wake() {
  if (!caught_up_) {
    if (!try_begin(loading_)) return;
    return context_.catalog.catch_up(log_.name().id, lifetime_.guard([this](const Status& status) {
      caught_up_ = status.has_value();
      conclude(loading_, "load the remote segments' metadata", status);
    }));
  }
  woken_ = std::exchange(sampling_, true);
  if (woken_) return;
  log_.sample(uploaded_end_, lifetime_.guard([this](const Result<LeaderSample>& sample) {
    const std::optional<SegmentTable> table = context_.catalog.table(log_.name().id);
    if (!table) {
      caught_up_ = false;
      uploaded_end_ = Offset(0);
    }
    sample&& table ? review(*sample, *table) : wake_within(backoff(polls_++));
    sampling_ = false;
    if (woken_) wake();
  }));
}

void LedPartition::on_table(const SegmentTable& before, const SegmentTable& now) {
  const auto upload_again = [this](const RemoteSegment& segment) {
    if (segment.end_offset >= local_start_) uploaded_end_ = std::min(uploaded_end_, segment.start_offset);
  };
  now.for_each_removed_since(before, upload_again);
  replaced_.erase(replaced_.begin(), replaced_.lower_bound(local_start_));
  now.for_each_lost_since(before, [&](const RemoteSegment& segment) {
    if (replaced_.insert(segment.end_offset).second) upload_again(segment);
  });
}

void LedPartition::review(const LeaderSample& sample, const SegmentTable& table) {
  ASSERT(caught_up_, "CatalogFirst");
  const LeaderView& view = sample.view;
  if (sample.owes_markers) wake_within(context_.options.max_retry_backoff);
  local_start_ = view.local_start;
  uploaded_end_ =
      std::min(table.stored_until(view.epochs, std::max(uploaded_end_, local_start_)), view.log_end);
  if (uploaded_end_ != view.pending_start) return wake();
  if (view.policy.tiered)
    at_disabling_.reset();
  else if (!at_disabling_)
    at_disabling_ = table;
  if (!trusts_store_) review_store(view, table);
  if (trusts_store_) {
    review_note(view, table);  // deletions and the first upload wait for it
    review_upload(sample);
  }
  review_retention(view, table, sample.expiry_ms);
}

void LedPartition::review_store(const LeaderView& view, const SegmentTable& table) {
  if (recognizing_.running) return;
  const RemoteSegment* segment = view.policy.tiered ? last_remote_only(table, view.local_start) : nullptr;
  const int64_t last = segment ? segment->end_offset.value : -1;
  const config::SkippedOffsets::Range range{log_.name().id.partition.value, last, last};
  trusts_store_ = !segment || skips_range(*context_.image, log_.name().topic, range);
  if (trusts_store_) return recognizing_.error.clear();
  if (!try_begin(recognizing_)) return;
  const auto done = [this, range](const ports::StoreResult<Presence>& presence) {
    probe_slot_.reset();
    const Status recognized = recognize_store(presence, range);
    trusts_store_ = recognized.has_value();
    conclude(recognizing_, "find the earlier uploads", recognized);
  };
  probe_slot_ = context_.note_slots.take([this, wanted = *segment, done] {
    probe_call_ = probe_segment(context_.store, context_.options.key_prefix, log_.name(), wanted, done);
  });
}

void LedPartition::cancel_upload() {
  if (upload_) upload_->withdraw();
  upload_.reset();
  uploading_ = {};
  note_state_.probes_left = 0;
  end_trials();
}

void LedPartition::end_trials() {
  if (trial_) withdraw_attempt(context_.catalog, log_.name(), *std::exchange(trial_, std::nullopt));
}

void LedPartition::review_upload(const LeaderSample& sample) {
  if (!sample.view.policy.uploads ||
      (upload_ ? upload_->segment().end <= sample.view.log_start : sample.lag_segments == 0))
    cancel_upload();
  if (!sample.next || note_state_.probes_left > 0 || note_state_.stops_uploads.value_or(noting_.running))
    return;
  const WallMs now_ms = context_.lane.clock().wall_ms();
  const std::optional<WallMs> due =
      upload_due_at(sample.view, sample.next->size, sample.next->newest_ms, now_ms);
  if (!due) return;
  if (*due > now_ms) return wake_at(*due);
  if (!try_begin(uploading_)) return;
  if (trial_ && trial_->start_offset != sample.next->base) end_trials();
  upload_ = std::make_unique<SegmentUpload>(context_, log_, *sample.next,
                                            trial_ ? std::optional(trial_->id) : std::nullopt,
                                            [this](const Status& status) { on_uploaded(status); });
}

void LedPartition::on_uploaded(const Status& status) {
  const std::unique_ptr<SegmentUpload> upload = std::move(upload_);
  const ClosedSegment& segment = upload->segment();
  ports::TierCounters& counters = context_.counters[log_.name().topic];
  if (status && upload->is_trial()) {
    end_trials();
    uploading_.running = false;  // the failure lasts until an upload succeeds
    return wake();
  }
  if (status) {
    counters.copy_bytes += segment.size;
    // Also if the epoch history has no epoch for its first offsets, so that it is not uploaded for ever.
    if (uploaded_end_ >= segment.base) uploaded_end_ = std::max(uploaded_end_, segment.end);
  } else {
    ++counters.copy_errors;
    constexpr int kFailuresBeforeTrials = 2;  // a trial that succeeds costs a second transfer
    if (!trial_ && upload->allows_trials() && uploading_.failures >= kFailuresBeforeTrials)
      trial_ = upload->attempt();
    else
      upload->withdraw();
    if (upload->store_failed()) note_state_.probes_left = internal_limit("tier: probes between uploads", 8);
  }
  conclude(uploading_, fmt::format("upload the segment at offset {}", segment.base.value), status);
}

void LedPartition::review_note(const LeaderView& view, const SegmentTable& table) {
  std::optional<LeaderNote> note = !view.policy.tiered
                                       ? std::nullopt
                                       : make_leader_note(*context_.image, context_.cluster_id,
                                                          log_.name().id, view.epoch, view.log_start);
  if (note) {
    note->epoch_history = view.epochs;
    note->uploaded_end = table.highest_offset(view.epochs, view.log_end).value_or(Offset(-1)) + 1;
  }
  const bool deletes_remote_data = at_disabling_ && view.policy.delete_on_disable;
  if (!note_is_due(note_state_, note, !table.empty(), deletes_remote_data)) return noting_.error.clear();
  if (!try_begin(noting_)) return;
  const auto done = [this, note](const ports::StoreResult<std::optional<LaterNote>>& found) {
    const NoteOutcome outcome = note_outcome(found);
    note_slot_.reset();
    note_state_ = after_note_update(std::move(note_state_), note, outcome);
    conclude(noting_, "update the leader note", note_status(found));
  };
  note_slot_ = context_.note_slots.take([this, note, done] {
    const auto on_removed = [done](const ports::StoreStatus& removed) {
      removed ? done(std::nullopt) : done(std::unexpected(removed.error()));
    };
    const std::string& prefix = context_.options.key_prefix;
    note_call_ = note ? write_leader_note(context_.store, prefix, log_.name(), *note, done)
                      : remove_leader_notes(context_.store, prefix, log_.name(), on_removed);
  });
}

void LedPartition::review_retention(const LeaderView& view, const SegmentTable& table, WallMs expiry_ms) {
  const size_t batch = internal_limit("tier: deletions in one write", size_t{100});
  LeaderView noted = view;  // a restore must not bring back deleted records
  if (view.policy.tiered) noted.agreed_start = std::min(view.agreed_start, note_state_.log_start);
  RetentionPlan plan = at_disabling_ ? plan_disabling(view, table, *at_disabling_, expiry_ms, batch)
                                     : plan_retention(noted, table, expiry_ms, batch);
  if (ms_between(expiry_ms, context_.lane.clock().wall_ms()) > ComparedClock::kToleranceMs)
    wake_within(context_.options.task_interval);  // this node's clock may be wrong
  else if (plan.next_ms)
    wake_at(*plan.next_ms);
  if (plan.awaits_replicas)
    wake_within(backoff(polls_++));
  else
    polls_ = 0;

  if (plan.log_start <= view.log_start)
    advancing_.error.clear();
  else if ((trusts_store_ || !plan.skips_missing) && try_begin(advancing_))
    plan.skips_missing ? skip_gap(table, view, plan.log_start)
                       : raise_log_start(plan.log_start, "retention.ms or retention.bytes is exceeded");

  if (plan.deletions.empty()) return deleting_.error.clear();
  // Once the segments are gone, no later leader looks for the notes.
  if (at_disabling_ && view.policy.delete_on_disable && !note_state_.removed && noting_.failures == 0) return;
  if (try_begin(deleting_))
    context_.catalog.write(log_.name(), std::move(plan.deletions),
                           lifetime_.guard([this](const Status& status) {
                             conclude(deleting_, "delete remote segments", status);
                           }));
}

void LedPartition::skip_gap(const SegmentTable& table, const LeaderView& view, Offset end) {
  const auto is_of_log = [&](const RemoteSegment& segment) {
    return segment.is_within(view.epochs, view.log_end);
  };
  deletion_check_ =
      std::make_unique<DeletionCheck>(context_.store, context_.options.key_prefix, table,
                                      DeletionCheck::Gap{log_.name(), view.log_start, end - 1, is_of_log});
  deletion_check_slot_ = context_.note_slots.take([this, end] {
    deletion_check_->start([this, end](const Status& deleted) {
      deletion_check_.reset();
      deletion_check_slot_ = {};
      if (!deleted) return conclude(advancing_, "find the oldest remote segment", deleted);
      raise_log_start(end, "the remote segments below it were deleted");
    });
  });
}

void LedPartition::raise_log_start(Offset to, std::string_view cause) {
  context_.runtime.logger().limited(
      io::Level::kInfo, "tiered",
      fmt::format("{}: raising the log start offset to {}: {}", log_.text(), to.value, cause));
  log_.advance_log_start(to, lifetime_.guard([this](const Status& status) {
    conclude(advancing_, "raise the log start offset", status);
  }));
}

void LedPartition::describe(std::function<void(std::optional<ports::TierPartitionStatus>)> done) {
  log_.sample(uploaded_end_,
              [this, watch = lifetime_.watch(), done = std::move(done)](const Result<LeaderSample>& sample) {
                done(watch.alive() && sample && sample->view.policy.tiered ? std::optional(status_of(*sample))
                                                                           : std::nullopt);
              });
}

ports::TierPartitionStatus LedPartition::status_of(const LeaderSample& sample) const {
  const LeaderView& view = sample.view;
  ports::TierPartitionStatus status{.topic = log_.name().topic,
                                    .partition = log_.name().id.partition.value,
                                    .log_start = view.log_start.value,
                                    .local_start = view.local_start.value,
                                    .log_end = view.log_end.value,
                                    .local_bytes = sample.local_bytes};
  for (const Activity* activity : {&loading_, &recognizing_, &uploading_, &advancing_, &deleting_, &noting_})
    if (status.error.empty()) status.error = activity->error;
  const std::optional<SegmentTable> table = context_.catalog.table(log_.name().id);
  if (!table || !caught_up_) return status;
  status.is_loaded = true;
  status.last_tiered = table->highest_offset(view.epochs, view.log_end).value_or(Offset(-1)).value;
  status.remote_bytes = table->finished_bytes();
  status.remote_segments = static_cast<int64_t>(table->finished_count());
  status.copy_lag_bytes = sample.lag_bytes;
  status.copy_lag_segments = sample.lag_segments;
  table->for_each_finished(Offset(0), [&](const RemoteSegment& segment) {
    if (segment.end_offset >= view.log_start) return false;
    status.delete_lag_bytes += segment.size_bytes;
    ++status.delete_lag_segments;
    return true;
  });
  return status;
}

}  // namespace moldau::tiered
