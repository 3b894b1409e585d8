#include "sim/groups/steady_group.h"

#include <fmt/format.h>

namespace moldau::sim {

SteadyGroup::SteadyGroup(const ClientWorld& clients, KnownTopic topic, int members)
    : group_{.machine = clients,
             .id = "group",
             .topics = {std::move(topic)},
             .session_timeout_ms = 6000,  // the default of group.min.session.timeout.ms
             .rebalance_timeout_ms = 6000,
             .steady = true,
             .calm = true} {
  for (int i = 0; i < members; ++i)
    consumers_.emplace_back(group_, GroupConsumerOptions{.name = fmt::format("instance-{}", i),
                                                         .is_static = clients.prng.chance(30),
                                                         .classic_percent = 100});
}

void SteadyGroup::start() {
  for (GroupConsumer& consumer : consumers_) consumer.start();
}

}  // namespace moldau::sim
