// LostRecords: replicas whose logs, at the start, were missing or ended before what the checkpoints know as committed.
//
// The checkpoints go on saying so, and the replica takes no appends, until the controller knows. The broker asks to be unfenced
// only after its report, so an image in which it is unfenced proves that. Owner: the control lane.
#pragma once
#include <map>
#include <string>
#include <utility>

#include "base/ids.h"

namespace moldau {

class LostRecords {
 public:
  struct Loss {
    size_t root = 0;
    std::string topic;
    Offset committed;  // the log once reached this far
  };

  void add(const TopicPartition& id, Loss loss) { unreported_[id] = std::move(loss); }
  // Its new log will be in this directory.
  void set_root(const TopicPartition& id, size_t root) {
    if (const auto at = unreported_.find(id); at != unreported_.end()) at->second.root = root;
  }
  template <class Predicate>
  void forget_if(const Predicate& is_gone) {
    std::erase_if(unreported_, [&](const auto& loss) { return is_gone(loss.first); });
  }
  // True if replicas may take appends again after the next checkpoint.
  bool on_reported() { return !std::exchange(unreported_, {}).empty(); }

  const std::map<TopicPartition, Loss>& unreported() const { return unreported_; }

 private:
  std::map<TopicPartition, Loss> unreported_;
};

}  // namespace moldau
