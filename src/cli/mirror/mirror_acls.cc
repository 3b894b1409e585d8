#include <algorithm>

#include "cli/mirror/mirror_checks.h"
#include "cli/mirror/mirror_session.h"
#include "operations/access/acls.h"
#include "operations/access/users.h"
#include "operations/mirror/cluster_facts.h"

namespace moldau::cli {
namespace {

constexpr int8_t kDenyingAcl = 2, kAllowingAcl = 3;

std::vector<StandardAcl> acls_only_in(const AclSet& acls, const AclSet& others, int8_t permission) {
  std::vector<StandardAcl> found;
  // Those for the cluster name the nodes and operators of one side.
  for (const StandardAcl& acl : acls)
    if (acl.permission_type == permission && acl.resource_type != kAclResourceCluster &&
        !others.contains(acl))
      found.push_back(acl);
  return found;
}

Status change_mirrored_acls(Cluster& cluster, const std::vector<StandardAcl>& acls, bool adds) {
  if (acls.empty()) return {};
  std::vector<AclFilter> filters;
  std::ranges::transform(acls, std::back_inserter(filters), exact_filter);
  TRY_ASSIGN(const AclChanges changes, adds ? create_acls(cluster, acls) : delete_acls(cluster, filters));
  return changes.failures.empty() ? Status() : std::unexpected(changes.failures.front());
}

Result<std::vector<std::string>> missing_scram_users(Cluster& source, Cluster& local) {
  TRY_ASSIGN(const Users theirs, find_users(source, {}));
  TRY_ASSIGN(const Users ours, find_users(local, {}));
  std::vector<std::string> missing;
  for (const auto& entry : theirs)
    if (!ours.contains(entry.first)) missing.push_back(entry.first);
  return missing;
}

Status compare_acls_with(Session& session, Cluster& source, const MirrorAclOptions& options) {
  const auto theirs = find_acls(source, {AclFilter()});
  if (!theirs) return fail(theirs.error().code, "in the source: " + theirs.error().message);
  TRY_ASSIGN(const AclSet ours, find_acls(session.cluster, {AclFilter()}));
  Table table{"acls", {"change", "applied", "acl"}, {}};
  int64_t added = 0, removed = 0;
  // In this order, no moment allows more than the state before or the state after.
  for (const auto& [adds, permission] :
       {std::pair(true, kDenyingAcl), {false, kAllowingAcl}, {true, kAllowingAcl}, {false, kDenyingAcl}}) {
    const auto acls =
        adds ? acls_only_in(*theirs, ours, permission) : acls_only_in(ours, *theirs, permission);
    const bool applies = adds ? options.apply : options.remove;
    if (applies) TRY(change_mirrored_acls(session.cluster, acls, adds));
    if (applies) (adds ? added : removed) += std::ssize(acls);
    for (const StandardAcl& acl : acls)
      table.rows.push_back({adds ? "add" : "remove", applies, acl_text(acl)});
  }
  const auto users = missing_scram_users(source, session.cluster);
  if (!users) session.warn(users.error().message);
  print(session.out, session.format,
        Description{{{"missing_users", users ? Cell(*users) : Cell()}}, {std::move(table)}});
  if (options.apply || options.remove)
    session.conclude(fmt::format("Added {} and removed {}.", count_phrase(added, "ACL"), removed));
  return {};
}

}  // namespace

Status compare_mirror_acls(Session& session, const MirrorAclOptions& options) {
  if (options.remove)
    TRY(confirm_mirror_change(
        session, options.yes,
        "This removes the ACLs that the source lacks, also those for topics that are not mirrored."));
  TRY_ASSIGN(const MirrorStatus status, mirror_status(session.cluster, {options.name, {}}));
  return with_mirror_source(session, status, options.source,
                            [&](Cluster& source) { return compare_acls_with(session, source, options); });
}

}  // namespace moldau::cli
