// RecordWorkload: the producers and consumers whose operations make up ClientWorld::history.
// Owner: one lane of a client node; read_to_end() runs between two events of the world.
#pragma once
#include "sim/clients/cluster_consumer.h"
#include "sim/clients/cluster_producer.h"

namespace moldau::sim {

class RecordWorkload {
 public:
  explicit RecordWorkload(ClientWorld& world) : world_(world) {}

  // These number the client.
  void add_producer(ClusterProducerOptions options);
  void add_consumer(ClusterConsumerOptions options);
  void start();
  void end();
  // Stops the producers, waits until the consumers have read everything while `is_settled` holds, and adds the logs' ends to the
  // history. False if that takes too long.
  bool read_to_end(const RunUntil& run_until, const std::function<bool()>& is_settled);

  const std::vector<std::shared_ptr<ClusterProducer>>& producers() const { return producers_; }
  const std::vector<std::shared_ptr<ClusterConsumer>>& consumers() const { return consumers_; }

 private:
  ClientWorld& world_;
  std::vector<std::shared_ptr<ClusterProducer>> producers_;
  std::vector<std::shared_ptr<ClusterConsumer>> consumers_;
  int32_t next_client_ = 1;
};

}  // namespace moldau::sim
