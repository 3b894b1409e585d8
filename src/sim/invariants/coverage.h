// What a long run of whole clusters must reach: the simulator's rare events, and each path that the product marks with reached().
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace moldau::sim {

inline constexpr uint64_t kSeedsOfLongRun = 2'000;

// Elections keep an incomplete replica from leading in nearly all seeds, so a scenario must reach this path instead.
inline constexpr std::string_view kPathOfOldCopyLeads = "a follower refuses to truncate committed records";

// The required counters that are absent from `counters` or 0, sorted.
std::vector<std::string> never_reached(const std::map<std::string, int64_t, std::less<>>& counters);

}  // namespace moldau::sim
