// SlackDrain: before a broker asks for a controlled shutdown, it takes the partitions that it leads to slack 0. Their
// leadership then moves at once, without an election from log ends. Owner: the control lane.
#pragma once
#include "metadata/cluster_image.h"
#include "replication/partition/partitions.h"

namespace moldau {

class SlackDrain {
 public:
  static constexpr Duration kMaxWait = std::chrono::seconds(2);

  SlackDrain(io::Lane& lane, Partitions& partitions, BrokerId self)
      : lane_(lane), partitions_(partitions), self_(self) {}

  // `done` runs when no partition that this broker leads has slack, perhaps at once, and after kMaxWait at the latest.
  void start(const ClusterImage& image, io::Task done);
  // Call with every later image.
  void on_image(const ClusterImage& image);

 private:
  void finish();

  io::Lane& lane_;
  Partitions& partitions_;
  const BrokerId self_;
  io::Task done_;
  io::Timer timer_;
};

}  // namespace moldau
