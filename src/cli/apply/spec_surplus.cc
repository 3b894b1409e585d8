#include "cli/apply/spec_surplus.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "cli/quota/quota_command.h"
#include "cli/security/acl_selection.h"

namespace moldau::cli {
namespace {

using authorizer::AclOperation;

bool is_allowing(const StandardAcl& acl) {
  return acl_name(AclField::kPermissionType, acl.permission_type) == "ALLOW";
}

bool allows_on_cluster(const StandardAcl& acl) {
  return is_allowing(acl) && acl.resource_type == std::to_underlying(authorizer::ResourceType::kCluster);
}

bool is_in_scope(std::string_view name, const std::vector<std::string>& scope) {
  return scope.empty() || std::ranges::any_of(scope, [name](std::string_view pattern) {
           if (pattern.starts_with("User:")) pattern.remove_prefix(pattern.find(':') + 1);
           return pattern.ends_with('*') ? name.starts_with(pattern.substr(0, pattern.size() - 1))
                                         : name == pattern;
         });
}

// Its user, or else its client id or address. The default of all has no name.
std::string name_in_scope(const QuotaEntity& entity) {
  const auto user = entity.find(kQuotaUser);
  return entity.empty() ? "" : (user != entity.end() ? user : entity.begin())->second.value_or("");
}

// Why each must keep its user and the ACLs that allow it something. Brokers know only their own passwords' users, so any
// principal that has the rights of a node may be one.
std::map<std::string, std::string_view> vital_principals(const ClusterSpec& present,
                                                         const VitalLogins& logins) {
  std::map<std::string, std::string_view> vital{{logins.caller, "this command logs in as it"}};
  for (const std::string& principal : logins.nodes) vital.emplace(principal, "a node logs in as it");
  for (const std::string& principal : logins.super_users) vital.emplace(principal, "it is in super.users");
  for (const auto& [acl, line] : present.acls) {
    const AclOperation operation{acl.operation};
    if (allows_on_cluster(acl) &&
        (operation == AclOperation::kClusterAction || operation == AclOperation::kAll))
      vital.emplace(acl.principal, "it has the rights of a node");
  }
  return vital;
}

void add_surplus_quotas(const ClusterSpec& wanted, const ClusterSpec& present,
                        const std::vector<std::string>& scope, ClusterSpec& surplus) {
  for (const auto& [entity, quota] : present.quotas) {
    if (!is_in_scope(name_in_scope(entity), scope)) continue;
    const auto declared = wanted.quotas.find(entity);
    for (const auto& [key, value] : quota.values)
      if (declared == wanted.quotas.end() || !declared->second.values.contains(key))
        surplus.quotas[entity].values[key] = value;
  }
}

Status remove_acls(Cluster& cluster, const ClusterSpec& surplus, bool allowing) {
  constexpr size_t kPerRequest = 2000;
  std::vector<AclFilter> filters;
  for (const auto& [acl, line] : surplus.acls)
    if (is_allowing(acl) == allowing) filters.push_back(exact_filter(acl));
  for (size_t first = 0; first < filters.size(); first += kPerRequest) {
    const auto some = std::span(filters).subspan(first, std::min(kPerRequest, filters.size() - first));
    TRY_ASSIGN(const AclChanges changes, delete_acls(cluster, {some.begin(), some.end()}));
    if (!changes.failures.empty()) return std::unexpected(changes.failures.front());
  }
  return {};
}

}  // namespace

Surplus find_surplus(const ClusterSpec& wanted, const ClusterSpec& present,
                     const std::vector<std::string>& scope, const VitalLogins& logins) {
  Surplus surplus;
  const auto vital = vital_principals(present, logins);
  std::set<std::string> kept;
  const auto spares = [&](const std::string& principal) {
    const auto found = vital.find(principal);
    if (found != vital.end())
      kept.insert(fmt::format("{} keeps its password and the ACLs that allow it something: {}", principal,
                              found->second));
    return found != vital.end();
  };
  if (wanted.sections.contains("users"))
    for (const auto& [name, user] : present.users)
      if (!wanted.users.contains(name) && is_in_scope(name, scope) && !spares("User:" + name))
        surplus.spec.users[name] = user;
  for (const auto& [acl, line] : present.acls) {
    if (!wanted.sections.contains("acls") || wanted.acls.contains(acl) ||
        !is_in_scope(std::string_view(acl.principal).substr(acl.principal.find(':') + 1), scope))
      continue;
    if (acl.principal == "User:*" && allows_on_cluster(acl))
      kept.insert("User:* keeps its ACLs on the cluster: this command and the nodes may need them");
    else if (!is_allowing(acl) || !spares(acl.principal))
      surplus.spec.acls[acl] = line;
  }
  if (wanted.sections.contains("quotas")) add_surplus_quotas(wanted, present, scope, surplus.spec);
  surplus.kept.assign(kept.begin(), kept.end());
  return surplus;
}

std::string scope_text(const ClusterSpec& wanted, const std::vector<std::string>& scope) {
  std::vector<std::string_view> kinds;
  for (const auto& [section, kind] : {std::pair("users", "users"), {"acls", "ACLs"}, {"quotas", "quotas"}})
    if (wanted.sections.contains(section)) kinds.emplace_back(kind);
  if (kinds.empty()) return {};
  const auto first = std::span(kinds).first(kinds.size() - 1);
  return fmt::format("the {}{}{} of {}", fmt::join(first, ", "), first.empty() ? "" : " and ", kinds.back(),
                     scope.empty() ? "the whole cluster" : fmt::to_string(fmt::join(scope, ", ")));
}

void add_removals(const ClusterSpec& surplus, Table& changes) {
  for (const auto& [name, user] : surplus.users)
    changes.rows.push_back({"delete", "user " + name, {}, {}, {}});
  for (const auto& [acl, line] : surplus.acls)
    changes.rows.push_back({"delete", "ACL", {}, acl_text(acl), {}});
  for (const auto& [entity, quota] : surplus.quotas)
    for (const auto& [key, value] : quota.values)
      changes.rows.push_back({"delete", "quota of " + entity_text(entity), key, fmt::to_string(value), {}});
}

// Denials and quotas go last, so that an interruption leaves nobody with more than before.
Status remove_surplus(Cluster& cluster, const ClusterSpec& surplus) {
  for (const auto& [name, user] : surplus.users) {
    for (const auto& [mechanism, iterations] : user.credentials)
      if (Status done = delete_credential(cluster, name, mechanism);
          !done && done.error().code != ErrorCode::kResourceNotFound)
        return done;
  }
  TRY(remove_acls(cluster, surplus, true));
  TRY(remove_acls(cluster, surplus, false));
  for (const auto& [entity, quota] : surplus.quotas) {
    QuotaChange change{entity, {}};
    for (const auto& entry : quota.values) change.operations.push_back({entry.first, 0, true});
    TRY(change_quotas(cluster, change, entity_text(entity)));
  }
  return {};
}

}  // namespace moldau::cli
