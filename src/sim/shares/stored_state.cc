#include "sim/shares/stored_state.h"

#include <fmt/format.h>

#include "protocol/messages/read_share_group_state.h"

namespace moldau::sim {

Destination share_coordinator_of(const SharePartitionKey& key) {
  return {Destination::Kind::kShareState,
          fmt::format("{}:{}:{}", key.group, key.partition.topic_id.text(), key.partition.partition.value)};
}

void read_stored_state(RoutingClient& client, const SharePartitionKey& key, LeaderEpoch leader_epoch,
                       const std::function<void(ErrorCode, const ShareState&)>& done) {
  protocol::ReadShareGroupStateRequest request{key.group};
  request.topics.push_back({key.partition.topic_id, {{key.partition.partition.value, leader_epoch.value}}});
  client.send(
      share_coordinator_of(key), request, 0,
      [leader_epoch, done](const protocol::ReadShareGroupStateResponse* response) {
        if (const ErrorCode error = share_state_error_in(response); error != ErrorCode::kNone)
          return done(error, {});
        const auto& result = response->results[0].partitions[0];
        ShareState state{result.state_epoch, leader_epoch, Offset(result.start_offset)};
        for (const auto& batch : result.state_batches)
          state.batches.push_back({Offset(batch.first_offset), Offset(batch.last_offset),
                                   static_cast<DeliveryState>(batch.delivery_state), batch.delivery_count});
        done(ErrorCode::kNone, state);
      });
}

}  // namespace moldau::sim
