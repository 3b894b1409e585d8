#include "tiered/catalog_state.h"

namespace moldau::tiered {

void CatalogState::apply(SegmentRecord record) {
  RemoteSegment& change = record.segment;
  if (record.kind == SegmentRecord::Kind::kPartitionDeleted) return erase(record.partition.id);
  if (record.kind == SegmentRecord::Kind::kSegment && change.state == SegmentState::kCopyStarted &&
      !end_offsets_.contains(change.id))
    return put(record.partition, std::move(change));
  const RemoteSegment* known = find(record.partition.id, change.id);
  if (record.kind != SegmentRecord::Kind::kUpdate || !known || change.state < known->state) return;
  if (change.state == SegmentState::kDeleteFinished && known->state != SegmentState::kDeleteStarted) return;
  RemoteSegment updated = *known;
  updated.state = change.state;
  updated.broker = change.broker;
  updated.event_timestamp = change.event_timestamp;
  if (!change.custom_metadata.empty()) updated.custom_metadata = std::move(change.custom_metadata);
  put(record.partition, std::move(updated));
}

void CatalogState::put(const NamedPartition& partition, RemoteSegment segment) {
  if (segment.state == SegmentState::kDeleteFinished)
    end_offsets_.erase(segment.id);
  else
    end_offsets_[segment.id] = segment.end_offset;
  if (!tables_.contains(partition.id)) tables_.set(partition.id, {partition.topic, {}});
  tables_.update_existing(partition.id, [&](NamedTable& named) { named.table.put(std::move(segment)); });
  if (table(partition.id).empty()) tables_.erase(partition.id);
}

void CatalogState::erase(const TopicPartition& partition) {
  table(partition).for_each([&](const RemoteSegment& segment) { end_offsets_.erase(segment.id); });
  tables_.erase(partition);
}

SegmentTable CatalogState::table(const TopicPartition& partition) const {
  const NamedTable* named = tables_.find(partition);
  return named ? named->table : SegmentTable();
}

const RemoteSegment* CatalogState::find(const TopicPartition& partition, const Uuid& segment) const {
  const NamedTable* named = tables_.find(partition);
  const auto end = end_offsets_.find(segment);
  return named && end != end_offsets_.end() ? named->table.get(end->second, segment) : nullptr;
}

}  // namespace moldau::tiered
