// Names of topics: which are legal, which are the cluster's own.
#pragma once
#include <string_view>

#include "base/cluster_metadata.h"
#include "base/result.h"

namespace moldau {

inline constexpr size_t kLongestTopicName = 249;  // so that a partition's directory has a legal file name
inline constexpr std::string_view kConsumerOffsetsTopic = "__consumer_offsets";
inline constexpr std::string_view kTransactionStateTopic = "__transaction_state";
inline constexpr std::string_view kShareGroupStateTopic = "__share_group_state";
// Not an internal topic: as in Kafka, brokers write it as ordinary producers.
inline constexpr std::string_view kRemoteLogMetadataTopic = "__remote_log_metadata";
// Not an internal topic either: an external schema registry may write it, until the built-in one takes it over.
inline constexpr std::string_view kSchemasTopic = "_schemas";

// The topic configuration that marks an unfinished restore (metadata/backup/topic_restore.h).
inline constexpr std::string_view kRestoringKey = "moldau.restoring";
// The topic configurations that begin so hold the state of a mirrored topic (mirror/topic_mark.h). Clients cannot change them.
inline constexpr std::string_view kMirrorKey = "moldau.mirror";

bool is_legal_topic_name(std::string_view name);
// INVALID_TOPIC_EXCEPTION with Kafka's sentence.
Status validate_topic_name(std::string_view name);

// Written by coordinators only; clients see the flag in Metadata.
constexpr bool is_internal_topic(std::string_view name) {
  return name == kConsumerOffsetsTopic || name == kTransactionStateTopic || name == kShareGroupStateTopic;
}

}  // namespace moldau
