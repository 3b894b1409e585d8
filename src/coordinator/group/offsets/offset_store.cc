#include "coordinator/group/offsets/offset_store.h"

#include <utility>

namespace moldau {
namespace {

const CommittedOffset* find_in(const OffsetStore::Groups& groups, std::string_view group,
                               std::string_view topic, int32_t partition) {
  const auto of_group = groups.find(group);
  if (of_group == groups.end()) return nullptr;
  const auto of_topic = of_group->second.find(topic);
  return of_topic == of_group->second.end() ? nullptr : of_topic->second.find(partition);
}

template <class Map>
typename Map::value_type& find_or_add(Map& map, std::string_view key) {
  const auto at = map.lower_bound(key);
  return at != map.end() && at->first == key ? *at : *map.try_emplace(at, std::string(key));
}

// Whether there was such an offset. Leaves no empty maps behind.
bool erase_in(OffsetStore::Groups& groups, const protocol::OffsetCommitKey& key) {
  const auto of_group = groups.find(key.group);
  if (of_group == groups.end()) return false;
  const auto of_topic = of_group->second.find(key.topic);
  if (of_topic == of_group->second.end()) return false;
  const bool erased = of_topic->second.erase(key.partition);
  if (of_topic->second.empty()) of_group->second.erase(of_topic);
  if (of_group->second.empty()) groups.erase(of_group);
  return erased;
}

}  // namespace

const OffsetStore::Topics* OffsetStore::of_group(std::string_view group) const {
  const auto at = committed_.find(group);
  return at == committed_.end() ? nullptr : &at->second;
}

const CommittedOffset* OffsetStore::find(std::string_view group, std::string_view topic,
                                         int32_t partition) const {
  return find_in(committed_, group, topic, partition);
}

bool OffsetStore::is_pending(std::string_view group, std::string_view topic, int32_t partition) const {
  for (const auto& [producer, groups] : pending_)
    if (find_in(groups, group, topic, partition)) return true;
  return false;
}

bool OffsetStore::has_pending(std::string_view group) const {
  for (const auto& [producer, groups] : pending_)
    if (groups.contains(group)) return true;
  return false;
}

void OffsetStore::put(const protocol::OffsetCommitKey& key, const protocol::OffsetCommitValue& value,
                      Offset record, ProducerId producer) {
  CommittedOffset offset;
  offset.offset = value.offset;
  offset.leader_epoch = value.leader_epoch;
  offset.copied = value.copied;
  offset.metadata = value.metadata;
  offset.committed_ms = value.commit_timestamp;
  offset.expires_ms = value.expire_timestamp;
  offset.topic_id = value.topic_id;
  offset.record = record;
  const bool added = partitions_of(producer, key.group, key.topic).put(key.partition, std::move(offset));
  if (added && producer == kNoProducerId) ++size_;
}

PartitionOffsets& OffsetStore::partitions_of(ProducerId producer, std::string_view group,
                                             std::string_view topic) {
  if (last_.partitions && last_.producer == producer && last_.group == group && last_.topic == topic)
    return *last_.partitions;
  auto& [group_id, topics] = find_or_add(producer == kNoProducerId ? committed_ : pending_[producer], group);
  auto& [topic_name, partitions] = find_or_add(topics, topic);
  last_ = {producer, group_id, topic_name, &partitions};
  return partitions;
}

void OffsetStore::remove(const protocol::OffsetCommitKey& key) {
  last_ = {};
  if (erase_in(committed_, key)) --size_;
  for (auto& [producer, groups] : pending_) erase_in(groups, key);
}

void OffsetStore::end_transaction(ProducerId producer, bool committed) {
  last_ = {};
  const auto pending = pending_.extract(producer);
  if (pending.empty() || !committed) return;
  for (const auto& [group, topics] : pending.mapped()) {
    for (const auto& [topic, partitions] : topics) {
      PartitionOffsets& target = partitions_of(kNoProducerId, group, topic);
      for (const auto& [partition, offset] : partitions.all()) {
        const CommittedOffset* now = target.find(partition);
        if (now && now->record >= offset.record) continue;
        if (target.put(partition, CommittedOffset(offset))) ++size_;
      }
    }
  }
}

}  // namespace moldau
