#include "tiered/restore/restore_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <set>

#include "base/assert.h"
#include "log/state/checkpoint_files.h"
#include "log/state/producer_snapshot.h"
#include "tiered/object_layout.h"
#include "tiered/segment_table.h"

namespace moldau::tiered {
namespace {

class RestorePlanner {
 public:
  RestorePlanner(BucketReader& bucket, std::string_view prefix) : bucket_(bucket), prefix_(prefix) {}

  Result<RestorePlan> plan(const std::string& topic, const Uuid& id, const RestoreProgress& progress) {
    TRY(read_notes(topic_key_prefix(leader_note_root(prefix_), topic, id)));
    TRY(read_manifests(topic_key_prefix(prefix_, topic, id), progress));
    for (auto& [index, found] : found_) {
      PartitionRestore& partition = plan_.partitions[index];
      plan_.unused_segments += std::ssize(found.segments);
      TRY(read_end_state({topic, {id, index}}, found, partition));
      find_fork(found,
                "the history with the highest leader epoch in " +
                    partition_key_prefix(prefix_, {topic, {id, index}}),
                partition.epochs);
      for (const Fork& fork : found.forks) report_fork({topic, {id, index}}, found, fork);
      choose_segments(found, partition);
      if (partition.end < found.uploaded_end)
        partition.gaps.push_back({partition.end, found.uploaded_end - 1});
      report_incomplete({topic, {id, index}}, found);
      plan_.unused_segments -= std::ssize(partition.segments);
      found = {};
    }
    return std::move(plan_);
  }

 private:
  static constexpr size_t kParallelReads = 16;
  static constexpr int64_t kMaxStateBytes = 256 << 20;

  struct Candidate {
    RemoteSegment segment;
    ObjectSpan epochs, producers;  // in its .indexes object
  };
  struct Fork {
    std::string later;  // names that history
    LeaderEpoch earlier_epoch;
    Offset start, end;  // of the earlier leader's uploads that it omits
  };
  struct Found {
    Offset log_start{0};
    bool noted = false;
    std::vector<EpochEntry> noted_epoch_history;
    std::vector<Candidate> segments;
    std::vector<RemoteSegment> incomplete{};
    LeaderEpoch noted_epoch{0};
    Offset uploaded_end{0};
    std::vector<Fork> forks{};

    // By an unclean election whose leader has uploaded nothing since.
    bool has_discarded_end(const RemoteSegment& segment) const {
      const Offset end = segment.end_offset;
      return !noted_epoch_history.empty() && end >= noted_epoch_history.front().start &&
             *segment.epoch_at(end) < noted_epoch_history.back().epoch &&
             segment.agrees_until(noted_epoch_history, end) <= end;
    }
  };
  using Object = BucketReader::Listing::value_type;

  // An error of `take` counts as damage, unless this release cannot read such objects at all.
  Status read_each(const BucketReader::Listing& listing, std::string_view suffix,
                   const RestoreProgress& progress,
                   const std::function<Status(const Object&, std::string_view)>& take) {
    std::vector<const Object*> objects;
    for (const Object& object : listing)
      if (object.first.ends_with(suffix)) objects.push_back(&object);
    for (size_t done = 0; done < objects.size();) {
      std::vector<BucketReader::Range> ranges;
      for (size_t i = done; i < std::min(done + kParallelReads, objects.size()); ++i)
        ranges.push_back(
            {objects[i]->first, {0, std::clamp<int64_t>(objects[i]->second.size, 1, kMaxManifestBytes)}});
      TRY_ASSIGN(const auto contents, bucket_.read(ranges));
      for (const std::string& content : contents) {
        const Object& object = *objects[done++];
        const Status taken = take(object, content);
        if (taken) continue;
        plan_.damage.push_back(object.first + ": " + taken.error().message);
        if (taken.error().code == ErrorCode::kUnsupportedForMessageFormat)
          return fail(taken.error().code, plan_.damage.back());
      }
      if (progress) progress(done, objects.size());
    }
    return {};
  }

  // A leader removes its cluster's earlier notes. If one is there, with uploads that the later leader never had, two have led at once.
  static void find_fork(Found& earlier, const std::string& key, EpochHistory later) {
    if (const auto start = fork_after(earlier.noted_epoch, later); start && earlier.uploaded_end > *start)
      earlier.forks.push_back({key, earlier.noted_epoch, *start, earlier.uploaded_end});
  }

  void report_fork(const NamedPartition& name, const Found& found, const Fork& fork) {
    const auto is_later = [&](const Candidate& each) {
      return each.segment.epochs.back().epoch > fork.earlier_epoch;
    };
    const auto is_discarded = [&](const Candidate& each) {
      return !is_later(each) && each.segment.end_offset >= fork.start;
    };
    if (std::ranges::none_of(found.segments, is_discarded))
      return;  // an earlier restore has accepted their loss
    plan_.damage.push_back(
        fmt::format("{}: it discards the offsets {} to {}, which the leader of epoch {} has uploaded. If "
                    "this later history "
                    "is the real successor, move only {} out of the store. If it stems from a rehearsal "
                    "beside the running cluster, move its own note and the uploads listed here",
                    fork.later, fork.start.value, fork.end.value - 1, fork.earlier_epoch.value,
                    leader_note_key(prefix_, name, fork.earlier_epoch)));
    for (const Candidate& candidate : found.segments)
      if (is_later(candidate))
        plan_.damage.push_back(object_key(prefix_, name, candidate.segment, ObjectKind::kManifest) +
                               ": an upload of that later history, as are its .log and .indexes");
  }

  // The keys of a partition's notes sort by epoch.
  Status read_notes(const std::string& folder) {
    TRY_ASSIGN(const auto listing, bucket_.list(folder));
    WallMs newest = INT64_MIN;
    int32_t count = 0;
    return read_each(listing, ".json", {}, [&](const Object& object, std::string_view text) -> Status {
      const std::string& key = object.first;
      int32_t index = -1;
      const auto number = std::from_chars(key.data() + folder.size(), key.data() + key.size(), index);
      if (index < 0 || *number.ptr != '/') return {};
      TRY_ASSIGN(LeaderNote note, parse_leader_note(text));
      Found& found = found_[PartitionId(index)];
      find_fork(found, key, note.epoch_history);
      found = {note.log_start, true, note.epoch_history, {}, {}, note.epoch, note.uploaded_end, found.forks};
      plan_.highest_epoch = std::max(plan_.highest_epoch, note.epoch);
      count = std::max(count, note.partition_count);
      newest = std::max(newest, object.second.modified_ms);
      if (newest == object.second.modified_ms) plan_.note = std::move(note);
      plan_.note->partition_count = count;
      return {};
    });
  }

  Status read_manifests(const std::string& folder, const RestoreProgress& progress) {
    TRY_ASSIGN(const auto listing, bucket_.list(folder));
    return read_each(listing, ".rsm-manifest", progress, [&](const Object& object, std::string_view text) {
      const auto key = parse_object_key(prefix_, object.first);
      return key ? add_segment(*key, text, listing) : Status();
    });
  }

  Status add_segment(const ParsedObjectKey& key, std::string_view text,
                     const BucketReader::Listing& listing) {
    Found& found = found_[key.partition.id.partition];
    TRY_ASSIGN(Manifest manifest, parse_manifest(text));
    if (!manifest.segment)
      return fail(ErrorCode::kCorruptMessage, "it lacks the segment's offsets and epochs");
    RemoteSegment& segment = *manifest.segment;
    if (manifest.partition != key.partition || segment.id != key.segment_id ||
        segment.start_offset != key.start_offset)
      return fail(ErrorCode::kCorruptMessage, "it describes another segment");
    segment.custom_metadata.clear();  // the objects are where they were listed
    plan_.highest_epoch = std::max(plan_.highest_epoch, segment.epochs.back().epoch);
    const auto has = [&](ObjectKind kind, int64_t bytes) {
      const auto listed = listing.find(object_key(prefix_, key.partition, segment, kind));
      return listed != listing.end() && listed->second.size >= bytes;
    };
    if (!has(ObjectKind::kLog,
             manifest.chunk_ends.empty() ? manifest.log_bytes : manifest.chunk_ends.back()) ||
        !has(ObjectKind::kIndexes, manifest.indexes_bytes())) {
      // Below the log start, its deletion was under way.
      if (segment.end_offset >= found.log_start) found.incomplete.push_back(std::move(segment));
      return {};
    }
    found.segments.push_back({std::move(segment), manifest.index(IndexKind::kLeaderEpoch),
                              manifest.index(IndexKind::kProducerSnapshot)});
    return {};
  }

  // A leader uploads a lost segment again.
  void report_incomplete(const NamedPartition& name, const Found& found) {
    SegmentTable whole;
    for (const Candidate& candidate : found.segments) whole.put(candidate.segment);
    for (const RemoteSegment& segment : found.incomplete)
      if (!whole.covers(segment))
        plan_.damage.push_back(object_key(prefix_, name, segment, ObjectKind::kManifest) +
                               ": its .log or .indexes object is missing or too short");
  }

  // Drops the newest segments until one has readable indexes.
  Status read_end_state(const NamedPartition& name, Found& found, PartitionRestore& partition) {
    std::ranges::sort(found.segments, {}, [](const Candidate& c) {
      return std::tuple(c.segment.epoch_at(c.segment.end_offset), c.segment.end_offset, c.segment.id);
    });
    for (auto at = found.segments.end(); at != found.segments.begin();) {
      const Candidate& newest = *--at;
      if (found.has_discarded_end(newest.segment)) continue;
      const std::string key = object_key(prefix_, name, newest.segment, ObjectKind::kIndexes);
      const auto range = [&](const ObjectSpan& span) {
        return BucketReader::Range{key, {span.position, std::clamp<int64_t>(span.size, 1, kMaxStateBytes)}};
      };
      const std::array ranges{range(newest.epochs), range(newest.producers)};
      TRY_ASSIGN(const auto contents, bucket_.read(ranges));
      const Status taken = take_end_state(newest.segment, contents[0], contents[1], partition);
      if (taken) break;
      plan_.damage.push_back(key + ": " + taken.error().message);
      at = found.segments.erase(at);
    }
    return {};
  }

  Status take_end_state(const RemoteSegment& newest, std::string_view epoch_file, std::string_view snapshot,
                        PartitionRestore& partition) {
    TRY_ASSIGN(const auto entries, parse_leader_epochs(epoch_file));
    TRY_ASSIGN(const auto producers, parse_producer_snapshot(as_bytes(snapshot)));
    LeaderEpochs epochs;
    for (const EpochEntry& entry : entries) epochs.assign(entry.epoch, entry.start);
    epochs.truncate_from_end(newest.next_offset());
    if (epochs.empty() || epochs.latest()->epoch != newest.epoch_at(newest.end_offset))
      return fail(ErrorCode::kCorruptMessage, "its leader epochs contradict the manifest");
    partition.end = newest.next_offset();
    partition.epochs.assign(epochs.entries().begin(), epochs.entries().end());
    for (const SnapshotEntry& producer : producers) {
      if (producer.id == kSealProducer) continue;
      plan_.highest_producer = std::max(plan_.highest_producer, producer.id);
      if (producer.state.in_transaction())
        partition.open_transactions.push_back({producer.id, producer.state.transaction_start});
    }
    std::ranges::sort(partition.open_transactions, {}, &OpenTransaction::first_offset);
    return {};
  }

  static void choose_segments(const Found& found, PartitionRestore& partition) {
    if (found.log_start >= partition.end) {
      partition = {.start = found.log_start, .end = found.log_start};
      return;
    }
    SegmentTable table;
    for (const Candidate& candidate : found.segments) table.put(candidate.segment);
    const EpochHistory epoch_history = partition.epochs;
    for (Offset next = found.log_start; next < partition.end;
         next = table.covered_until(epoch_history, partition.start)) {
      const auto first = table.first_covered(epoch_history, next);
      ASSERT(first.has_value(), "contiguous: the newest segment has the last offset");
      if (*first > next && (found.noted || next != found.log_start))
        partition.gaps.push_back({next, *first - int64_t{1}});
      partition.start = *first;
    }
    table.for_each_finished(partition.start, [&](const RemoteSegment& segment) {
      const Offset from = std::max(segment.start_offset, partition.start);
      if (from < partition.end && segment.agrees_until(epoch_history, from) > from)
        partition.segments.push_back(segment);
      return true;
    });
    const SegmentEpochs kept = epochs_between(epoch_history, partition.start, partition.end - int64_t{1});
    partition.epochs.assign(kept.begin(), kept.end());
  }

  BucketReader& bucket_;
  std::string_view prefix_;
  std::map<PartitionId, Found> found_;
  RestorePlan plan_;
};

}  // namespace

Result<std::vector<Uuid>> find_topic_ids(BucketReader& bucket, std::string_view prefix,
                                         const std::string& topic) {
  std::set<Uuid> ids;
  for (const std::string& root : {std::string(prefix), leader_note_root(prefix)}) {
    const std::string start = root + topic + "-";
    TRY_ASSIGN(const auto folders, bucket.list_folders(start));
    for (const std::string& folder : folders) {
      const auto id = Uuid::parse(folder.substr(start.size(), folder.size() - start.size() - 1));
      if (!id || ids.contains(*id) || folder != topic_key_prefix(root, topic, *id)) continue;
      TRY_ASSIGN(const auto objects, bucket.list(folder));  // a directory store may keep empty folders
      if (!objects.empty()) ids.insert(*id);
    }
  }
  return std::vector<Uuid>(ids.begin(), ids.end());
}

Result<RestorePlan> plan_restore(BucketReader& bucket, std::string_view prefix, const std::string& topic,
                                 const Uuid& topic_id, const RestoreProgress& progress) {
  return RestorePlanner(bucket, prefix).plan(topic, topic_id, progress);
}

TopicSettings restored_configs(TopicSettings saved, const TopicSettings& given) {
  saved.erase("remote.log.copy.disable");  // it demands equal local and total retention
  saved["remote.storage.enable"] = "true";
  for (const std::string key : {"retention.ms", "retention.bytes"}) {
    // The local limit defaults to the total one, and must outlast it, or the disk would fill.
    const auto local = saved.find("local." + key);
    if (saved.contains(key) && !given.contains(key) && (local == saved.end() || local->second == "-2"))
      saved["local." + key] = saved[key];
    saved[key] = "-1";
  }
  for (const auto& [key, value] : given) saved[key] = value;
  return saved;
}

}  // namespace moldau::tiered
