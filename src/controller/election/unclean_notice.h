// The log line of an election that may have lost committed records. Pure.
#pragma once
#include <string>

#include "controller/state/controller_view.h"

namespace moldau {

// Empty unless the change from `before` to `after` is an unclean election. `view` still has the members' reports.
std::string describe_unclean_election(const ControllerView& view, const TopicImage& topic,
                                      PartitionId partition, const PartitionRegistration& before,
                                      const PartitionRegistration& after);

}  // namespace moldau
