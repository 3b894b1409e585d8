// LogEndReporter: the log ends of this broker's replicas whose partitions await an election. Every heartbeat carries
// them until there is a leader. Owner: the control lane.
#pragma once
#include <map>
#include <set>
#include <vector>

#include "base/ids.h"
#include "log/state/leader_epochs.h"
#include "protocol/messages/broker_heartbeat.h"

namespace moldau {

class LogEndReporter {
 public:
  using Report = protocol::BrokerHeartbeatRequest::LogEnd;
  static constexpr size_t kMaxPerHeartbeat = 10'000;
  static constexpr size_t kMaxEpochs = 8;

  // On the partition's lane. The replica has stopped fetching and leading in this leader epoch, so its log end is final.
  static Report describe(LeaderEpoch epoch, Offset log_end, Offset high_watermark,
                         const LeaderEpochs& epochs);

  void set(const TopicPartition& id, Report report);
  void forget(const TopicPartition& id);
  const std::map<TopicPartition, Report>& all() const { return reports_; }

  // Some report has never been sent: the next heartbeat should go at once.
  bool has_unsent() const { return !unsent_.empty(); }
  // For one heartbeat: the unsent ones, then the others in rotation.
  std::vector<Report> take();

 private:
  std::map<TopicPartition, Report> reports_;
  std::set<TopicPartition> unsent_;
  TopicPartition last_repeated_{};
};

}  // namespace moldau
