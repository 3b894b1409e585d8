// CatalogState: the result of replaying __remote_log_metadata.
//
// Invariant "states only advance": a record that Kafka's state machine forbids changes nothing. So a writer may repeat a record.
#pragma once
#include <absl/container/flat_hash_map.h>

#include "tiered/segment_records.h"
#include "tiered/segment_table.h"

namespace moldau::tiered {

struct NamedTable {
  std::string topic;
  SegmentTable table;
};
using NamedTables = PersistentMap<TopicPartition, NamedTable>;

class CatalogState {
 public:
  void apply(SegmentRecord record);
  // For a snapshot: the segment may be in any state.
  void put(const NamedPartition& partition, RemoteSegment segment);
  void erase(const TopicPartition& partition);

  const NamedTables& tables() const { return tables_; }  // none is empty
  SegmentTable table(const TopicPartition& partition) const;
  const RemoteSegment* find(const TopicPartition& partition, const Uuid& segment) const;
  size_t segment_count() const { return end_offsets_.size(); }

 private:
  NamedTables tables_;
  absl::flat_hash_map<Uuid, Offset> end_offsets_;  // an update names a segment only by its id
};

}  // namespace moldau::tiered
