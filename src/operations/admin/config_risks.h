// What a change of configurations may lose or delete.
#pragma once
#include "operations/admin/configs.h"

namespace moldau::client {

// Half a sentence, or empty if the change weakens nothing. Pure.
std::string_view loss_by_change(std::string_view key, const std::string& before, const std::string& after);
// A sentence for each such change. `before` are the resource's entries. Pure.
std::vector<std::string> durability_warnings(std::span<const ConfigChange> changes,
                                             const std::vector<ConfigEntry>& before);

// A sentence for each topic that has records which a new retention or cleanup policy deletes, with their number. A change of a
// broker's key counts for all topics that inherit it. A topic whose offsets cannot be read gets a sentence too, and one whose change the cluster refuses gets none.
Result<std::vector<std::string>> losses_of_records(Cluster& cluster,
                                                   std::span<const ResourceChanges> resources, WallMs now);

}  // namespace moldau::client
