// StreamsWorkload: one streams group in a simulated cluster. Its topology has a stateful and a stateless subtopology, and the
// coordinator creates their internal topics. It reports what TaskLedger and GroupLedger find, and a group that does not become stable.
// Owner: one lane of a client node; finish() runs between two events of the world.
#pragma once
#include <list>

#include "protocol/messages/streams_group_describe.h"
#include "sim/clients/workload.h"
#include "sim/groups/group_consumer.h"
#include "sim/streams/streams_membership.h"

namespace moldau::sim {

class StreamsWorkload final : public Workload {
 public:
  struct Options {
    int16_t replicas = 3;
    std::map<std::string, std::string> topic_configs;
    bool transactions = false;
  };

  // Short timeouts, and the number of standby tasks.
  static std::map<std::string, std::string> draw_broker_configs(Prng& prng);

  StreamsWorkload(const ClientWorld& clients, Options options);

  void start() override;
  std::vector<ProgressGoal> progress_goals() const override;
  void finish(const RunUntil& run_until) override;

 private:
  void build_topology();
  void describe();
  void on_described(const protocol::StreamsGroupDescribeResponse::DescribedGroup& described);

  const Options options_;
  StreamsApplication application_;
  GroupContext& group_ = application_.group;
  RoutingClient admin_;
  std::list<GroupConsumer> threads_;
  std::string instability_ = "the coordinator does not describe the group";
};

}  // namespace moldau::sim
