// For tests: the log ends of the replicas of partitions with slack, and how much of each is committed. A record is
// committed with as few copies as the slack allows, so that a wrong election loses it.
#pragma once
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "controller/state/random_stream.h"
#include "metadata/cluster_image.h"

namespace moldau::test {

class FakeLogs {
 public:
  explicit FakeLogs(uint64_t seed) : random_({seed, 5, 6, 7}) {}

  int64_t end(const TopicPartition& which, BrokerId id) { return logs_[which].ends[id]; }

  // The leader appends a record. It is committed if all members are in the ISR and fetch.
  void produce(const TopicPartition& which, const PartitionRegistration& p, const ReplicaList& fetching) {
    Logs& logs = logs_[which];
    ++logs.ends[p.leader];
    const bool all_fetch =
        std::ranges::all_of(p.isr.raw(), [&](int32_t id) { return fetching.contains(BrokerId(id)); });
    if (!all_fetch || !p.elr.empty() || !p.last_known_elr.empty()) return;
    catch_up(which, p, p.isr, p.slack);
    logs.committed = logs.ends[p.leader];
  }

  // These replicas truncate to the leader's log, and all but `slack` of them copy it whole.
  void catch_up(const TopicPartition& which, const PartitionRegistration& p, const ReplicaList& replicas,
                int8_t slack) {
    Logs& logs = logs_[which];
    if (p.slack == 0) logs.committed = ++logs.ends[p.leader];  // nothing is followed without slack
    const int64_t leader_end = logs.ends[p.leader];
    std::vector<int32_t> followers = replicas.without(p.leader).to_vector();
    random_.shuffle(followers);
    for (size_t i = 0; i < followers.size(); ++i) {
      int64_t& end = logs.ends[BrokerId(followers[i])];
      end = i < static_cast<size_t>(slack) ? std::min(end, leader_end) : leader_end;
    }
  }

  void lose_page_cache(BrokerId id) {
    for (auto& [which, logs] : logs_)
      logs.ends[id] = static_cast<int64_t>(random_.below(static_cast<uint64_t>(logs.ends[id]) + 1));
  }

  // Q2, and that the leader has every committed record.
  void check(const ClusterImage& image, std::vector<std::string>& faults) {
    for (auto& [which, logs] : logs_) {
      const PartitionRegistration* p = image.partition(which);
      if (!p || p->slack == 0) continue;
      const auto lacks = [&logs = logs](int32_t id) { return logs.ends[BrokerId(id)] < logs.committed; };
      const std::string name =
          image.topic(which.topic_id)->name + "-" + std::to_string(which.partition.value);
      if (std::ranges::count_if(p->isr.raw(), lacks) + std::ranges::count_if(p->elr.raw(), lacks) > p->slack)
        faults.push_back(name + ": more clean members than its slack lack a committed record");
      if (p->has_leader() && lacks(p->leader.value))
        faults.push_back(name + ": its leader lacks a committed record");
    }
  }

 private:
  struct Logs {
    std::map<BrokerId, int64_t> ends;
    int64_t committed = 0;
  };

  RandomStream random_;
  std::map<TopicPartition, Logs> logs_;
};

}  // namespace moldau::test
