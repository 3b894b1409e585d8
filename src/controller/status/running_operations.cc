#include "controller/status/running_operations.h"

#include <algorithm>

namespace moldau {

void RunningOperations::begin_reassignment(const TopicPartition& which, Instant now) {
  if (since_.empty()) totals_ = {0, now};
  since_.emplace(which, now);
}

void RunningOperations::end_reassignment(const TopicPartition& which) {
  if (since_.erase(which) > 0) ++totals_.completed;
}

void RunningOperations::remove(BrokerId broker, Offset at, int64_t replicas) {
  if (broker.value < 0) return;  // a placeholder
  std::deque<Removal>& queue = removals_[broker];
  if (queue.empty() || (queue.back().at != at && queue.size() < kMostRemovalsPerBroker))
    queue.push_back({at, 0});
  queue.back().at = at;
  queue.back().replicas += replicas;
}

void RunningOperations::note(const TopicPartition& which, const PartitionRegistration* before,
                             const PartitionRegistration& after, Offset at, Instant now) {
  if (after.is_reassigning())
    begin_reassignment(which, now);
  else if (before && before->is_reassigning())
    end_reassignment(which);
  if (!before || before->replicas == after.replicas) return;
  for (int32_t id : before->replicas.raw())
    if (!after.replicas.contains(BrokerId(id))) remove(BrokerId(id), at, 1);
}

void RunningOperations::note_deleted(const TopicImage& topic, Offset at, Instant now) {
  std::map<BrokerId, int64_t> replicas;
  topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& p) {
    if (p.is_reassigning()) end_reassignment({topic.id, index});
    for (int32_t id : p.replicas.raw())
      if (id >= 0) ++replicas[BrokerId(id)];
  });
  Deletion deletion{topic.name, at, now, {}};
  for (const auto& [broker, count] : replicas) {
    remove(broker, at, count);
    deletion.brokers.push_back(broker);
  }
  deletions_.push_back(std::move(deletion));
  if (deletions_.size() > kMostDeletions) deletions_.pop_front();
}

void RunningOperations::rebuild(const ClusterImage& image, Instant now) {
  *this = RunningOperations();
  image.topics().for_each([&](const Uuid& id, const TopicImage& topic) {
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& p) {
      if (p.is_reassigning()) begin_reassignment({id, index}, now);
    });
  });
}

void RunningOperations::note_pass(const Cause& cause, size_t records, bool more, Instant now) {
  if (!more) {
    if (!passes_.empty()) passes_.erase(cause);
    return;
  }
  Pass& pass = passes_.try_emplace(cause, Pass{.since = now}).first->second;
  ++pass.passes;
  pass.records += static_cast<int64_t>(records);
}

void RunningOperations::drop_done(const ClusterImage& image, const BrokerSessions& sessions) {
  const auto done = [&](BrokerId id, Offset at) { return has_applied(image, sessions, id, at); };
  for (auto& [broker, queue] : removals_)
    while (!queue.empty() && done(broker, queue.front().at)) queue.pop_front();
  std::erase_if(removals_, [](const auto& entry) { return entry.second.empty(); });
  for (Deletion& deletion : deletions_)
    std::erase_if(deletion.brokers, [&](BrokerId id) { return done(id, deletion.at); });
  std::erase_if(deletions_, [](const Deletion& deletion) { return deletion.brokers.empty(); });
}

}  // namespace moldau
