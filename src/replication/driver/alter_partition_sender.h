// AlterPartitionSender: brings the leaders' proposals of ISRs to the controller: all that wait in one request, one request at
// a time, again until there is an answer. A partition's newest proposal counts.
//
// Owner: the control lane; submit() may be called on any lane. Answers go to the partition on its lane.
#pragma once
#include <functional>
#include <map>

#include "io/lifetime.h"
#include "ports/controller.h"
#include "protocol/messages/alter_partition.h"
#include "replication/partition/partitions.h"

namespace moldau {

class AlterPartitionSender {
 public:
  struct Parts {  // all outlive it
    io::Lane& lane;
    io::Logger& logger;
    Partitions& partitions;
    ports::ControllerPort& controller;
    BrokerId self;
    std::function<BrokerEpoch()> broker_epoch;  // asked on the control lane
  };
  explicit AlterPartitionSender(Parts parts) : p_(std::move(parts)) {}

  void submit(const TopicPartition& id, IsrChange change);
  void stop();  // nothing is sent any more

 private:
  using Changes = std::map<TopicPartition, IsrChange>;
  using Reply = Result<ports::Kept<protocol::AlterPartitionResponse>>;

  void send();
  protocol::AlterPartitionRequest request() const;
  void on_reply(const Reply& reply);
  void deliver(const TopicPartition& id, const IsrChange& change, IsrAnswer answer);

  Parts p_;
  Changes waiting_;
  Changes in_flight_;
  bool stopped_ = false;
  io::Timer again_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
