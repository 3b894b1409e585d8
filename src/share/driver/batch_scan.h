// Reads a partition's log for a window, and lists the batches. Their checksums are verified, but no records are parsed.
#pragma once
#include <vector>

#include "ports/partitions.h"
#include "share/window.h"

namespace moldau {
class PartitionLane;
}

namespace moldau::delivery {

// Reads at least one batch, and brings the records into memory. `done` gets one outcome, possibly inside the call.
void read_log(PartitionLane& lane, const ports::FetchPart& part, bool read_committed,
              std::shared_ptr<ports::ResponseFiles> files, ports::FetchDone done);

// The whole batches of a read at `wanted.first`, until `wanted.length` offsets are deliverable. The list ends before a batch that
// is unreadable or damaged.
std::vector<LogBatch> scan_batches(const ports::FetchOutcome& read, const Window::Wanted& wanted);

}  // namespace moldau::delivery
