#include "api/admin/dead_letter_access.h"

#include <fmt/format.h>

#include "config/alteration.h"
#include "config/defaults.h"
#include "config/dynamic_broker.h"
#include "config/value.h"

namespace moldau::api {

Status authorize_dead_letters(const Services& services, const Call& call, std::string_view group,
                              const config::DynamicValues& given) {
  constexpr std::string_view kTopicKey = config::kDeadLetterTopicKey, kCopyKey = config::kDeadLetterCopyKey;
  const ClusterImage& image = services.image(call.lane());
  const config::BrokerValues broker = ports::broker_values(services.configs.given(), image, services.node.id);
  const auto before = [&](std::string_view key) {
    return config::group_value(key, group, image.config(ConfigType::kGroup, group, key), broker);
  };
  const auto after = [&](std::string_view key) {
    const auto at = given.find(key);
    return at == given.end() ? before(key) : std::string(config::trim(at->second));
  };
  const std::string topic = after(kTopicKey);
  const bool starts_copying =
      config::parse_boolean(after(kCopyKey)) == true && config::parse_boolean(before(kCopyKey)) != true;
  if (topic.empty() || (topic == before(kTopicKey) && !starts_copying)) return {};

  const Access access(services, call);
  const auto lacks = [](std::string_view right) {
    return fail(ErrorCode::kTopicAuthorizationFailed,
                fmt::format("The group's dead-letter topic needs your right to {} it.", right));
  };
  if (!access.allows(AclOperation::kWrite, ResourceType::kTopic, topic)) return lacks("write to");
  const auto creates = config::broker_value(
      *config::find_broker_key("errors.deadletterqueue.auto.create.topics.enable"), broker);
  if (image.topic(topic) || creates != "true" || access.allows_on_cluster_quietly(AclOperation::kCreate) ||
      access.allows(AclOperation::kCreate, ResourceType::kTopic, topic))
    return {};
  return lacks("create");
}

}  // namespace moldau::api
