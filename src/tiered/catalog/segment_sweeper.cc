#include "tiered/catalog/segment_sweeper.h"

#include <fmt/format.h>

#include "base/assert.h"
#include "base/planted_bug.h"
#include "base/simulation_hooks.h"
#include "metadata/backup/topic_restore.h"
#include "metadata/peers.h"

namespace moldau::tiered {

SegmentSweeper::SegmentSweeper(const CatalogParts& parts, const MetadataTopic& topic, CatalogTables& tables,
                               ports::ObjectStore& store)
    : parts_(parts), topic_(topic), tables_(tables), store_(store), alarm_(parts, [this] { plan(); }) {}

void SegmentSweeper::on_table(const TopicPartition& partition, const SegmentTable& table) {
  if (table.unfinished_count() == 0) return;
  sweeps_.try_emplace(partition);
  alarm_.after(parts_.sweep_pause());
}

void SegmentSweeper::on_image() {
  std::erase_if(counters_, [&](const auto& entry) { return !topic_.image().topic(entry.first); });
  if (!sweeps_.empty()) alarm_.after(parts_.sweep_pause());
}

// The partition's leader sweeps, or the shard's leader if the topic is deleted. Apache Kafka does not, so then a broker finishes what
// it began.
bool SegmentSweeper::is_mine(const TopicPartition& partition, const RemoteSegment& segment) const {
  const PartitionRegistration* live = topic_.image().partition(partition);
  const BrokerId sweeper = live ? live->leader : topic_.leaders()[*topic_.shard_of(partition)].id;
  return sweeper == parts_.self || (segment.broker == parts_.self && !runs_moldau(topic_.image(), sweeper));
}

void SegmentSweeper::plan() {
  if (!running_.empty()) return;  // the last deletion sets the alarm
  for (auto at = sweeps_.begin(); at != sweeps_.end();) {
    auto& [id, sweep] = *at;
    const NamedTable* named = tables_.state().tables().find(id);
    if (!sweep.writing && (!named || named->table.unfinished_count() == 0)) {
      at = sweeps_.erase(at);
      continue;
    }
    if (named && tables_.is_loaded(id) && !is_restoring(topic_.image(), named->topic))
      plan({named->topic, id}, named->table, sweep);
    ++at;
  }
  start_deletions();
}

void SegmentSweeper::plan(const NamedPartition& partition, const SegmentTable& table, Sweep& sweep) {
  const size_t limit = internal_limit("tier: segments of a sweep", size_t{1000}, 50);
  const Instant now = parts_.now();
  std::vector<RemoteSegment> changes;
  std::vector<Uuid> replaced;
  const auto change = [&](const RemoteSegment& segment, SegmentState state) {
    if (!sweep.writing && changes.size() < limit) changes.emplace_back(segment).state = state;
  };
  std::erase_if(sweep.segments,
                [&](const auto& entry) { return !tables_.state().find(partition.id, entry.first); });
  table.for_each_unfinished([&](const RemoteSegment& segment) {
    if (!is_mine(partition.id, segment)) return;
    if (segment.state == SegmentState::kCopyStarted) {
      if (table.covers(segment) && !is_planted(PlantedBug::kKeepsAbandonedUpload))
        change(segment, SegmentState::kDeleteStarted);
      return;
    }
    Progress& progress = sweep.segments[segment.id];
    if (progress.marked_at != segment.event_timestamp) progress = {segment.event_timestamp, 0, now};
    if (!progress.replacements_repeated && !sweep.writing && changes.size() < limit) {
      const std::vector<RemoteSegment> replacements = table.replacements(segment);
      changes.insert(changes.end(), replacements.begin(), replacements.end());
      replaced.push_back(segment.id);
      progress.replacements_repeated = replacements.empty();
    }
    if (progress.passes != 2) return queue_when_due(partition, segment, progress.due, now, limit);
    if (progress.replacements_repeated) change(segment, SegmentState::kDeleteFinished);
  });
  if (!changes.empty()) write_changes(partition, sweep, std::move(changes), replaced);
}

void SegmentSweeper::queue_when_due(const NamedPartition& partition, const RemoteSegment& segment,
                                    Instant due, Instant now, size_t limit) {
  if (due > now) return alarm_.at(std::max(due, now + parts_.sweep_pause()));
  if (queued_.size() < limit) queued_.push_back({partition, segment});
}

// `replaced`: the segments whose replacements are among the changes.
void SegmentSweeper::write_changes(const NamedPartition& partition, Sweep& sweep,
                                   std::vector<RemoteSegment> changes, const std::vector<Uuid>& replaced) {
  sweep.writing = true;
  tables_.write(partition, std::move(changes), [this, &sweep, replaced](const Status& written) {
    if (written)
      for (const Uuid& id : replaced) sweep.segments[id].replacements_repeated = true;
    sweep.writing = false;
    alarm_.after(parts_.sweep_pause());
  });
}

void SegmentSweeper::start_deletions() {
  while (running_.size() < max_deletions_ && !queued_.empty()) {
    running_.splice(running_.begin(), queued_, queued_.begin());
    delete_object(running_.begin(), ObjectKind::kManifest);
  }
}

void SegmentSweeper::delete_object(std::list<Deletion>::iterator deletion, ObjectKind kind) {
  ASSERT(deletion->segment.state == SegmentState::kDeleteStarted, "marked first");
  deletion->call = store_.purge(
      object_key(parts_.options.key_prefix, deletion->partition, deletion->segment, kind),
      [this, deletion, kind](const ports::StoreStatus& status) {
        if (!status || kind == ObjectKind::kLog) return on_deleted(deletion, status);
        delete_object(deletion, kind == ObjectKind::kManifest ? ObjectKind::kIndexes : ObjectKind::kLog);
      });
}

void SegmentSweeper::on_deleted(std::list<Deletion>::iterator deletion, const ports::StoreStatus& status) {
  const NamedPartition& partition = deletion->partition;
  Sweep& sweep = sweeps_[partition.id];
  Progress& progress = sweep.segments[deletion->segment.id];
  if (topic_.image().topic(partition.id.topic_id) && (progress.passes == 0 || !status)) {
    ++counters_[partition.topic].delete_requests;
    counters_[partition.topic].delete_errors += status ? 0 : 1;
  }
  progress.due = parts_.now() + (status ? parts_.late_write_window() : parts_.options.task_interval);
  if (status) {
    ++progress.passes;
    sweep.error.clear();
  } else {
    if (sweep.error.empty())
      parts_.runtime.logger().limited(
          io::Level::kWarn, "tiered",
          fmt::format("{}-{}: cannot delete a remote segment, and will retry: {}", partition.topic,
                      partition.id.partition.value, status.error().message));
    sweep.error = status.error().message;
    // One object may be locked. Any other failure is likely to hit all deletions.
    using Cause = ports::StoreError::Cause;
    if (status.error().cause != Cause::kPermission && status.error().cause != Cause::kRejected)
      queued_.clear();
  }
  running_.erase(deletion);
  start_deletions();
  if (running_.empty()) alarm_.after(parts_.sweep_pause());
}

void SegmentSweeper::report(ports::TierStatus& status) const {
  for (const auto& [topic, counters] : counters_) {
    status.topics[topic].delete_requests += counters.delete_requests;
    status.topics[topic].delete_errors += counters.delete_errors;
  }
  for (ports::TierPartitionStatus& partition : status.partitions) {
    const TopicImage* topic = topic_.image().topic(partition.topic);
    const auto sweep = topic ? sweeps_.find({topic->id, PartitionId(partition.partition)}) : sweeps_.end();
    if (sweep == sweeps_.end()) continue;
    for (const auto& [id, progress] : sweep->second.segments) {
      const RemoteSegment* segment = progress.passes == 0 ? tables_.state().find(sweep->first, id) : nullptr;
      if (!segment) continue;
      ++partition.delete_lag_segments;
      partition.delete_lag_bytes += segment->size_bytes;
      if (partition.error.empty()) partition.error = sweep->second.error;
    }
  }
  for (const auto& [id, sweep] : sweeps_) {
    const NamedTable* named = tables_.state().tables().find(id);
    if (!named || sweep.error.empty() || topic_.image().topic(id.topic_id)) continue;
    status.partitions.push_back({.topic = named->topic,
                                 .partition = id.partition.value,
                                 .is_loaded = true,
                                 .log_end = -1,  // it has no log
                                 .error = "cannot delete the objects of the deleted topic: " + sweep.error});
  }
}

}  // namespace moldau::tiered
