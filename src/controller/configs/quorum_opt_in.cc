#include "controller/configs/quorum_opt_in.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "metadata/peers.h"
#include "metadata/topic_names.h"

namespace moldau {
namespace {

// As a leader, such a node would acknowledge plain acks=all early. As a controller, it would not know the key.
std::optional<BrokerId> node_without_opt_in(const ControllerView& view) {
  std::optional<BrokerId> found;
  const std::vector<BrokerId>& voters = view.voters.empty() ? view.options.quorum : view.voters;
  const bool can_unregister = view.image.metadata_version().controller_unregistration;
  view.image.controllers().for_each([&](BrokerId id, const ControllerRegistration& controller) {
    // A former voter that cannot be unregistered would block the key for ever.
    if (!can_unregister && !voters.empty() && std::ranges::find(voters, id) == voters.end()) return;
    if (!runs_moldau(controller.features)) found = id;
  });
  view.image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    if (!runs_moldau(broker.features)) found = id;
  });
  return found;
}

}  // namespace

Status validate_quorum_opt_in(const ControllerView& view, ConfigResourceView resource,
                              const TopicConfigs& configs) {
  if (!configs.contains(kQuorumAcksOptIn)) return {};
  if (resource.type == ConfigType::kBroker && !resource.name.empty())
    return invalid_config(
        "quorum.acks.opt.in can't be set for one broker. Set it on a topic or as the cluster's default.");
  if (resource.type == ConfigType::kTopic && is_internal_topic(resource.name))
    return invalid_config(
        "quorum.acks.opt.in can't be set on an internal topic. Its coordinator waits for the whole ISR "
        "unless "
        "the topic has its own quorum.required.acks.");
  if (const auto node = node_without_opt_in(view))
    return invalid_config(
        fmt::format("Node {} runs Apache Kafka, which lacks quorum.acks.opt.in. Replace it first, or "
                    "unregister it if it is gone for good.",
                    node->value));
  return {};
}

}  // namespace moldau
