// The group metrics of /metrics. Consumer groups have kafka_exporter's names and labels. Functions of values, for the pool.
#pragma once
#include <string>
#include <vector>

#include "coordinator/group/driver/high_watermark_lookup.h"
#include "coordinator/group/driver/share_state_calls.h"
#include "coordinator/group/group_sample.h"
#include "coordinator/group/lag/age_lookup.h"

namespace moldau {

// The initialized partitions of the share groups. The result points into `groups`.
std::vector<ShareStateCalls::Target> share_partitions(const std::vector<GroupSample>& groups);
// Fills in the topics of the share groups. `summaries` is empty, or has one entry for each of share_partitions().
void add_share_offsets(std::vector<GroupSample>& groups,
                       const std::vector<ShareStateCalls::Summary>& summaries, const ClusterImage& image);

// Removes the offsets of partitions that `image` does not have, and sets the ids of the remaining topics. Returns one query for
// each remaining partition that has a leader, however many groups consume it.
QueriesByLeader resolve_partitions(std::vector<GroupSample>& groups, const ClusterImage& image);

// A lag without a high watermark is left out, and so is the sum that it belongs to. A topic's age needs those of all its partitions.
// The series of partitions take at most `max_bytes`, and so do the others. A group's series of either kind fit whole or are left out.
std::string lag_text(const std::vector<GroupSample>& groups, const HighWatermarks& high_watermarks,
                     const AgesByPosition& ages, size_t max_bytes);

std::string group_states_text(const std::vector<GroupSample>& groups);

}  // namespace moldau
