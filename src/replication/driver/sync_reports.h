// SyncReports: takes the ends of followers' syncs from one lane of partitions to their fetcher, with one task for each turn.
// Owner: the partitions' lane.
#pragma once
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "replication/partition/partition.h"

namespace moldau {

class SyncReports final : public PartitionFollower::SyncListener,
                          public std::enable_shared_from_this<SyncReports> {
 public:
  using Receive = std::function<void(const std::vector<Synced>&)>;
  SyncReports(io::Lane& from, io::Lane& to, Receive receive)
      : from_(from), to_(to), receive_(std::move(receive)) {}

  // The report arrives before the result of any later truncation, because that needs a turn in the pool.
  void on_synced(const Synced& synced) override {
    if (staged_.empty()) from_.post([self = shared_from_this()] { self->send(); });
    staged_.push_back(synced);
  }

 private:
  void send() {
    to_.run([self = shared_from_this(), reports = std::exchange(staged_, {})] { self->receive_(reports); });
  }

  io::Lane& from_;
  io::Lane& to_;
  Receive receive_;
  std::vector<Synced> staged_;
};

}  // namespace moldau
