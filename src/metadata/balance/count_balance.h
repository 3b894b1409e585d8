// The planner's stages that go by numbers of replicas and leaders (planner.h has their properties). Without the goal `counts`,
// they copy no further replica, and reorder only partitions that change anyway. Pure.
#pragma once
#include "metadata/balance/layout.h"

namespace moldau {

// Returns whether a topic stays uneven for the sake of the totals, which even_leaders() must know.
bool even_replicas(Layout& layout);
void even_leaders(Layout& layout, bool are_topics_held_back);
void spread_failover(Layout& layout);

}  // namespace moldau
