// LostRecords: replicas whose logs, at the start, were missing or ended before what the checkpoints know as committed.
//
// The checkpoints go on saying so, and the replica takes no appends, until the controller knows. The broker asks to be unfenced
// only after its report, so an image in which it is unfenced proves that. Owner: the control lane.
#pragma once
#include <set>

#include "replication/logs/checkpoints.h"
#include "replication/logs/hosted_logs.h"

namespace moldau {

class LostRecords {
 public:
  struct Loss {
    size_t root = 0;
    std::string topic;
    Offset committed;  // the log once reached this far
  };

  LostRecords(const DataDirectories& directories, const Checkpoints& checkpoints, io::Logger& logger)
      : directories_(directories), checkpoints_(checkpoints), logger_(logger) {}

  // `log_end`: nullopt if there is no log.
  void check(const TopicPartition& id, const HostedLog& log, std::optional<Offset> log_end);
  // The log may have had records that no checkpoint knows.
  void suspect(const TopicPartition& id, const HostedLog& log) {
    all_.insert(id);
    unreported_.try_emplace(id, Loss{log.place.root, log.topic, Offset(1)});
  }
  template <class Predicate>
  void forget_if(const Predicate& is_gone) {
    std::erase_if(unreported_, [&](const auto& loss) { return is_gone(loss.first); });
  }
  // True if replicas may take appends again after the next checkpoint.
  bool on_reported() { return !std::exchange(unreported_, {}).empty(); }

  const std::set<TopicPartition>& all() const { return all_; }
  const std::map<TopicPartition, Loss>& unreported() const { return unreported_; }

 private:
  const DataDirectories& directories_;
  const Checkpoints& checkpoints_;
  io::Logger& logger_;
  std::set<TopicPartition> all_;
  std::map<TopicPartition, Loss> unreported_;
};

}  // namespace moldau
