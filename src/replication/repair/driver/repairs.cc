#include "replication/repair/driver/repairs.h"

#include <utility>

namespace moldau {

Repairs::Repairs(io::Lane& home, Partitions& partitions, const RepairPeers::Parts& peers,
                 std::function<void()> on_change)
    : partitions_(partitions), on_change_(std::move(on_change)) {
  for (size_t i = 0; i < partitions.lanes(); ++i) {
    LaneRepairs& repairs = *lanes_.emplace_back(std::make_unique<LaneRepairs>(partitions.lane(i), peers));
    PartitionHost& host = *partitions.lane(i).host();
    host.on_damage = [this, &home, &host, &repairs](const TopicPartition& id) {
      repairs.on_damage(id);
      home.post([this, id, damaged = host.damaged.contains(id)] { set_damaged(id, damaged); });
    };
    host.on_bad_batch = [&repairs](const TopicPartition& id, BrokerId leader, Offset offset) {
      repairs.notify_leader(leader, {.id = id, .offset = offset, .kind = ports::RepairFetch::kCheck});
    };
    host.request_upload = [&repairs](const TopicPartition& id, BrokerId leader, Offset offset) {
      repairs.notify_leader(leader, {.id = id, .offset = offset, .kind = ports::RepairFetch::kUpload});
    };
  }
}

void Repairs::set_damaged(const TopicPartition& id, bool damaged) {
  if (!on_change_) return;  // a log that is closed at shutdown stays damaged
  if (damaged ? damaged_.insert(id).second : damaged_.erase(id) > 0) on_change_();
}

void Repairs::add_to(protocol::BrokerHeartbeatRequest& heartbeat) const {
  for (const TopicPartition& id : damaged_) heartbeat.damaged.push_back({id.topic_id, id.partition.value});
}

void Repairs::stop() {
  on_change_ = nullptr;
  for (size_t i = 0; i < lanes_.size(); ++i)
    partitions_.lane(i).lane().run([&repairs = *lanes_[i]] { repairs.stop(); });
}

}  // namespace moldau
