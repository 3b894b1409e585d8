// Reads the state of a share partition from its share coordinator, as a partition leader does.
#pragma once
#include "base/share/share_state.h"
#include "sim/clients/routing_client.h"

namespace moldau::sim {

Destination share_coordinator_of(const SharePartitionKey& key);

// One attempt; the key must stay valid until it ends. The state is valid if there is no error.
void read_stored_state(RoutingClient& client, const SharePartitionKey& key, LeaderEpoch leader_epoch,
                       const std::function<void(ErrorCode, const ShareState&)>& done);

// Of a request for one key.
template <class Response>
ErrorCode share_state_error_in(const Response* response) {
  return error_in(response ? &response->results.at(0).partitions.at(0) : nullptr);
}

}  // namespace moldau::sim
