// Archiver: writes the dead letters of one window, and then archives their records. It retries until the letters are written or
// the group has no dead-letter topic. It exists only while there are letters to write. Owner: the partition's lane.
#pragma once
#include "io/lifetime.h"
#include "share/driver/share_host.h"

namespace moldau::delivery {

class Archiver {
 public:
  static constexpr Duration kStuckAfter = std::chrono::seconds(3);

  // The references outlive it. `wake` must lead to another advance(), in a later task.
  Archiver(ShareHost& host, const SharePartitionKey& key, Window& window, std::function<void()> wake)
      : host_(host), key_(key), window_(window), wake_(std::move(wake)) {}

  // False if nothing is left to do.
  bool advance(const Settings& settings);
  // Call it before the archiver is destroyed on a running node.
  void clear_failure();
  bool is_stuck() const { return stuck_; }

 private:
  using Due = std::vector<Window::Undeliverable>;
  static constexpr int64_t kMaxRecords = 500;  // of one attempt

  void on_sent(const Due& records, const Status& status);

  ShareHost& host_;
  const SharePartitionKey& key_;
  Window& window_;
  std::function<void()> wake_;
  bool in_flight_ = false;
  int64_t max_records_ = kMaxRecords;
  std::optional<Instant> failing_since_;
  bool stuck_ = false;
  RetryPause pause_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::delivery
