#include "registry/driver/takeover.h"

#include <fmt/format.h>

#include "base/java_text.h"
#include "metadata/defaults.h"
#include "metadata/schemas_topic.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/describe_groups.h"
#include "protocol/messages/update_features.h"
#include "registry/api/routes.h"

namespace moldau::registry {
namespace {

constexpr std::string_view kOldRegistryGroup =
    "schema-registry";  // the default of Confluent's registry and of Karapace
constexpr Duration kStepTimeout = std::chrono::seconds(10);
constexpr Duration kStepBackoff = std::chrono::seconds(1);

Status status_of_step(int16_t code, const std::optional<std::string_view>& message) {
  const auto error = static_cast<ErrorCode>(code);
  if (error == ErrorCode::kNone || error == ErrorCode::kTopicAlreadyExists) return {};
  return fail(error, std::string(message.value_or(error_name(error))));
}

Status check_brokers(const ClusterImage& image) {
  Status checked;
  image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    if (!broker.features.contains(kRegistryFeature))
      checked = invalid_request(fmt::format("Broker {} runs Apache Kafka.", id.value));
  });
  return checked;
}

Status check_group_is_empty(const protocol::DescribeGroupsResponse& response) {
  for (const auto& group : response.groups) {
    const auto error = static_cast<ErrorCode>(group.error_code);
    // A broker that may not look goes on, because the topic refuses the other registry's writes from then on anyway.
    if (error == ErrorCode::kGroupIdNotFound || error == ErrorCode::kGroupAuthorizationFailed) continue;
    if (error != ErrorCode::kNone)
      return fail(error,
                  fmt::format("The group {} cannot be described: {}.", kOldRegistryGroup, error_name(error)));
    if (!group.members.empty())
      return invalid_request(fmt::format(
          "Another schema registry is running, since the group {} has members. Stop it.", kOldRegistryGroup));
  }
  return {};
}

}  // namespace

void Takeover::advance() {
  if (is_busy_ || p_.links.lane.clock().now() < not_before_) return;
  is_busy_ = true;
  const ClusterImage& image = *p_.links.image();
  if (const Status able = check_brokers(image); !able) return end_step(able);
  image.topic(kSchemasTopic) ? check_records() : create_topic();
}

void Takeover::close() {
  lifetime_.end();
  coordinator_.reset();
}

void Takeover::create_topic() {
  using Request = protocol::CreateTopicsRequest;
  ports::Kept<Request> request;
  request.message.timeout_ms = static_cast<int32_t>(to_ms(kStepTimeout));
  auto& topic = request.message.topics.emplace_back();
  topic.name = kSchemasTopic;
  topic.num_partitions = 1;
  const ClusterImage& image = *p_.links.image();
  const bool is_kafkas = p_.replication_factor == -1 && defaults_in_force(image) == Defaults::kKafka;
  topic.replication_factor = is_kafkas ? kDefaultReplicas : p_.replication_factor;
  for (const auto& [key, value] : kSchemasTopicConfigs) topic.configs.push_back({key, value});
  if (topic.replication_factor != -1 || !min_isr_follows_replicas(image))
    topic.configs.push_back(
        {kMinIsr, topic.replication_factor == -1 || topic.replication_factor >= 3 ? "2" : "1"});
  p_.controller.submit({.lane = &p_.links.lane, .version = Request::kVersions.last}, std::move(request),
                       lifetime_.guard([this](const Result<ports::Kept<Request::Response>>& response) {
                         if (!response) return end_step(std::unexpected(response.error()));
                         const auto& created = response->message.topics.at(0);
                         Status outcome = status_of_step(created.error_code, created.error_message);
                         if (!outcome && outcome.error().code == ErrorCode::kInvalidReplicationFactor)
                           outcome.error().message =
                               "_schemas needs more brokers. Start them, or set "
                               "offsets.topic.replication.factor to at most the number of brokers.";
                         end_step(outcome);
                       }));
}

// The leader first has to load the topic. That is no obstacle unless it takes long.
void Takeover::check_records() {
  ask_leader_(
      {.method = "GET", .target = std::string(kTakeoverPath)},
      lifetime_.guard([this](const Result<ports::RegistryReply>& reply) {
        const Instant now = p_.links.lane.clock().now();
        if (!reply) {
          unread_since_ = unread_since_.value_or(now);
          if (now - *unread_since_ >= kStepTimeout) return end_step(std::unexpected(reply.error()));
          is_busy_ = false;
          return;
        }
        unread_since_.reset();
        if (reply->status == 200) return check_old_registry();
        const json::Value refusal = json::parse(reply->body).value_or(nullptr);
        end_step(invalid_request(std::string(json::as_string(json::find(&refusal, "message")).value_or(""))));
      }));
}

void Takeover::check_old_registry() {
  const TopicImage* offsets = p_.links.image()->topic(kConsumerOffsetsTopic);
  if (!offsets) return raise_feature();
  const PartitionId partition(
      coordinator_partition(kOldRegistryGroup, static_cast<int32_t>(offsets->partitions.size())));
  coordinator_ = std::make_unique<net::BrokerLink>(p_.links, offsets->partition(partition)->leader);
  ports::Kept<protocol::DescribeGroupsRequest> request;
  request.message.groups = {kOldRegistryGroup};
  ports::ask(*coordinator_, std::move(request), kStepTimeout,
             [this](const Result<ports::Replied<protocol::DescribeGroupsResponse>>& response) {
               const Status is_free =
                   response ? check_group_is_empty(response->message) : std::unexpected(response.error());
               is_free ? raise_feature() : end_step(is_free);
             });
}

void Takeover::raise_feature() {
  using Request = protocol::UpdateFeaturesRequest;
  ports::Kept<Request> request;
  request.message.timeout_ms = static_cast<int32_t>(to_ms(kStepTimeout));
  request.message.feature_updates.push_back({.feature = kRegistryFeature, .max_version_level = 1});
  p_.controller.submit(
      {.lane = &p_.links.lane, .version = Request::kVersions.last}, std::move(request),
      lifetime_.guard([this](const Result<ports::Kept<Request::Response>>& response) {
        end_step(response ? status_of_step(response->message.error_code, response->message.error_message)
                          : std::unexpected(response.error()));
      }));
}

void Takeover::end_step(const Status& outcome) {
  is_busy_ = false;
  p_.links.lane.post(lifetime_.guard([this] {
    if (!is_busy_) coordinator_.reset();
  }));
  if (outcome) return obstacle_.clear();
  not_before_ = p_.links.lane.clock().now() + kStepBackoff;
  const Error& error = outcome.error();
  std::string obstacle = "The schema registry cannot start yet. " +
                         (error.message.empty() ? std::string(error_name(error.code)) : error.message);
  if (obstacle != obstacle_) p_.logger.limited(io::Level::kWarn, "registry", obstacle);
  obstacle_ = std::move(obstacle);
}

}  // namespace moldau::registry
