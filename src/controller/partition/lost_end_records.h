// Keeps the entries of metadata/lost_ends.h.
#pragma once
#include "controller/state/controller_view.h"

namespace moldau {

// Whether the change from `before` to `after` elects a leader that may lack committed records.
bool is_unclean_election(const PartitionRegistration& before, const PartitionRegistration& after);

// For an unclean election that results in `elected`. Adds nothing if its leader has not reported its log.
void add_lost_end(const ControllerView& view, const TopicImage& topic, PartitionId index,
                  const PartitionRegistration& elected, RecordBuffer& records);

void remove_lost_ends(const ClusterImage& image, const TopicImage& deleted, RecordBuffer& records);

}  // namespace moldau
