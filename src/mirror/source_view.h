// SourceView: a Metadata response of a mirror's source, checked and copied.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace moldau::protocol {
struct MetadataResponse;
}

namespace moldau::mirror {

struct SourceLeader {
  BrokerId broker = kNoBroker;
  LeaderEpoch epoch = kNoLeaderEpoch;
};

struct SourceTopic {
  ErrorCode error = ErrorCode::kNone;
  Uuid id{};
  int16_t replication_factor = INT16_MAX;  // the lowest, because a reassignment adds replicas
  std::vector<SourceLeader> partitions{};
};

struct SourceView {
  struct Address {
    std::string host;
    uint16_t port = 0;
  };

  static Result<SourceView> of(const protocol::MetadataResponse& response);
  Status check_cluster(std::string_view expected) const;

  std::string cluster_id;
  std::map<BrokerId, Address> brokers;
  std::map<std::string, SourceTopic, std::less<>> topics;
};

// Brokers before Kafka 2.8 report no ids.
inline bool is_other_topic(const Uuid& a, const Uuid& b) {
  return !a.is_zero() && !b.is_zero() && a != b;
}

}  // namespace moldau::mirror
