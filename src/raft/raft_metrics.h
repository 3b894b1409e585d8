// RaftSample: this node's view of the metadata quorum at one moment (Kafka's raft-metrics and raft-channel-metrics).
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/ids.h"
#include "base/metrics/prometheus_text.h"

namespace moldau::metrics {

// The requests that this node has sent to quorum members, and their responses.
struct RaftChannelCounts {
  uint64_t requests = 0;
  uint64_t responses = 0;
  uint64_t outgoing_bytes = 0;
  uint64_t incoming_bytes = 0;
};

struct RaftSample {
  struct Latency {
    double average_ms = 0;
    double max_ms = 0;
  };

  std::string_view state;  // a string literal
  BrokerId leader = kNoBroker;
  BrokerId vote = kNoBroker;
  LeaderEpoch epoch{0};
  Offset high_watermark{-1};
  OffsetAndEpoch log_end;
  int64_t voters = 0;
  int64_t unknown_voter_connections = 0;
  // These four cover the last 30 to 60 seconds. A latency is empty if there was no such event.
  double appended_records_per_s = 0;
  double fetched_records_per_s = 0;
  std::optional<Latency> commit_latency;
  std::optional<Latency> election_latency;
  RaftChannelCounts channel;
};

void write_raft(PrometheusText& out, const RaftSample& raft);

}  // namespace moldau::metrics
