// DirectoryReports: tells the controller in which of its log.dirs a broker's replicas lie, where the metadata log says otherwise
// (KIP-858): so that it can move their leadership away when a directory fails, and knows those that a new disk took the place of.
// Mostly there is nothing to say: the controller knows it at the creation, of a broker with one directory.
// Owner: the control lane.
#pragma once
#include <functional>
#include <map>
#include <memory>

#include "io/lifetime.h"
#include "io/runtime.h"
#include "metadata/cluster_image.h"
#include "ports/controller.h"
#include "protocol/messages/assign_replicas_to_dirs.h"

namespace moldau {

class DirectoryReports {
 public:
  static constexpr Duration kFirstRetry = std::chrono::milliseconds(100);
  static constexpr Duration kLongestRetry = std::chrono::seconds(10);
  static constexpr size_t kMostInRequest = 2250;  // partitions; as Kafka's

  // `epoch`: of the broker, now.
  DirectoryReports(io::Runtime& runtime, ports::ControllerPort& controller, BrokerId self,
                   std::function<BrokerEpoch()> epoch);

  // The replica lies there. What was said of it before and not yet sent is forgotten.
  void report(const TopicPartition& id, const Uuid& directory);
  // It is gone, or lies where the metadata log says.
  void forget(const TopicPartition& id) {
    if (!lost_.contains(id)) waiting_.erase(id);
  }
  // These replicas lack records that they had: each is told as lying in the LOST directory, so that nobody elects it, and then as
  // lying in its own. `known` runs once the controller has the first of the two. Once.
  void report_lost(std::map<TopicPartition, Uuid> replicas, io::Task known);
  size_t waiting() const { return waiting_.size(); }

 private:
  void send();
  void answered(const Result<ports::Kept<protocol::AssignReplicasToDirsResponse>>& answer);

  io::Runtime& runtime_;
  io::Lane& lane_;
  ports::ControllerPort& controller_;
  BrokerId self_;
  std::function<BrokerEpoch()> epoch_;
  std::map<TopicPartition, Uuid> waiting_;
  std::map<TopicPartition, Uuid> lost_;  // of those that wait: where they really lie
  io::Task lost_known_;
  bool in_flight_ = false;
  Duration retry_ = kFirstRetry;
  io::Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
