// quorum.required.acks (KIP-250) and min.insync.replicas as nodes read them from the image. See docs/features/quorum-acks.md.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "metadata/cluster_image.h"

namespace moldau {

inline constexpr std::string_view kQuorumRequiredAcks = "quorum.required.acks";

// The topic's own value, or else the cluster's default, which skips internal topics. 0: off.
int32_t quorum_required_acks(const ClusterImage& image, std::string_view topic);
// The same for a topic that is not in the image yet. `own` may be null.
int32_t quorum_required_acks(const ClusterImage& image, std::string_view topic, const std::string* own);

// Whether a ClearElrRecord for its topic changes the partition. Quorum acknowledgements exempt some.
bool is_subject_to_clear_elr(const ClusterImage& image, const PartitionRegistration& partition);

// The topic's min.insync.replicas as `node` applies it, or kMinIsrByReplicas. `configured` is the value in that node's configuration file.
int32_t min_insync_replicas(const ClusterImage& image, std::string_view topic, BrokerId node,
                            int32_t configured);

}  // namespace moldau
