// SegmentSweeper: deletes the objects of segments, and gives up abandoned uploads. One broker does so for each partition.
//
// Invariants
//   marked first     Objects are deleted only after DELETE_SEGMENT_STARTED is committed. Nothing is found by listing the store, so
//                    objects of other clusters are safe.
//   redundant only   An unfinished upload is marked only if finished segments have all its records. Its uploader may still finish it,
//                    and replicas would then delete their local copies.
//   deleted twice    DELETE_SEGMENT_FINISHED follows a second deletion, after the window in which a late put can arrive.
//   index restored   It also follows another COPY_SEGMENT_FINISHED for the segment's replacements. Kafka indexes only the segment that
//                    finished last at an offset, and an abandoned upload may have finished just before its mark.
#pragma once

#include "ports/tier_status.h"
#include "tiered/catalog/catalog_tables.h"
#include "tiered/object_layout.h"

namespace moldau::tiered {

class SegmentSweeper {
 public:
  SegmentSweeper(const CatalogParts& parts, const MetadataTopic& topic, CatalogTables& tables,
                 ports::ObjectStore& store);

  void on_table(const TopicPartition& partition, const SegmentTable& table);
  void on_image();
  void set_max_deletions(int32_t count) { max_deletions_ = static_cast<size_t>(std::max(count, 1)); }
  void report(ports::TierStatus& status) const;

 private:
  struct Progress {
    WallMs marked_at = -1;  // a new mark starts the deletion again
    int passes = 0;
    Instant due{};
    bool replacements_repeated = false;
  };
  struct Sweep {  // of a partition with unfinished segments
    std::map<Uuid, Progress> segments;
    bool writing = false;
    std::string error;
  };
  struct Deletion {
    NamedPartition partition;
    RemoteSegment segment;
    ports::ObjectStore::Call call{};
  };

  bool is_mine(const TopicPartition& partition, const RemoteSegment& segment) const;
  void plan();
  void plan(const NamedPartition& partition, const SegmentTable& table, Sweep& sweep);
  void queue_when_due(const NamedPartition& partition, const RemoteSegment& segment, Instant due, Instant now,
                      size_t limit);
  void write_changes(const NamedPartition& partition, Sweep& sweep, std::vector<RemoteSegment> changes,
                     const std::vector<Uuid>& replaced);
  void start_deletions();
  void delete_object(std::list<Deletion>::iterator deletion, ObjectKind kind);
  void on_deleted(std::list<Deletion>::iterator deletion, const ports::StoreStatus& status);

  const CatalogParts& parts_;
  const MetadataTopic& topic_;
  CatalogTables& tables_;
  ports::ObjectStore& store_;
  size_t max_deletions_ = 10;
  std::map<TopicPartition, Sweep> sweeps_;
  std::list<Deletion> queued_, running_;
  std::map<std::string, ports::TierCounters> counters_;
  CatalogAlarm alarm_;
};

}  // namespace moldau::tiered
