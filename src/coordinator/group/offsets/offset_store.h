// OffsetStore: the offsets that groups have committed. Changed by replay only.
//
// Offsets that were committed within a transaction wait, by producer, for the transaction's end: a commit makes them count,
// an abort forgets them.
#pragma once
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "coordinator/group/offsets/partition_offsets.h"
#include "protocol/coordinator/offset_commit.h"

namespace moldau {

class OffsetStore {
 public:
  using Topics = std::map<std::string, PartitionOffsets, std::less<>>;
  using Groups = std::map<std::string, Topics, std::less<>>;

  OffsetStore() = default;
  OffsetStore(OffsetStore&&) = default;  // no copy: `last_` points into the maps

  const Groups& groups() const { return committed_; }
  const Topics* of_group(std::string_view group) const;  // null: none
  const CommittedOffset* find(std::string_view group, std::string_view topic, int32_t partition) const;
  // Whether a transaction that is open has an offset for it.
  bool is_pending(std::string_view group, std::string_view topic, int32_t partition) const;
  bool has_pending(std::string_view group) const;
  // Calls visit(topic, partition) for what only open transactions have of the group, each once.
  template <class Visit>
  void each_pending(std::string_view group, Visit&& visit) const {
    std::set<std::pair<std::string_view, int32_t>> seen;
    for (const auto& [producer, groups] : pending_) {
      const auto of_group = groups.find(group);
      if (of_group == groups.end()) continue;
      for (const auto& [topic, partitions] : of_group->second) {
        for (const auto& [partition, offset] : partitions.all())
          if (seen.emplace(topic, partition).second) visit(std::string_view(topic), partition);
      }
    }
  }
  // Calls visit(group, topic, partition, offset) for each offset of each open transaction.
  template <class Visit>
  void each_pending_offset(Visit&& visit) const {
    for (const auto& [producer, groups] : pending_)
      for (const auto& [group, topics] : groups)
        for (const auto& [topic, partitions] : topics)
          for (const auto& [partition, offset] : partitions.all()) visit(group, topic, partition, offset);
  }
  size_t size() const { return size_; }  // committed offsets

  // ---- replay; `producer` is kNoProducerId outside of transactions
  void put(const protocol::OffsetCommitKey& key, const protocol::OffsetCommitValue& value, Offset record,
           ProducerId producer);
  void remove(const protocol::OffsetCommitKey& key);
  void end_transaction(ProducerId producer, bool committed);

 private:
  struct LastTopic {
    ProducerId producer = kNoProducerId;
    std::string_view group;  // the keys in the maps
    std::string_view topic;
    PartitionOffsets* partitions = nullptr;  // null: none
  };

  // Creates them if needed.
  PartitionOffsets& partitions_of(ProducerId producer, std::string_view group, std::string_view topic);

  Groups committed_;
  std::map<ProducerId, Groups> pending_;
  size_t size_ = 0;
  LastTopic
      last_;  // consecutive records mostly have the same group and topic; reset before anything is erased
};

}  // namespace moldau
