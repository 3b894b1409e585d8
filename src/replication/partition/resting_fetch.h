// RestingFetch: the watches of a fetch that waited in vain, kept for the next one (ports::FetchRest).
// Owner: the lane that fetched. One wait at a time; once anything has happened, every wait ends with null.
#pragma once
#include <memory>
#include <vector>

#include "replication/partition/fetch_watch.h"

namespace moldau {

class RestingFetch final : public ports::FetchRest,
                           public FetchWaiter,
                           public std::enable_shared_from_this<RestingFetch> {
 public:
  using Watches = std::vector<std::shared_ptr<FetchWatch>>;
  static std::shared_ptr<RestingFetch> make(io::Lane& lane, Watches watches);

  using Done = std::move_only_function<void(std::shared_ptr<ports::FetchRest>)>;
  void wait(Duration max_wait, Done done) override;
  void grew(int64_t) override;
  void looked(bool same) override;

 private:
  RestingFetch(io::Lane& lane, Watches watches) : lane_(lane), watches_(std::move(watches)) {}
  void look();
  void end(std::shared_ptr<ports::FetchRest> still);

  io::Lane& lane_;
  Watches watches_;
  size_t looks_ = 0;  // lanes that haven't told whether anything has happened
  Instant deadline_;
  io::Timer timer_;
  Done
      done_;  // while it waits. The session that it belongs to doesn't hold it then: the looks and the timer do
};

}  // namespace moldau
