// Why the active controller refuses a broker's registration, in a sentence for who has to act on it. Its answer to another node has
// only the code: that one finds the cause in its own image.
#pragma once
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "metadata/cluster_image.h"

namespace moldau {

// INVALID_REGISTRATION: another broker is registered with one of its directories.
inline Status check_own_directories(const ClusterImage& image, BrokerId broker,
                                    const std::vector<Uuid>& directories) {
  Status own;
  const std::set<Uuid> wanted(directories.begin(), directories.end());
  image.brokers().for_each([&](BrokerId other, const BrokerRegistration& registered) {
    if (other == broker || !own) return;
    const auto shared =
        std::ranges::find_if(registered.log_dirs, [&](const Uuid& id) { return wanted.contains(id); });
    if (shared == registered.log_dirs.end()) return;
    own = fail(ErrorCode::kInvalidRegistration,
               "broker " + std::to_string(broker.value) + " has a directory with directory.id=" +
                   shared->text() + ", which broker " + std::to_string(other.value) +
                   " is registered with: one directory is a copy of the other. To give the copy a new id at "
                   "its next start, run: sed -i '/^directory.id=/d' DIRECTORY/meta.properties");
  });
  return own;
}

// INCONSISTENT_CLUSTER_ID. `cluster`: the controller's; empty: not known.
inline Status check_same_cluster(BrokerId broker, std::string_view its_cluster, std::string_view cluster) {
  if (its_cluster == cluster) return {};
  const std::string name(cluster.empty() ? "ID" : cluster);
  return fail(ErrorCode::kInconsistentClusterId,
              "broker " + std::to_string(broker.value) + " belongs to cluster " + std::string(its_cluster) +
                  ", but the active controller belongs to " +
                  (cluster.empty() ? "another cluster" : "cluster " + name) +
                  ". Configure the broker with the controllers of its own cluster, or format empty "
                  "directories for the controller's cluster: moldau storage format --cluster-id " +
                  name + " --config FILE");
}

}  // namespace moldau
