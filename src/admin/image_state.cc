#include "admin/image_state.h"

#include <algorithm>

#include "metadata/defaults.h"
#include "metadata/quorum_acks.h"

namespace moldau::admin {
namespace {

health::BrokerCondition condition_of(int32_t id, const BrokerRegistration& broker,
                                     const health::QuorumView& quorum) {
  using enum health::BrokerCondition;
  if (broker.fenced) return kFenced;
  if (broker.in_controlled_shutdown) return kStopping;
  if (quorum.is_caught_up(id)) return kUp;
  const auto fetches = [id](const health::QuorumMember& member) {
    return member.id == id && member.has_fetched;
  };
  return std::ranges::any_of(quorum.members, fetches) ? kLagging : kUnresponsive;
}

}  // namespace

health::ClusterState cluster_state_of(const ClusterImage& image, health::QuorumView quorum, BrokerId node,
                                      int32_t configured_min_insync_replicas) {
  health::ClusterState state{std::move(quorum), {}, {}};
  image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    state.brokers[id.value].condition = condition_of(id.value, broker, state.quorum);
  });
  state.partitions.reserve(static_cast<size_t>(image.partition_count()));
  image.topic_ids().for_each([&](const std::string& name, const Uuid& id) {
    const int32_t min_isr = min_insync_replicas(image, name, node, configured_min_insync_replicas);
    const int32_t acks = quorum_required_acks(image, name);
    image.topic(id)->partitions.for_each([&](PartitionId index, const PartitionRegistration& p) {
      state.partitions.push_back({name, index.value, p.leader.value, p.replicas.to_vector(),
                                  p.isr.to_vector(), p.adding_replicas.to_vector(),
                                  p.removing_replicas.to_vector(), min_isr_for(min_isr, p),
                                  acks > 0 ? acks : -1});
      state.partitions.back().has_eligible = !p.elr.empty();
      for (const int32_t replica : p.replicas.raw()) {
        const BrokerRegistration* broker = image.broker(BrokerId(replica));
        if (broker && !broker->has_online_dir(p.directory_of(broker->id)))
          state.partitions.back().offline.push_back(replica);
      }
    });
  });
  return state;
}

}  // namespace moldau::admin
