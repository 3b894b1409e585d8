// Clients look for leaders and coordinators on a connection that they already have, so a broker that is cut off would keep
// naming itself. It responds to the first lookups, which tools and the partitions without another replica need.
#pragma once
#include "api/services.h"

namespace moldau::api {

// Its errors then name no leader (KIP-951): librdkafka would take that for fresh metadata, and look up nothing.
inline bool is_cut_off(const Services& services) {
  return services.is_cut_off && *services.is_cut_off;
}

// True if it has closed the connection, so that the client tries another broker.
inline bool send_away_if_cut_off(const Services& services, Call& call) {
  constexpr int kMaxOutdatedLookups = 2;
  int& lookups = call.client().outdated_lookups;
  lookups = is_cut_off(services) ? lookups + 1 : 0;
  if (lookups <= kMaxOutdatedLookups) return false;
  call.close("this broker's metadata may be outdated, so the client should ask another broker");
  return true;
}

}  // namespace moldau::api
