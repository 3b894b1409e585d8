// GroupWorkload: one group of consumers in a simulated cluster, with the consumer protocol, the classic one, or both in turn. It
// reports what GroupLedger finds, and a group that does not become stable.
// Owner: one lane of a client node; finish() runs between two events of the world.
#pragma once
#include <list>

#include "sim/clients/workload.h"
#include "sim/groups/group_consumer.h"
#include "sim/groups/group_topics.h"

namespace moldau::sim {

class GroupWorkload final : public Workload {
 public:
  struct Options {
    std::map<std::string, std::string> topic_configs;
    bool transactions = false;
  };

  // What the brokers need for these members' timeouts.
  static std::map<std::string, std::string> broker_configs();

  GroupWorkload(const ClientWorld& clients, Options options);

  void start() override;
  std::vector<ProgressGoal> progress_goals() const override;
  // After all faults have healed. Waits until the group is stable, and reports the ledger's faults.
  void finish(const RunUntil& run_until) override;

 private:
  void describe();
  void describe_classic_group();
  template <class Group>
  void on_described(const Group& described);

  GroupContext group_;
  GroupTopics topics_;
  RoutingClient observer_;
  std::list<GroupConsumer> consumers_;
  std::string instability_ = "the coordinator does not describe the group";
};

}  // namespace moldau::sim
