#include "console/api/records/topic_schemas.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "console/api/topic_lookup.h"
#include "metadata/topic_names.h"
#include "registry/access/subject_topic.h"

namespace moldau::console {
namespace {

// A search checks its own limit only between batches, and one batch can name thousands of schemas.
constexpr Duration kMaxRegistryTime = std::chrono::seconds(3);
constexpr Duration kMaxDecodingTime = std::chrono::seconds(7);

bool has_operation_bit(int32_t operations, authorizer::AclOperation operation) {
  return (operations & (1 << std::to_underlying(operation))) != 0;
}

Result<int32_t> request_topic_operations(client::Cluster& cluster, std::string_view topic) {
  protocol::MetadataRequest request;
  request.topics->emplace_back().name = topic;
  request.include_topic_authorized_operations = true;
  TRY_ASSIGN(const auto reply, cluster.metadata(std::move(request)));
  return reply->topics.empty() ? 0 : reply->topics.front().topic_authorized_operations;
}

}  // namespace

TopicSchemas::TopicSchemas(const Call& call, std::string topic)
    : cluster_(call.cluster), serde_(*call.serde), topic_(std::move(topic)), start_(cluster_.wire().now()) {}

Result<bool> TopicSchemas::may(authorizer::AclOperation operation, std::string_view topic) {
  auto known = operations_.find(topic);
  if (known == operations_.end())
    known = operations_.emplace(topic, request_topic_operations(cluster_, topic)).first;
  if (!known->second) return std::unexpected(known->second.error());
  return has_operation_bit(*known->second, operation);
}

Result<bool> TopicSchemas::may_use(std::string_view topic) {
  // With a wildcard ACL, another spelling of a subject would otherwise get around a topic's Deny.
  if (!validate_topic_name(topic)) return false;
  TRY_ASSIGN(const bool may_read, may(authorizer::AclOperation::kRead, topic));
  if (may_read) return true;
  return may(authorizer::AclOperation::kWrite, topic);
}

bool TopicSchemas::is_administrator() {
  if (!is_administrator_) {
    const auto reply =
        cluster_.ask(protocol::DescribeClusterRequest{.include_cluster_authorized_operations = true});
    is_administrator_ =
        reply && has_operation_bit((*reply)->cluster_authorized_operations, authorizer::AclOperation::kAlter);
  }
  return *is_administrator_;
}

Status TopicSchemas::check_subjects(std::span<const std::string> subjects) {
  for (const std::string_view subject : subjects) {
    const auto topic = registry::topic_of_subject(subject);
    if (!topic) return {};
    TRY_ASSIGN(const bool is_allowed, may_use(*topic));
    if (is_allowed) return {};
  }
  return fail(ErrorCode::kTopicAuthorizationFailed,
              "The schema belongs to no topic that you may read or write.");
}

Result<std::vector<std::string>> TopicSchemas::local_messages() {
  TRY_ASSIGN(const bool is_allowed, may_use(topic_));
  if (!is_allowed) return std::unexpected(topic_error("read", topic_, ErrorCode::kTopicAuthorizationFailed));
  return serde_.local_messages();
}

Status TopicSchemas::choose_message(registry::Part part, std::string message) {
  TRY_ASSIGN(const auto known, local_messages());
  if (std::ranges::find(known, message) == known.end())
    return invalid_request(fmt::format("This node's .proto files have no message {}.", message));
  messages_[part] = std::move(message);
  return {};
}

Status TopicSchemas::choose_format(registry::Part part, std::string_view name) {
  const auto format = registry::parse_part_format(name);
  if (!format)
    return invalid_request(
        fmt::format("A format must be one of {}.", fmt::join(registry::kPartFormats, ", ")));
  formats_[part] = *format;
  return {};
}

registry::Decoding TopicSchemas::decode(const RecordView& record, registry::Part part) {
  const Duration elapsed = cluster_.wire().now() - start_;
  if (elapsed > kMaxDecodingTime) {
    has_undecoded_ = true;
    return fail(ErrorCode::kRequestTimedOut, "Decoding this page took too long.");
  }
  registry::DecodeOptions options{messages_[part], elapsed < kMaxRegistryTime, {}, formats_[part]};
  if (serde_.has_registry() && !is_administrator())
    options.check_subjects = [this](std::span<const std::string> subjects) {
      return check_subjects(subjects);
    };
  registry::Decoding decoding = serde_.decode(topic_, record, part, options);
  has_undecoded_ |= !decoding;
  return decoding;
}

Result<std::string> TopicSchemas::encode(registry::Part part, registry::SchemaChoice choice,
                                         std::string_view text) {
  TRY_ASSIGN(const bool may_write, may(authorizer::AclOperation::kWrite, topic_));
  if (!may_write)
    return std::unexpected(topic_error("write to", topic_, ErrorCode::kTopicAuthorizationFailed));
  const std::string_view name = part == registry::Part::kKey ? "key" : "value";
  if (choice.subject.empty() && choice.message.empty()) choice.subject = fmt::format("{}-{}", topic_, name);
  if (!choice.subject.empty() && !is_administrator()) TRY(check_subjects({&choice.subject, 1}));
  auto encoded = serde_.encode(choice, text);
  if (encoded) return std::move(encoded->bytes);
  return fail(encoded.error().code,
              fmt::format("The {} cannot be encoded: {}", name, encoded.error().message));
}

}  // namespace moldau::console
