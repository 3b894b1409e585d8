#include "tiered/read/confirmed_segments.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "tiered/read/object_check.h"
#include "tiered/read/remote_view.h"

namespace moldau::tiered {

void ConfirmedSegments::start(ports::ObjectStore& store, Catalog& catalog) {
  store_ = &store;
  catalog_ = &catalog;
  catalog.subscribe(
      [this](const TopicPartition& partition, const SegmentTable& before, const SegmentTable& now) {
        if (!replicas_.contains(partition)) return;
        now.for_each_removed_since(before, [&](const RemoteSegment& segment) {
          put(partition, segment, SegmentState::kDeleteFinished);
        });
        // A new upload may replace a lost one.
        if (Replica& replica = replicas_.at(partition);
            replica.retry && now.finished_count() > before.finished_count()) {
          replica.retry.cancel();
          replica.busy = false;
        }
        wake(partition);
      });
}

void ConfirmedSegments::close() {
  holds_.clear();
  waiting_rechecks_.clear();
  running_rechecks_.clear();
  keep_partitions([](const TopicPartition&) { return false; });
}

SegmentTable ConfirmedSegments::table(const TopicPartition& partition) const {
  const std::lock_guard lock(tables_mutex_);
  const auto found = tables_.find(partition);
  return found == tables_.end() ? SegmentTable() : found->second;
}

void ConfirmedSegments::put(const TopicPartition& partition, RemoteSegment segment, SegmentState state) {
  segment.state = state;
  SegmentTable changed = table(partition);
  changed.put(std::move(segment));
  const std::lock_guard lock(tables_mutex_);
  tables_[partition] = std::move(changed);
}

void ConfirmedSegments::track(const NamedPartition& partition, std::vector<EpochEntry> epoch_history,
                              Offset local_start) {
  Replica& replica = replicas_[partition.id];
  replica.topic = partition.topic;
  replica.epoch_history = std::move(epoch_history);
  replica.next = local_start;
  table(partition.id).for_each_finished(Offset(0), [&](const RemoteSegment& segment) {
    if (segment.end_offset >= local_start) return false;
    put(partition.id, segment, SegmentState::kDeleteFinished);
    return true;
  });
  wake(partition.id);
}

void ConfirmedSegments::keep_partitions(const std::function<bool(const TopicPartition&)>& is_hosted) {
  const auto is_gone = [&](const auto& entry) { return !is_hosted(entry.first); };
  if (std::erase_if(replicas_, is_gone) == 0) return;
  std::erase_if(lookups_, is_gone);
  std::erase_if(queue_, std::not_fn(is_hosted));
  start_lookups();
  const std::lock_guard lock(tables_mutex_);
  std::erase_if(tables_, is_gone);
}

void ConfirmedSegments::await_deletions(const Uuid& topic, int32_t partitions, Duration window) {
  keep_partitions([&](const TopicPartition& id) { return id.topic_id != topic; });
  for (TopicPartition id{topic, PartitionId(0)}; id.partition.value < partitions; ++id.partition.value) {
    const auto listed = catalog_->table(id);
    if (listed && listed->empty()) continue;
    holds_.erase(id);
    holds_[id].segments = listed;
    catch_up(id, [this, id, window] {
      Hold& hold = holds_.at(id);
      if (!hold.segments) hold.segments = catalog_->table(id);
      hold.window =
          // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): std::move_only_function frees its target
          runtime_.tier_lane().after(window, [this, id] { catch_up(id, [this, id] { release(id); }); });
    });
  }
}

void ConfirmedSegments::catch_up(const TopicPartition& partition, io::Task next) {
  auto done = [this, partition, next = std::move(next)](const Status& status) mutable {
    status ? next() : catch_up(partition, std::move(next));
  };
  catalog_->catch_up(partition, holds_.at(partition).lifetime.guard(std::move(done)));
}

void ConfirmedSegments::release(const TopicPartition& partition) {
  holds_.erase(partition);
  if (replicas_.contains(partition)) wake(partition);
}

std::string ConfirmedSegments::error() const {
  for (const auto& [partition, replica] : replicas_)
    if (!replica.error.empty()) return replica.error;
  return {};
}

void ConfirmedSegments::wake(const TopicPartition& partition) {
  if (!std::exchange(replicas_.at(partition).busy, true)) queue_.push_back(partition);
  start_lookups();
}

void ConfirmedSegments::start_lookups() {
  constexpr size_t kAtOnce = 4;
  for (; !queue_.empty() && lookups_.size() < kAtOnce; queue_.pop_front())
    look_up(queue_.front(), replicas_.at(queue_.front()));
}

void ConfirmedSegments::look_up(const TopicPartition& partition, Replica& replica) {
  const SegmentTable confirmed = table(partition);
  const SegmentTable listed = catalog_->table(partition).value_or(SegmentTable());
  replica.next = confirmed.covered_until(replica.epoch_history, replica.next);
  auto candidates = segments_at(listed, replica.epoch_history, replica.next);
  const auto hold = holds_.find(partition);
  std::erase_if(candidates, [&](const RemoteSegment* each) {
    if (hold != holds_.end() && hold->second.covers(*each)) return true;
    const RemoteSegment* seen = confirmed.get(each->end_offset, each->id);
    return seen && seen->epochs == each->epochs;
  });
  if (candidates.empty()) {
    replica.busy = false;
    replica.failures = 0;
    return replica.error.clear();
  }
  const auto untried = std::ranges::find(candidates, false, &RemoteSegment::lost);
  const bool has_replacement =
      untried != candidates.end() && std::ranges::any_of(candidates, &RemoteSegment::lost);
  const RemoteSegment& segment =
      has_replacement ? **untried : *candidates[replica.failures % candidates.size()];
  const NamedPartition name{replica.topic, partition};
  lookups_[partition] = check_objects(
      *store_, key_prefix_, name, segment, [this, name, segment](const ports::StoreStatus& found) {
        const auto call = lookups_.extract(name.id);
        if (found || found.error().cause == ports::StoreError::Cause::kNotFound)
          catalog_->set_lost(name, segment, !found);
        found ? on_found(name.id, segment) : on_failed(name.id, found.error());
        start_lookups();
      });
}

void ConfirmedSegments::on_found(const TopicPartition& partition, const RemoteSegment& segment) {
  const auto listed = catalog_->table(partition);
  const RemoteSegment* now = listed ? listed->get(segment.end_offset, segment.id) : nullptr;
  if (now && now->state == SegmentState::kCopyFinished) put(partition, segment, now->state);
  Replica& replica = replicas_.at(partition);
  replica.failures = 0;
  replica.error.clear();
  queue_.push_back(partition);
}

void ConfirmedSegments::on_failed(const TopicPartition& partition, const ports::StoreError& error) {
  Replica& replica = replicas_.at(partition);
  replica.retry = runtime_.tier_lane().after(retry_delay_, [this, partition] {
    replicas_.at(partition).retry.cancel();
    queue_.push_back(partition);
    start_lookups();
  });
  if (++replica.failures == 1) return;  // retention may just have deleted the segment
  replica.error = fmt::format(
      "{}-{} keeps its local segments from offset {}, because this broker cannot read their upload: {}. "
      "Check "
      "that all brokers have the same store and key prefix",
      replica.topic, partition.partition.value, replica.next.value, error.message);
  runtime_.logger().limited(io::Level::kWarn, "tiered", replica.error);
}

// ---- before a deletion

void ConfirmedSegments::recheck(const ports::RemoteLogs::Recheck& request,
                                ports::RemoteLogs::RecheckDone done) {
  Recheck check{request, std::move(done)};
  if (request.needs_space && !store_->stall().empty()) return check.end_in_outage();
  waiting_rechecks_.push_back(std::move(check));
  start_rechecks();
}

void ConfirmedSegments::start_rechecks() {
  constexpr size_t kAtOnce = 8;
  while (!waiting_rechecks_.empty() && running_rechecks_.size() < kAtOnce) {
    running_rechecks_.splice(running_rechecks_.begin(), waiting_rechecks_, waiting_rechecks_.begin());
    advance(running_rechecks_.begin());
  }
}

void ConfirmedSegments::advance(Rechecks::iterator recheck) {
  const ports::RemoteLogs::Recheck& left = recheck->left;
  const SegmentTable confirmed = table(left.partition);
  const auto replica = replicas_.find(left.partition);
  const RemoteSegment* next =
      replica == replicas_.end() ? nullptr : confirmed.find(replica->second.epoch_history, left.start);
  if (!next || left.start >= left.end || recheck->segments_left-- == 0) {
    recheck->done(std::min(left.start, left.end));
    running_rechecks_.erase(recheck);
    return;
  }
  const auto done =
      [this, recheck, segment = *next,
       end = next->agrees_until(replica->second.epoch_history, left.start)](const ports::StoreStatus& found) {
        if (found) recheck->left.start = end;
        found ? advance(recheck) : on_recheck_failed(recheck, segment, found.error());
        start_rechecks();
      };
  recheck->call = check_objects(*store_, key_prefix_, {replica->second.topic, left.partition}, *next, done);
}

void ConfirmedSegments::on_recheck_failed(Rechecks::iterator recheck, const RemoteSegment& segment,
                                          const ports::StoreError& error) {
  using enum ports::StoreError::Cause;
  if (error.cause == kUnreachable || error.cause == kTimeout || error.cause == kUnavailable) {
    runtime_.logger().limited(io::Level::kWarn, "tiered",
                              "cannot check uploads before their local copies are deleted: " + error.message);
    recheck->end_in_outage();
    for (Recheck& waiting : std::exchange(waiting_rechecks_, {})) waiting.end_in_outage();
  } else {
    if (const auto replica = replicas_.find(recheck->left.partition); replica != replicas_.end()) {
      // Objects seldom vanish alone, so the later ones are looked up again too.
      table(replica->first).for_each_finished(segment.end_offset, [&](const RemoteSegment& later) {
        put(replica->first, later, SegmentState::kDeleteFinished);
        return true;
      });
      replica->second.next = std::min(replica->second.next, recheck->left.start);
      wake(replica->first);
    }
    recheck->done(recheck->left.start);
  }
  running_rechecks_.erase(recheck);
}

}  // namespace moldau::tiered
