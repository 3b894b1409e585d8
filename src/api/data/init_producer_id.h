// InitProducerId (KIP-98, KIP-360, KIP-939): an id and an epoch for an idempotent or transactional producer.
#pragma once
#include "api/call.h"

namespace moldau::api {

struct Services;
// An idempotent producer without a transactional id gets a new id each time, whatever id and epoch it names:
// Kafka bumps epochs of transactional producers only. A request with a transactional id goes to its coordinator.
void handle_init_producer_id(Services& services, Call call);

}  // namespace moldau::api
