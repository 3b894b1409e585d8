// Plans the restore of a topic from the objects of a bucket alone.
//
// Invariants
//   contiguous   Complete segments of one epoch history, that of the newest manifest, cover a partition from its start to its end.
//   no revival   No record is restored that the newest leader note shows as deleted or discarded.
//   repeatable   The same objects give the same plan, so that an interrupted restore can continue.
#pragma once
#include <functional>

#include "tiered/manifest.h"
#include "tiered/restore/leader_note.h"

namespace moldau::tiered {

class BucketReader {
 public:
  struct Entry {
    int64_t size = 0;
    WallMs modified_ms = 0;
  };
  using Listing = std::map<std::string, Entry>;
  struct Range {
    std::string key;
    ObjectSpan span;  // not empty
  };

  virtual ~BucketReader() = default;
  virtual Result<Listing> list(const std::string& prefix) = 0;
  // The distinct beginnings of those keys, up to and including the next slash.
  virtual Result<std::vector<std::string>> list_folders(const std::string& prefix) = 0;
  // One result for each of a few ranges.
  virtual Result<std::vector<std::string>> read(std::span<const Range> ranges) = 0;
};

struct OffsetGap {
  Offset first;
  Offset last;
  bool operator==(const OffsetGap&) const = default;
};

struct OpenTransaction {
  ProducerId producer;
  Offset first_offset;
  bool operator==(const OpenTransaction&) const = default;
};

struct PartitionRestore {
  Offset start{0};
  Offset end{0};  // exclusive
  std::vector<EpochEntry> epochs;
  std::vector<RemoteSegment> segments;             // by end offset
  std::vector<OpenTransaction> open_transactions;  // at `end`
  std::vector<OffsetGap> gaps;                     // before `start`, or from `end` on
};

struct RestorePlan {
  std::map<PartitionId, PartitionRestore> partitions;  // those that have objects
  std::optional<LeaderNote> note;  // the one written last, with the highest partition count of all
  LeaderEpoch highest_epoch{0};
  ProducerId highest_producer = kNoProducerId;
  int64_t unused_segments = 0;
  std::vector<std::string> damage;  // a message for each unusable or missing object
};

// The ids under which the bucket has objects of topics with this name.
Result<std::vector<Uuid>> find_topic_ids(BucketReader& bucket, std::string_view prefix,
                                         const std::string& topic);

using RestoreProgress = std::function<void(size_t manifests_read, size_t total)>;
Result<RestorePlan> plan_restore(BucketReader& bucket, std::string_view prefix, const std::string& topic,
                                 const Uuid& topic_id, const RestoreProgress& progress = {});

// The configuration of the restored topic: `saved` with tiering on and without retention, which could delete the restored
// records at once, and then `given`.
using TopicSettings = std::map<std::string, std::string>;
TopicSettings restored_configs(TopicSettings saved, const TopicSettings& given);

}  // namespace moldau::tiered
