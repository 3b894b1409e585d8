// The metrics of streams groups. Their members and lag are among those of all groups (lag_text.h).
#pragma once
#include "coordinator/group/group_sample.h"

namespace moldau {

std::string streams_text(const std::vector<GroupSample>& groups);

}  // namespace moldau
