#include "cli/security/acl_selection.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/ascii.h"
#include "config/suggestion.h"
#include "config/value.h"

namespace moldau::cli {
namespace {

constexpr int8_t kAclTopic = 2, kAclGroup = 3, kAclTransactionalId = 5, kAclDelegationToken = 6, kAclUser = 7;
constexpr int8_t kAclDeny = 2, kAclAllow = 3;

using OperationNames = std::set<std::string_view>;

// Beside ALL.
OperationNames operations_of_type(int8_t resource_type) {
  switch (resource_type) {
    case kAclTopic:
      return {"READ", "WRITE", "CREATE", "DESCRIBE", "DELETE", "ALTER", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"};
    case kAclGroup: return {"READ", "DESCRIBE", "DELETE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"};
    case kAclResourceCluster:
      return {"CREATE",           "CLUSTER_ACTION", "DESCRIBE_CONFIGS", "ALTER_CONFIGS",
              "IDEMPOTENT_WRITE", "ALTER",          "DESCRIBE"};
    case kAclTransactionalId: return {"DESCRIBE", "WRITE", "TWO_PHASE_COMMIT"};
    case kAclDelegationToken: return {"DESCRIBE"};
    default: return {"CREATE_TOKENS", "DESCRIBE_TOKENS"};
  }
}

std::string without_separators(std::string_view name) {
  std::string letters(name);
  std::erase_if(letters, [](char c) { return c == '_' || c == '-'; });
  return letters;
}

// DescribeConfigs, describe-configs and DESCRIBE_CONFIGS are the same. kAclUnknown if there is no such name.
int8_t acl_number(AclField field, std::string_view name) {
  const auto names = acl_names(field);
  for (size_t number = 0; number < names.size(); ++number)
    if (equal_ignoring_case(without_separators(names[number]), without_separators(name)))
      return static_cast<int8_t>(number);
  return kAclUnknown;
}

// One filter for each resource, which selects all of its ACLs.
Result<std::vector<AclFilter>> selected_resources(const AclSelection& s) {
  const int8_t pattern_type = acl_number(AclField::kPatternType, s.pattern_type);
  if (pattern_type == kAclUnknown)
    return invalid_request("--resource-pattern-type must be literal, prefixed, match or any");
  std::vector<AclFilter> resources;
  const auto add = [&](int8_t type, const AclSelection::Names& names) {
    for (const std::string& name : names) resources.push_back({type, name, pattern_type});
  };
  add(kAclTopic, s.topics);
  add(kAclGroup, s.groups);
  if (s.cluster || s.idempotent)  // --resource-pattern-type prefixed is meant for the other resources
    resources.push_back({kAclResourceCluster, kAclClusterName,
                         pattern_type == kAclPatternPrefixed ? kAclPatternLiteral : pattern_type});
  add(kAclTransactionalId, s.transactional_ids);
  add(kAclDelegationToken, s.delegation_tokens);
  add(kAclUser, s.user_principals);
  return resources;
}

Status check_principals(const AclSelection& s) {
  for (const AclSelection::Names* names :
       {&s.allow_principals, &s.deny_principals, &s.user_principals, &s.principals})
    for (const std::string& name : *names)
      if (!name.contains(':') && (names != &s.user_principals || name != "*"))
        return invalid_request(fmt::format("the principal {0} has no type; write User:{0}", name));
  if (s.allow_principals.empty() && !s.allow_hosts.empty())
    return invalid_request("--allow-host needs --allow-principal");
  if (s.deny_principals.empty() && !s.deny_hosts.empty())
    return invalid_request("--deny-host needs --deny-principal");
  return {};
}

Status check_roles(const AclSelection& s) {
  if (s.idempotent && !s.producer) return invalid_request("--idempotent needs --producer");
  if (!s.producer && !s.consumer) return {};
  if (!s.operations.empty() || !s.deny_principals.empty())
    return invalid_request("--producer and --consumer cannot be used with --operation or --deny-principal");
  if (s.topics.empty() || s.allow_principals.empty())
    return invalid_request("--producer and --consumer need --topic and --allow-principal");
  if (s.consumer && s.groups.empty()) return invalid_request("--consumer needs --group");
  return {};
}

Result<OperationNames> operations_of_roles(const AclSelection& s, int8_t resource_type) {
  OperationNames names;
  if (s.producer && resource_type == kAclTopic) names.insert({"WRITE", "DESCRIBE", "CREATE"});
  if (s.producer && resource_type == kAclTransactionalId) names.insert({"WRITE", "DESCRIBE"});
  if (s.idempotent && resource_type == kAclResourceCluster) names.insert("IDEMPOTENT_WRITE");
  if (s.consumer && resource_type == kAclTopic) names.insert({"READ", "DESCRIBE"});
  if (s.consumer && resource_type == kAclGroup) names.insert("READ");
  if (!names.empty()) return names;
  return invalid_request(fmt::format("{} gives no permission on a resource of type {}",
                                     s.producer ? "--producer" : "--consumer",
                                     acl_name(AclField::kResourceType, resource_type)));
}

// Another tool may have added an ACL with an operation that its resource lacks, so a removal accepts any.
Result<OperationNames> selected_operations(const AclSelection& s, int8_t resource_type, bool adding) {
  if (s.producer || s.consumer) return operations_of_roles(s, resource_type);
  const bool has_principal = !s.allow_principals.empty() || !s.deny_principals.empty();
  if (s.operations.empty()) return OperationNames{has_principal ? "ALL" : "ANY"};
  const OperationNames possible = operations_of_type(resource_type);
  OperationNames names;
  for (const std::string& given : s.operations) {
    const int8_t number = acl_number(AclField::kOperation, given);
    const std::string_view name = acl_name(AclField::kOperation, number);
    if (number == kAclUnknown || (adding && name != "ALL" && !possible.contains(name)))
      return invalid_request(fmt::format(
          "--operation {}: a resource of type {} has the operations ALL, {}{}", given,
          acl_name(AclField::kResourceType, resource_type), fmt::join(possible, ", "),
          number == kAclUnknown ? config::did_you_mean(given, config::Words(possible.begin(), possible.end()))
                                : ""));
    names.insert(name);
  }
  return names;
}

void add_entries(AclFilter entry, int8_t permission_type, const AclSelection::Names& principals,
                 const AclSelection::Names& hosts, std::vector<AclFilter>& entries) {
  entry.permission_type = permission_type;
  for (const std::string& principal : principals) {
    entry.principal = principal;
    entry.host = "*";
    if (hosts.empty()) entries.push_back(entry);
    for (const std::string& host : hosts) {
      entry.host = host;
      entries.push_back(entry);
    }
  }
}

Result<std::vector<AclFilter>> selected_entries(const AclSelection& s, bool adding) {
  TRY(check_principals(s));
  TRY(check_roles(s));
  TRY_ASSIGN(const auto resources, selected_resources(s));
  if (resources.empty())
    return invalid_request(
        "give a resource: --topic, --group, --cluster, --transactional-id, --delegation-token or "
        "--user-principal");
  std::vector<AclFilter> entries;
  for (AclFilter entry : resources) {
    TRY_ASSIGN(const OperationNames operations, selected_operations(s, entry.resource_type, adding));
    for (const std::string_view operation : operations) {
      entry.operation = acl_number(AclField::kOperation, operation);
      if (s.allow_principals.empty() && s.deny_principals.empty()) entries.push_back(entry);
      add_entries(entry, kAclAllow, s.allow_principals, s.allow_hosts, entries);
      add_entries(entry, kAclDeny, s.deny_principals, s.deny_hosts, entries);
    }
  }
  return entries;
}

}  // namespace

Result<std::vector<StandardAcl>> acls_to_add(const AclSelection& selection) {
  TRY_ASSIGN(const auto entries, selected_entries(selection, true));
  std::set<StandardAcl> acls;
  for (const AclFilter& e : entries) {
    if (!e.principal) return invalid_request("give --allow-principal or --deny-principal");
    if (e.pattern_type != kAclPatternLiteral && e.pattern_type != kAclPatternPrefixed)
      return invalid_request("to add ACLs, --resource-pattern-type must be literal or prefixed");
    acls.insert({e.resource_type, std::string(*e.resource_name), e.pattern_type, std::string(*e.principal),
                 std::string(*e.host), e.operation, e.permission_type});
  }
  return std::vector(acls.begin(), acls.end());
}

Result<std::vector<AclFilter>> filters_to_remove(const AclSelection& selection) {
  return selected_entries(selection, false);
}

Result<std::vector<AclFilter>> filters_to_list(const AclSelection& selection) {
  TRY(check_principals(selection));
  TRY_ASSIGN(auto resources, selected_resources(selection));
  if (resources.empty())
    resources.push_back({.pattern_type = acl_number(AclField::kPatternType, selection.pattern_type)});
  if (selection.principals.empty()) return resources;
  std::vector<AclFilter> filters;
  for (AclFilter filter : resources) {
    for (const std::string& principal : selection.principals) {
      filter.principal = principal;
      filters.push_back(filter);
    }
  }
  return filters;
}

}  // namespace moldau::cli
