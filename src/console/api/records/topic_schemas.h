// TopicSchemas: the node's schemas, as one user may use them for one topic during one call.
//
// The node has one login at the registry for all users, so it checks their access itself. A subject belongs to the topic
// before its last hyphen, as in orders-value and orders-shop.Order, and needs Read or Write on that topic. A subject without a
// hyphen belongs to no topic and is open. A user with Alter on the cluster could grant any right, and is not checked.
#pragma once
#include <map>
#include <optional>
#include <span>
#include <string>

#include "console/api/call.h"
#include "formats/serde/serde.h"
#include "security/authorizer/acl.h"

namespace moldau::console {

class TopicSchemas {
 public:
  TopicSchemas(const Call& call, std::string topic);

  // Those of the node's .proto files.
  Result<std::vector<std::string>> local_messages();
  // Decodes this part of all records as one of those messages.
  Status choose_message(registry::Part part, std::string message);
  Status choose_format(registry::Part part, std::string_view name);
  // Only for records that the user has fetched. Late in the call, it stops waiting for the registry, and then decoding.
  registry::Decoding decode(const RecordView& record, registry::Part part);
  bool has_undecoded() const { return has_undecoded_; }

  // Without a subject or a local message, the subject is TOPIC-key or TOPIC-value.
  Result<std::string> encode(registry::Part part, registry::SchemaChoice choice, std::string_view text);

 private:
  Result<bool> may(authorizer::AclOperation operation, std::string_view topic);
  Result<bool> may_use(std::string_view topic);
  bool is_administrator();
  Status check_subjects(std::span<const std::string> subjects);

  client::Cluster& cluster_;
  registry::Serde& serde_;
  const std::string topic_;
  const Instant start_;
  std::map<registry::Part, std::string> messages_;
  std::map<registry::Part, registry::PartFormat> formats_;
  std::map<std::string, Result<int32_t>, std::less<>> operations_;  // by topic, as in Metadata
  std::optional<bool> is_administrator_;
  bool has_undecoded_ = false;
};

}  // namespace moldau::console
