// LaneCopies: the partitions of one mirror that this broker leads on one lane. It gives each to the fetcher for its leader in the source.
// Owner: the lane.
#pragma once
#include "mirror_driver/source/source_client.h"
#include "mirror_driver/source_fetcher.h"

namespace moldau::mirror {

class LaneCopies {
 public:
  LaneCopies(PartitionLane& lane, const SourceFiles& files, const std::string& name)
      : lane_(lane), source_(lane.lane(), files, name) {}

  void set_rules(FetchRules rules) { rules_ = std::move(rules); }
  struct Led {
    std::string topic;
    std::shared_ptr<const TopicMark> mark;
    std::map<PartitionId, LeaderEpoch> partitions;
  };
  void set_topic(const Uuid& id, const Led& led);
  void tick(ProgressMap& progress);
  PartitionCopy* restored(const TopicPartition& id) {
    const auto copy = copies_.find(id);
    return rules_.is_restore && copy != copies_.end() ? &copy->second : nullptr;
  }
  bool empty() const { return copies_.empty(); }

 private:
  void stop_fetching(const TopicPartition& id);
  std::vector<PartitionCopy*> without_fetcher();
  void look_up_leaders();
  void on_view(const Result<SourceView>& view);

  PartitionLane& lane_;
  FetchRules rules_;
  SourceClient source_;
  std::map<TopicPartition, PartitionCopy> copies_;
  std::map<BrokerId, SourceFetcher> fetchers_;
  int lookups_ = 0;      // since all partitions had a fetcher
  Instant next_review_;  // of the leaders of all partitions
  Instant next_lookup_;  // the maximum while one runs
};

}  // namespace moldau::mirror
