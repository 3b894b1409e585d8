// The requests of transactional producers, of partition leaders and of administrators to the transaction coordinator, and the
// coordinator's WriteTxnMarkers. InitProducerId is in api/data, TxnOffsetCommit in api/groups.
#pragma once
#include "api/call.h"

namespace moldau::api {

struct Services;
// Versions 0 to 3 come from clients, later ones from brokers (KIP-890).
void handle_add_partitions_to_txn(Services& services, Call call);
void handle_add_offsets_to_txn(Services& services, Call call);
void handle_end_txn(Services& services, Call call);
void handle_write_txn_markers(Services& services, Call call);
void handle_describe_transactions(Services& services, Call call);
void handle_list_transactions(Services& services, Call call);

// Clients from before KIP-588 know only INVALID_PRODUCER_EPOCH.
constexpr ErrorCode fenced_as_known(ErrorCode error, bool knows_producer_fenced) {
  return error == ErrorCode::kProducerFenced && !knows_producer_fenced ? ErrorCode::kInvalidProducerEpoch
                                                                       : error;
}

}  // namespace moldau::api
