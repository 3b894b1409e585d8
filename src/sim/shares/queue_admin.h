// QueueAdmin: the administrator of the share group. It turns on share.version, configures the group and creates its topic. While
// the group runs it may add a partition, create the dead-letter topic late, and delete records.
// Owner: one lane of a client node. It does one thing at a time.
#pragma once
#include <deque>

#include "sim/shares/queue_observer.h"

namespace moldau::sim {

class QueueAdmin {
 public:
  using Configs = std::map<std::string, std::string>;

  QueueAdmin(QueueContext& queue, const QueueObserver& observer, int16_t replicas, Configs topic_configs);

  // Calls `created` once the topic exists.
  void start(std::function<void()> created);
  bool is_idle() const { return steps_.empty(); }

  // These need an idle administrator, and repeat their request until it has the wanted result.
  void await_zero_lag();
  void reset_first_partition(int64_t start_offset);

 private:
  void run(std::function<void()> step);
  void finish_step();
  void retry_step();
  void configure_group();
  void look_up_topic();
  void add_partition();
  void delete_records();

  QueueContext& queue_;
  const QueueObserver& observer_;
  const int16_t replicas_;
  const Configs topic_configs_;
  Configs dead_letter_configs_;
  Configs group_configs_;
  RoutingClient client_;
  std::deque<std::function<void()>> steps_;  // the first one is running
  std::function<void()> created_;
};

}  // namespace moldau::sim
