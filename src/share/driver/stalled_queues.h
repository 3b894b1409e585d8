// StalledQueues: the share partitions whose state keeps failing to load or to be stored. Pure.
#pragma once
#include <map>

#include "share/window.h"

namespace moldau::delivery {

class StalledQueues {
 public:
  // An empty message is a success. True if the share partition counts as stalled from now on.
  bool note(const SharePartitionKey& key, std::string message, Instant now) {
    if (const auto at = failing_.find(key);
        at != failing_.end() && (message.empty() || at->second.is_over(now)))
      failing_.erase(at);
    if (message.empty()) return false;
    if (failing_.size() == kMaxKept)
      std::erase_if(failing_, [now](const auto& entry) { return entry.second.is_over(now); });
    if (failing_.size() == kMaxKept && !failing_.contains(key)) return false;
    Failures& failures = failing_.try_emplace(key, Failures{now, now}).first->second;
    const bool was_lasting = failures.is_lasting();
    failures = {failures.first, now, std::move(message)};
    return !was_lasting && failures.is_lasting();
  }

  // The first few.
  std::vector<std::string> messages(Instant now) const {
    std::vector<std::string> found;
    for (const auto& [key, failures] : failing_)
      if (found.size() < kMaxListed && failures.is_lasting() && !failures.is_over(now))
        found.push_back(failures.message);
    return found;
  }

 private:
  static constexpr size_t kMaxKept = 100, kMaxListed = 5;

  struct Failures {
    Instant first, latest;
    std::string message = {};

    bool is_lasting() const { return latest - first >= std::chrono::seconds(5); }
    // A request fails sooner than this.
    bool is_over(Instant now) const { return now - latest > std::chrono::seconds(30); }
  };

  std::map<SharePartitionKey, Failures> failing_;
};

}  // namespace moldau::delivery
