// The groups among a cluster's facts. Each function takes a few round trips however many groups there are, because applications are
// down meanwhile.
#pragma once
#include "operations/mirror/cluster_facts.h"

namespace moldau::client {

// Keeps the offsets in the partitions of `facts.ranges`.
Status read_all_groups(Cluster& cluster, const mirror::NameFilter& filter, std::set<std::string> expected,
                       ClusterFacts& facts);
// ListGroups silently leaves out the groups that the user may not describe. Passes if the mirror selects its groups.
Status check_sees_all_groups(Cluster& source, const MirrorStatus& status);
Result<ClusterFacts> read_group_facts(Cluster& cluster, const MirrorStatus& status);  // needs no leaders
// A group whose members consume some of the topics; empty if there is none.
Result<std::string> find_consuming_group(Cluster& cluster, const MirrorStatus& status,
                                         const ClusterFacts& facts);
// Describes the first share group that has unfinished records in the topics; empty if there is none.
std::string find_share_backlog(Cluster& cluster, const ClusterFacts& facts);
// Starts the share groups, which have no backlog in the source, at the ends of the copies.
Status finish_share_groups(Cluster& local, Cluster& source, const ClusterFacts& facts);
// Those with offsets that the source lacks: trials, or copies that the source has deleted since.
std::vector<std::string> groups_only_here(const ClusterFacts& source, const ClusterFacts& local);
// `group` has offsets in the source. If it runs here, it may be ahead.
std::optional<MirrorDifference> compare_group_facts(const std::string& group, const MirrorStatus& status,
                                                    const ClusterFacts& source, const ClusterFacts& local);

}  // namespace moldau::client
