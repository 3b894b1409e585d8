// ClusterState: what a survey has found out about a cluster. Its metadata is at least as new as the start of the survey.
#pragma once
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "admin/health/quorum_view.h"
#include "admin/health/storage_report.h"

namespace moldau::health {

enum class BrokerCondition : uint8_t {
  kUp,
  kFenced,
  kUnresponsive,  // not fenced yet, but it did not return a response of the active controller in time
  kStopping,      // in a controlled shutdown; only the admin port knows this
  kLagging,       // it responds, but does not follow the metadata log
};

struct SurveyedBroker {
  BrokerCondition condition = BrokerCondition::kUp;
  std::optional<std::string> rack;
};

struct SurveyedPartition {
  std::string topic;
  int32_t index = 0;
  int32_t leader = -1;
  std::vector<int32_t> replicas;  // negative: a placeholder
  std::vector<int32_t> isr;
  std::vector<int32_t> adding, removing;  // of a running reassignment
  int64_t min_insync_replicas = 1;
  int64_t quorum_required_acks = -1;  // -1: off
  std::vector<int32_t> offline = {};  // replicas; on a broker that is up, the cause is the log directory
  bool has_eligible = false;  // the ELR is not empty; a client asks only where min_isr() may depend on it

  // The ISR size below which acks=all fails.
  int64_t min_isr() const {
    const auto is_absent = [&](int32_t id) { return std::ranges::count(isr, id) == 0; };
    const bool lacks_only_new_replicas =
        !has_eligible && offline.empty() &&
        std::ranges::count_if(replicas, is_absent) == std::ranges::count_if(adding, is_absent);
    return std::min<int64_t>(std::max(min_insync_replicas, quorum_required_acks),
                             std::ssize(lacks_only_new_replicas ? isr : replicas));
  }
  bool has_replica_on(int32_t broker) const { return std::ranges::find(replicas, broker) != replicas.end(); }
};

// By node: why a new TLS connection to it fails, although its open connections may go on.
using TlsFailures = std::map<int32_t, std::string>;

struct ClusterState {
  QuorumView quorum;                          // confirmed
  std::map<int32_t, SurveyedBroker> brokers;  // all that are registered
  std::vector<SurveyedPartition> partitions;  // by topic and index
  TlsFailures tls_failures = {};
  StorageReports storage = {};  // of the nodes that have returned one

  int64_t placeholders() const {
    int64_t count = 0;
    for (const SurveyedPartition& p : partitions)
      count += std::ranges::count_if(p.replicas, [](int32_t id) { return id < 0; });
    return count;
  }
  bool is_up(int32_t broker) const {
    const auto at = brokers.find(broker);
    const auto report = storage.find(broker);
    return at != brokers.end() && at->second.condition == BrokerCondition::kUp &&
           (report == storage.end() || report->second.stall.empty());
  }
};

}  // namespace moldau::health
