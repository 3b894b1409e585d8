// What `moldau apply --prune` removes: the users, ACLs and quotas that a cluster has and the files lack.
#pragma once
#include "cli/apply/cluster_spec.h"

namespace moldau::cli {

struct Surplus {
  ClusterSpec spec;
  std::vector<std::string> kept;  // one sentence for each principal that is spared
};

// Only in the sections that `wanted` has. `scope` has names, or prefixes with a final *; if it is empty, all are meant. No I/O.
Surplus find_surplus(const ClusterSpec& wanted, const ClusterSpec& present,
                     const std::vector<std::string>& scope, const VitalLogins& logins);
// "the users and ACLs of shop-*". Empty if `wanted` has none of the three sections.
std::string scope_text(const ClusterSpec& wanted, const std::vector<std::string>& scope);
void add_removals(const ClusterSpec& surplus, Table& changes);

Status remove_surplus(Cluster& cluster, const ClusterSpec& surplus);

}  // namespace moldau::cli
