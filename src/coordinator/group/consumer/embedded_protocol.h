// The subscriptions and assignments that classic consumers embed in JoinGroup and SyncGroup. They name topics, and consumer groups
// use topic ids; a topic that does not exist is left out.
#pragma once
#include <optional>
#include <string>

#include "base/bytes.h"
#include "coordinator/group/consumer/cluster_view.h"

namespace moldau::consumer {

inline constexpr std::string_view kConsumerProtocolType = "consumer";

struct EmbeddedSubscription {
  TopicNames topics;
  std::optional<std::string> rack_id;
  Assignment owned;
};
struct EmbeddedAssignment {
  Assignment partitions;
  bool has_user_data = false;
};

// Nullopt if the bytes are malformed.
std::optional<EmbeddedSubscription> read_subscription(Bytes bytes, const ClusterImage& image);
std::optional<EmbeddedAssignment> read_assignment(Bytes bytes, const ClusterImage& image);

// In the version of the member's subscription.
std::string write_assignment(const Assignment& partitions, Bytes subscription, const ClusterImage& image);

}  // namespace moldau::consumer
