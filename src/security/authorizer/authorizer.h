// Authorizer: decides as Kafka's StandardAuthorizer does (KIP-801). A value: copies share their index, so every lane can have
// one, and a change of one ACL costs about log n steps.
//
// Rules
//   A1  a super user may do everything, also before the ACLs are loaded; until then, no other principal may do anything
//   A2  an ACL applies to a resource of its type with its literal name or its prefix, and to all if its literal name is `*`
//   A3  an ACL applies to its principal, or to all if that is `User:*`, and only from its host (host_pattern.h)
//   A4  DENY wins over ALLOW
//   A5  ALLOW of Read, Write, Delete or Alter implies Describe, and of AlterConfigs DescribeConfigs; DENY implies nothing
//   A6  allow.everyone.if.no.acl.found decides only if no ACL of any principal applies to the resource
#pragma once
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/persistent_map.h"
#include "metadata/security_image.h"
#include "security/authorizer/acl.h"
#include "security/authorizer/host_pattern.h"

namespace moldau::authorizer {

struct Options {
  std::set<std::string, std::less<>> super_users;  // User:alice
  bool allow_if_no_acl = false;                    // allow.everyone.if.no.acl.found
};

struct Requester {
  std::string principal;  // User:alice
  Address address;
};

struct Verdict {
  Operations allowed = 0;
  Operations denied_by_acl =
      0;  // a DENY ACL applies; the other operations that are not allowed lack an ALLOW ACL
};

// What decided on an operation. The numbers are those of DescribeAcls' field `access_reason`.
enum class Reason : int8_t {
  kSuperUser = 1,
  kAllowAcl = 2,
  kAllowedWithoutAcls = 3,  // A6
  kDenyAcl = 4,
  kNoAllowAcl = 5,
  kDeniedWithoutAcls = 6,  // A6
};

constexpr bool is_allowed(Reason reason) {
  return reason == Reason::kSuperUser || reason == Reason::kAllowAcl || reason == Reason::kAllowedWithoutAcls;
}

struct Explanation {
  Reason reason;
  std::vector<const StandardAcl*> acls =
      {};  // those that allow or deny the operation; they point into the authorizer
};

class Authorizer {
 public:
  using Acls = PersistentMap<Uuid, StandardAcl>;

  explicit Authorizer(Options options) : options_(std::make_shared<const Options>(std::move(options))) {}

  // Replaces the ACLs. The time depends on how many differ from the previous ones.
  void load(const Acls& acls);
  bool is_loaded() const { return loaded_; }
  bool has(const Acls& acls) const { return loaded_ && acls_.same_as(acls); }

  bool is_super_user(std::string_view principal) const { return options_->super_users.contains(principal); }
  Verdict decide(const Requester& requester, ResourceType type, std::string_view name) const;
  // Why decide() allows or denies the operation.
  Explanation explain(const Requester& requester, AclOperation operation, ResourceType type,
                      std::string_view name) const;
  // Whether the operation is allowed on some resource of the type (KIP-679). Visits all resources of the type at worst.
  bool allows_on_any(const Requester& requester, AclOperation operation, ResourceType type) const;
  // Appends the ids of the literal and prefixed ACLs that have exactly this name.
  void find_acls(ResourceType type, std::string_view name, std::vector<Uuid>& ids) const;

 private:
  struct Rule {
    HostPattern host;
    Operations operations = 0;
    bool allows = false;
  };
  struct Matches {
    Operations allowed = 0, denied = 0;
    bool resource_has_acls = false;
    std::vector<Uuid>* acls = nullptr;  // if set, it gets the ids of the ACLs that apply
  };
  struct RuleKey {
    std::string principal;
    Uuid acl;
    auto operator<=>(const RuleKey&) const = default;
    auto operator<=>(std::string_view other) const { return principal <=> other; }
  };
  using Rules = PersistentMap<RuleKey, Rule>;
  // By type and name, descending, so that a search from a name finds its longest prefix first.
  using Resources = PersistentMap<std::tuple<ResourceType, std::string>, Rules, std::greater<>>;

  void add(const Uuid& id, const StandardAcl& acl);
  void remove(const Uuid& id, const StandardAcl& acl);
  Resources* resources_of(const StandardAcl& acl);
  static void match(const Rules* rules, const Requester& requester, Matches& into);
  void match_resource(ResourceType type, std::string_view name, const Requester& requester,
                      Matches& into) const;
  void match_prefixes(ResourceType type, std::string_view name, const Requester& requester,
                      Matches& into) const;

  std::shared_ptr<const Options> options_;
  bool loaded_ = false;
  Acls acls_;
  Resources literal_, prefixed_;
};

}  // namespace moldau::authorizer
