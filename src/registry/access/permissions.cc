#include "registry/access/permissions.h"

#include "metadata/topic_names.h"
#include "registry/access/subject_topic.h"

namespace moldau::registry {
namespace {

using authorizer::AclOperation;
using authorizer::ResourceType;

// A Protobuf import such as `shop/order-line.proto` has a hyphen, but no topic.
std::optional<std::string_view> legal_topic_of(std::string_view subject) {
  const auto topic = topic_of_subject(subject);
  return topic && is_legal_topic_name(*topic) ? topic : std::nullopt;
}

}  // namespace

Permissions::Permissions(std::shared_ptr<const authorizer::Authorizer> acls, authorizer::Requester requester)
    : acls_(std::move(acls)),
      requester_(std::move(requester)),
      is_administrator_(
          (acls_->decide(requester_, ResourceType::kCluster, authorizer::kClusterResource).allowed &
           authorizer::bit(AclOperation::kAlter)) != 0) {}

bool Permissions::may_read(std::string_view subject) const {
  return !legal_topic_of(subject) || may(AclOperation::kRead, subject) || may(AclOperation::kWrite, subject);
}

std::string_view Permissions::topic_for_acls(std::string_view subject) {
  return legal_topic_of(subject).value_or(subject);
}

bool Permissions::may(AclOperation operation, std::string_view subject) const {
  if (is_administrator_) return true;
  const std::string_view topic = topic_for_acls(subject);
  return (acls_->decide(requester_, ResourceType::kTopic, topic).allowed & authorizer::bit(operation)) != 0;
}

}  // namespace moldau::registry
