// Recognises another node of the cluster by the client id in a request header. Moldau and Apache Kafka use the same ids. The id
// is not authenticated, just as a Fetch request's replica id is not.
#pragma once
#include "base/bytes.h"
#include "protocol/api_info.h"

namespace moldau::net {

std::string_view header_client_id(Bytes frame);  // empty if the header has none

// On a broker's listener: broker-N-fetcher-M, broker-N-txn-marker-sender, AddPartitionsManager-client-N,
// Persister-client-N or ShareGroupDLQManager-client-N.
// On a controller's listener: raft-client-N, or N.
bool is_from_node(Bytes frame, protocol::ListenerKind kind);

// Those ids on any listener, and the ids of a node's probes, repairs and other tasks.
bool is_client_id_of_node(std::string_view id);

}  // namespace moldau::net
