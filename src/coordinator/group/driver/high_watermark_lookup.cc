#include "coordinator/group/driver/high_watermark_lookup.h"

#include <utility>

#include "base/assert.h"
#include "protocol/messages/list_offsets.h"

namespace moldau {

HighWatermarkLookup::HighWatermarkLookup(const Parts& parts, std::shared_ptr<const ClusterImage> image,
                                         const QueriesByLeader& queries, Duration timeout, Done done)
    : lane_(parts.lane), image_(std::move(image)), done_(std::move(done)) {
  ASSERT(lane_.inside(), "the lookup runs on its lane");
  finish_after(timeout);
  const net::BrokerLink::Parts link{lane_, parts.peers, [this] { return image_.get(); }, parts.listener,
                                    "group-lag-" + std::to_string(parts.self.value)};
  for (const auto& [leader, of_leader] : queries) {
    if (leader == parts.self)
      query_self(parts, of_leader);
    else
      query_peer(peers_.emplace_back(link, leader), of_leader, timeout);
  }
  finish_one();
}

void HighWatermarkLookup::query_self(const Parts& parts, const std::vector<ports::OffsetQuery>& queries) {
  ++pending_;
  parts.partitions.list_offsets(
      lane_, queries, lifetime_.guard([this, queries](const std::vector<ports::OffsetAnswer>& results) {
        for (size_t i = 0; i < results.size(); ++i)
          if (results[i].error == ErrorCode::kNone) found_.emplace(queries[i].partition, results[i].offset);
        finish_one();
      }));
}

void HighWatermarkLookup::query_peer(net::BrokerLink& peer, const std::vector<ports::OffsetQuery>& queries,
                                     Duration timeout) {
  ports::Kept<protocol::ListOffsetsRequest> request;
  request.message.replica_id = -1;  // a consumer gets the high watermark, a replica the log end offset
  request.message.timeout_ms = static_cast<int32_t>(to_ms(timeout));
  const TopicImage* topic = nullptr;
  for (const ports::OffsetQuery& query : queries) {
    if (!topic || topic->id != query.partition.topic_id) {
      topic = image_->topic(query.partition.topic_id);
      request.message.topics.emplace_back().name = request.arena.keep(topic->name);
    }
    auto& partition = request.message.topics.back().partitions.emplace_back();
    partition.partition_index = query.partition.partition.value;
    partition.current_leader_epoch = query.current_leader_epoch.value;
    partition.timestamp = query.timestamp;  // kEarliest looks up the log start offset instead
  }
  ++pending_;
  ports::ask<protocol::ListOffsetsRequest>(
      peer, std::move(request), timeout,
      lifetime_.guard([this](const Result<ports::Replied<protocol::ListOffsetsResponse>>& reply) {
        if (!reply) return finish_one();
        for (const auto& result : reply->message.topics) {
          const TopicImage* known = image_->topic(result.name);
          for (const auto& partition : result.partitions)
            if (known && partition.error_code == 0 && partition.offset >= 0)
              found_.emplace(TopicPartition{known->id, PartitionId(partition.partition_index)},
                             Offset(partition.offset));
        }
        finish_one();
      }));
}

void HighWatermarkLookup::finish_one() {
  if (--pending_ == 0) finish_after({});
}

void HighWatermarkLookup::finish_after(Duration delay) {
  timer_ = lane_.after(delay, [this] {
    lifetime_.end();
    peers_.clear();
    std::exchange(done_, nullptr)(std::move(found_));
  });
}

}  // namespace moldau
