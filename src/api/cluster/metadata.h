// Metadata: brokers, and topics with their partitions: where clients learn whom to talk to.
#pragma once
#include "api/call.h"
#include "base/ids.h"

namespace moldau::api {

struct Services;

// Topics that are missing are created if the request and auto.create.topics.enable allow it: behind the answer,
// which says UNKNOWN_TOPIC_OR_PARTITION, as in Kafka. A client that has just deleted a topic relies on that.
void handle_metadata(Services& services, Call call);

// On `lane`: a replica fetcher's connection to `leader` has broken. See LostLeaders.
void note_lost_leader(Services& services, const io::Lane& lane, BrokerId leader);

}  // namespace moldau::api
