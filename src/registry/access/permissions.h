// Permissions: what one caller may do in the registry, by the ACLs of topics. A value that any thread may use.
#pragma once
#include <memory>
#include <string_view>

#include "security/authorizer/authorizer.h"

namespace moldau::registry {

class Permissions {
 public:
  Permissions() = default;  // allows everything
  Permissions(std::shared_ptr<const authorizer::Authorizer> acls, authorizer::Requester requester);

  // Alter on the cluster, which allows everything else too.
  bool is_administrator() const { return is_administrator_; }
  // Needs Read or Write on the subject's topic. Everyone may read a subject that belongs to no topic, such as `shop.Order`.
  bool may_read(std::string_view subject) const;
  // Needs the operation on the subject's topic, or else on a topic that has the subject's own name.
  bool may(authorizer::AclOperation operation, std::string_view subject) const;
  static std::string_view topic_for_acls(std::string_view subject);  // the one that may() uses

 private:
  std::shared_ptr<const authorizer::Authorizer> acls_;
  authorizer::Requester requester_;
  bool is_administrator_ = true;
};

}  // namespace moldau::registry
