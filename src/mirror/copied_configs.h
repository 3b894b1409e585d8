// The topic configurations that follow the source. Those about replication, flushing and tiering stay local.
#pragma once
#include <array>
#include <vector>

#include "config/properties.h"

namespace moldau::mirror {

// A topic of Moldau shows this key only on request, and only during the pause.
inline constexpr std::string_view kSourcePauseKey = "log.cleanup.paused";

// A new copy gets the source's values of these where they are safer than this cluster's. They do not follow later changes.
inline constexpr std::array<std::string_view, 2> kDurabilityKeys{"min.insync.replicas", "flush.messages"};

std::vector<std::string_view> source_config_keys();  // to ask the source for
// The local values for the source's effective ones. `given` has the operator's values, which replace only those that are invalid here.
config::Properties copied_configs(config::Properties of_source, const config::Properties& given = {});
bool is_valid_here(std::string_view key, std::string_view value);  // for one of the copied keys

}  // namespace moldau::mirror
