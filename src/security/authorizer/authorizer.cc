#include "security/authorizer/authorizer.h"

#include <algorithm>

namespace moldau::authorizer {
namespace {

constexpr int8_t kLiteralPattern = 3, kPrefixedPattern = 4;
constexpr int8_t kAllowPermission = 3;
constexpr std::string_view kAnyResource = "*";
constexpr std::string_view kAnyPrincipal = "User:*";

using ResourceView = std::tuple<ResourceType, std::string_view>;

Operations operations_of(const StandardAcl& acl) {
  const auto operation = static_cast<AclOperation>(acl.operation);
  if (operation == AclOperation::kAll) return kAllOperations;
  return operation >= AclOperation::kRead && operation <= AclOperation::kTwoPhaseCommit ? bit(operation) : 0;
}

Operations with_implied(Operations allowed) {
  using enum AclOperation;
  if ((allowed & bits({kRead, kWrite, kDelete, kAlter})) != 0) allowed |= bit(kDescribe);
  if ((allowed & bit(kAlterConfigs)) != 0) allowed |= bit(kDescribeConfigs);
  return allowed;
}

ResourceView resource_of(const StandardAcl& acl) {
  return {static_cast<ResourceType>(acl.resource_type), acl.resource_name};
}

}  // namespace

void Authorizer::load(const Acls& acls) {
  Acls::for_each_difference(acls_, acls,
                            [&](const Uuid& id, const StandardAcl* before, const StandardAcl* after) {
                              if (before) remove(id, *before);
                              if (after) add(id, *after);
                            });
  acls_ = acls;
  loaded_ = true;
}

Authorizer::Resources* Authorizer::resources_of(const StandardAcl& acl) {
  if (acl.pattern_type == kLiteralPattern) return &literal_;
  return acl.pattern_type == kPrefixedPattern ? &prefixed_ : nullptr;
}

void Authorizer::add(const Uuid& id, const StandardAcl& acl) {
  Resources* resources = resources_of(acl);
  if (!resources) return;
  const ResourceView resource = resource_of(acl);
  if (!resources->contains(resource)) resources->set({std::get<0>(resource), acl.resource_name}, {});
  resources->update_existing(resource, [&](Rules& rules) {
    rules.set({acl.principal, id},
              {HostPattern(acl.host), operations_of(acl), acl.permission_type == kAllowPermission});
  });
}

void Authorizer::remove(const Uuid& id, const StandardAcl& acl) {
  Resources* resources = resources_of(acl);
  if (!resources) return;
  const ResourceView resource = resource_of(acl);
  resources->update_existing(resource, [&](Rules& rules) { rules.erase(RuleKey{acl.principal, id}); });
  if (resources->find(resource)->empty()) resources->erase(resource);  // A6
}

void Authorizer::find_acls(ResourceType type, std::string_view name, std::vector<Uuid>& ids) const {
  for (const Resources* resources : {&literal_, &prefixed_}) {
    if (const Rules* rules = resources->find(ResourceView{type, name}))
      rules->for_each([&](const RuleKey& key, const Rule& /*rule*/) { ids.push_back(key.acl); });
  }
}

void Authorizer::match(const Rules* rules, const Requester& requester, Matches& into) {
  if (!rules) return;
  into.resource_has_acls = true;
  for (const std::string_view principal : {std::string_view(requester.principal), kAnyPrincipal}) {
    rules->for_each_from(principal, [&](const RuleKey& key, const Rule& rule) {
      if (key.principal != principal) return false;
      if (!rule.host.matches(requester.address)) return true;
      (rule.allows ? into.allowed : into.denied) |= rule.operations;
      if (into.acls) into.acls->push_back(key.acl);
      return true;
    });
  }
}

// Each round finds the greatest stored prefix that is not greater than `rest`, and shortens `rest`.
void Authorizer::match_prefixes(ResourceType type, std::string_view name, const Requester& requester,
                                Matches& into) const {
  std::string_view rest = name;
  for (bool more = true; more;) {
    more = false;
    prefixed_.for_each_from(ResourceView{type, rest}, [&](const auto& resource, const Rules& rules) {
      const auto& [found_type, prefix] = resource;
      if (found_type != type) return false;
      auto common = static_cast<size_t>(std::ranges::mismatch(prefix, rest).in1 - prefix.begin());
      if (common == prefix.size()) {
        match(&rules, requester, into);
        if (common == 0) return false;
        --common;
      }
      rest = rest.substr(0, common);
      more = true;
      return false;
    });
  }
}

void Authorizer::match_resource(ResourceType type, std::string_view name, const Requester& requester,
                                Matches& into) const {
  match(literal_.find(ResourceView{type, name}), requester, into);
  match(literal_.find(ResourceView{type, kAnyResource}), requester, into);
  match_prefixes(type, name, requester, into);
}

Verdict Authorizer::decide(const Requester& requester, ResourceType type, std::string_view name) const {
  if (is_super_user(requester.principal)) return {kAllOperations, 0};
  if (!loaded_) return {};
  Matches matches;
  match_resource(type, name, requester, matches);
  if (!matches.resource_has_acls) return {options_->allow_if_no_acl ? kAllOperations : 0, 0};
  return {with_implied(matches.allowed) & ~matches.denied, matches.denied};
}

Explanation Authorizer::explain(const Requester& requester, AclOperation operation, ResourceType type,
                                std::string_view name) const {
  if (is_super_user(requester.principal)) return {Reason::kSuperUser};
  const bool allowed = (decide(requester, type, name).allowed & bit(operation)) != 0;
  std::vector<Uuid> ids;
  Matches matches{.acls = &ids};
  match_resource(type, name, requester, matches);
  if (!matches.resource_has_acls) return {allowed ? Reason::kAllowedWithoutAcls : Reason::kDeniedWithoutAcls};
  Explanation explanation{allowed ? Reason::kAllowAcl : Reason::kDenyAcl};
  for (const Uuid& id : std::set<Uuid>(ids.begin(), ids.end())) {  // a name of `*` finds its ACLs twice
    const StandardAcl* acl = acls_.find(id);
    const bool allows = acl->permission_type == kAllowPermission;
    const Operations covered = allows ? with_implied(operations_of(*acl)) : operations_of(*acl);
    if (allows == allowed && (covered & bit(operation)) != 0) explanation.acls.push_back(acl);
  }
  if (explanation.acls.empty()) return {Reason::kNoAllowAcl};
  return explanation;
}

bool Authorizer::allows_on_any(const Requester& requester, AclOperation operation, ResourceType type) const {
  const Operations wanted = bit(operation);
  // Kafka tries this name first. It covers super users and allow.everyone.if.no.acl.found.
  if ((decide(requester, type, "hardcode").allowed & wanted) != 0) return true;
  Matches on_all;
  match(literal_.find(ResourceView{type, kAnyResource}), requester, on_all);
  if ((on_all.denied & wanted) != 0) return false;
  if ((on_all.allowed & wanted) != 0) return true;

  bool found = false;
  const ResourceView before_type{static_cast<ResourceType>(static_cast<int8_t>(type) + 1), ""};
  const auto visit = [&](const auto& resource, const Rules& rules) {
    const auto& [found_type, name] = resource;
    if (found_type != type) return found_type > type;
    Matches matches;
    match(&rules, requester, matches);
    if ((matches.allowed & wanted) == 0) return true;
    match_prefixes(type, name, requester, matches);
    found = (matches.denied & wanted) == 0;
    return !found;
  };
  literal_.for_each_from(before_type, visit);
  if (!found) prefixed_.for_each_from(before_type, visit);
  return found;
}

}  // namespace moldau::authorizer
