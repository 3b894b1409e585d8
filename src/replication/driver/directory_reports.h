// DirectoryReports: tells the controller in which of its log.dirs a broker's replicas lie, where the metadata log says otherwise
// (KIP-858): so that it can move their leadership away when a directory fails, and knows those that a new disk took the place of.
// Mostly there is nothing to say: the controller knows it at the creation, of a broker with one directory.
//
// A report is repeated until forget(), because a response without an error does not prove that it was applied: the controller
// defers a new disk's report while the partition has no leader.
// Owner: the control lane.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "base/backoff.h"
#include "io/lifetime.h"
#include "io/runtime.h"
#include "metadata/cluster_image.h"
#include "ports/controller.h"
#include "protocol/messages/assign_replicas_to_dirs.h"

namespace moldau {

class DirectoryReports {
 public:
  static constexpr Backoff kRetry{std::chrono::milliseconds(100), std::chrono::seconds(10)};
  static constexpr Backoff kRepeat{std::chrono::seconds(1), std::chrono::seconds(10), 0};
  static constexpr size_t kMostInRequest = 2250;  // partitions; as Kafka's

  // `epoch`: of the broker, now.
  DirectoryReports(io::Runtime& runtime, ports::ControllerPort& controller, BrokerId self,
                   std::function<BrokerEpoch()> epoch);

  // The replica lies there. What was said of it before and not yet sent is forgotten.
  void report(const TopicPartition& id, const Uuid& directory);
  // It is gone, or lies where the metadata log says.
  void forget(const TopicPartition& id);
  // These replicas lack records that they had: each is told as lying in the LOST directory, so that nobody elects it, and then as
  // lying in its own, unless that is LOST too. `known` runs once the controller has the first of the two. Once.
  void report_lost(std::map<TopicPartition, Uuid> replicas, io::Task known);
  size_t waiting() const { return waiting_.size(); }

 private:
  void send_soon();
  void send();
  void repeat_later();
  bool on_result(const TopicPartition& id, const Uuid& directory, ErrorCode error);
  void answered(const Result<ports::Kept<protocol::AssignReplicasToDirsResponse>>& answer);

  io::Runtime& runtime_;
  io::Lane& lane_;
  ports::ControllerPort& controller_;
  BrokerId self_;
  std::function<BrokerEpoch()> epoch_;
  std::map<TopicPartition, Uuid> waiting_;  // the metadata does not have them yet
  std::set<TopicPartition> due_;            // the part of waiting_ that the next requests carry
  std::map<TopicPartition, Uuid> lost_;     // of those that wait: where they really lie
  io::Task lost_known_;
  std::vector<TopicPartition> in_flight_;
  int failures_ = 0, repeats_ = 0;
  io::Timer timer_;
  io::Timer repeat_timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
