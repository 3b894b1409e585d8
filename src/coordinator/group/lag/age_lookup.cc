#include "coordinator/group/lag/age_lookup.h"

#include <algorithm>
#include <utility>

#include "metadata/peers.h"
#include "protocol/messages/list_offsets.h"

namespace moldau {
namespace {

// A leader that is late with some ages must still have the time to send the others.
Duration leaders_share(Duration timeout) {
  return timeout * 3 / 4;
}

void add_lagging(const GroupSample::Topic& topic, const HighWatermarks& ends, const ClusterImage& image,
                 int64_t max_lag, PositionsByLeader& positions) {
  for (const GroupSample::Committed& committed : topic.offsets) {
    const TopicPartition id{topic.id, committed.partition};
    const auto end = ends.find(id);
    const PartitionRegistration* partition = image.partition(id);
    if (partition && end != ends.end() && committed.offset < end->second &&
        end->second.value - committed.offset.value <= max_lag)
      positions[partition->leader].push_back({id, committed.offset});
  }
}

}  // namespace

PositionsByLeader lagging_positions(const std::vector<GroupSample>& groups, const HighWatermarks& ends,
                                    const ClusterImage& image, int64_t max_lag) {
  PositionsByLeader positions;
  for (const GroupSample& group : groups)
    if (!group.share)
      for (const GroupSample::Topic& topic : group.topics)
        add_lagging(topic, ends, image, max_lag, positions);
  std::erase_if(positions, [&](const auto& entry) { return !runs_moldau(image, entry.first); });
  for (auto& [leader, led] : positions) {
    std::ranges::sort(led);
    led.erase(std::ranges::unique(led).begin(), led.end());
  }
  return positions;
}

AgeLookup::AgeLookup(Parts parts, PositionsByLeader positions, Duration timeout, Done done)
    : lane_(parts.brokers.lane),
      image_(std::move(parts.image)),
      open_(std::move(positions)),
      done_(std::move(done)),
      timer_(lane_.after(open_.empty() ? Duration() : timeout, [this] { finish(); })) {
  const BrokerId self = parts.brokers.self;
  const net::BrokerLink::Parts link{lane_, parts.brokers.peers, [this] { return image_.get(); },
                                    parts.brokers.listener, "group-lag-" + std::to_string(self.value)};
  for (const auto& [leader, led] : open_) {
    if (leader == self)
      parts.own.find(lane_, led, leaders_share(timeout),
                     lifetime_.guard([this, self](const std::vector<int64_t>& ages) { add(self, ages); }));
    else
      ask_peer(peers_.emplace_back(link, leader), leader, timeout);
  }
}

void AgeLookup::ask_peer(net::BrokerLink& peer, BrokerId leader, Duration timeout) {
  ports::Kept<protocol::ListOffsetsRequest> request;
  request.message.replica_id = -1;
  request.message.timeout_ms = static_cast<int32_t>(to_ms(leaders_share(timeout)));
  auto& topics = request.message.topics;
  TopicPartition last{};
  for (const auto& [id, offset] : open_.at(leader)) {
    if (id.topic_id != last.topic_id)
      topics.emplace_back().name = request.arena.keep(image_->topic(id.topic_id)->name);
    if (id != last) topics.back().partitions.push_back({id.partition.value, -1, ports::kLatest});
    topics.back().partitions.back().unread_from.push_back(offset.value);
    last = id;
  }
  // The response is in the order of the request, and has no ages only if the leader's release does not know them.
  const auto on_reply = [this, leader](const Result<ports::Replied<protocol::ListOffsetsResponse>>& reply) {
    std::vector<int64_t> ages;
    if (reply)
      for (const auto& topic : reply->message.topics)
        for (const auto& partition : topic.partitions)
          ages.insert(ages.end(), partition.unread_ages_ms.begin(), partition.unread_ages_ms.end());
    add(leader, ages);
  };
  ports::ask<protocol::ListOffsetsRequest>(peer, std::move(request), timeout, lifetime_.guard(on_reply));
}

void AgeLookup::add(BrokerId leader, std::span<const int64_t> ages) {
  const std::vector<ports::ConsumerPosition> positions = std::move(open_.extract(leader).mapped());
  if (ages.size() == positions.size())
    for (size_t i = 0; i < ages.size(); ++i)
      if (ages[i] != ports::kUnknownAge) found_.emplace(positions[i], ages[i]);
  if (open_.empty()) timer_ = lane_.after({}, [this] { finish(); });
}

void AgeLookup::finish() {
  lifetime_.end();
  std::exchange(done_, nullptr)(std::move(found_));
}

}  // namespace moldau
