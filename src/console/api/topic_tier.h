// The local and remote bytes of a tiered topic's partitions, from their leaders.
#pragma once
#include <map>

#include "client/topics.h"
#include "console/api/call.h"
#include "console/api/warnings.h"

namespace moldau::console {

bool is_tiered_topic(const Call& call, const std::string& topic);

// By partition. Empty if the topic is not tiered, or the user may not describe the cluster.
std::map<int32_t, json::Value> find_page_tiers(const Call& call, const client::TopicInfo& page,
                                               Warnings& warnings);

}  // namespace moldau::console
