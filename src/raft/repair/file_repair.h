// Takes damage out of the files of the metadata log before they are opened. Blocking. After a crash, the next call continues.
//
//   a damaged snapshot          is set aside; an older one, or the log, replaces it
//   damage below the snapshot   the log restarts at the snapshot's end
//   damage above the snapshot   the log is truncated there. Later batches are salvaged, and FlushedEnd keeps the former end
//
// The only voter has nowhere to fetch from. In the last case it gets an error, and no file changes.
#pragma once
#include <optional>

#include "io/runtime.h"
#include "ports/damage.h"
#include "raft/driver/raft_options.h"

namespace moldau {

// Returns the damage that it has found. A running node passes `flushed`, as it knows it. Its log then restarts at the newest
// snapshot in any case, because older files are not examined.
Result<std::optional<ports::Damage>> repair_metadata_files(io::Runtime& runtime, const RaftOptions& options,
                                                           const std::optional<OffsetAndEpoch>& flushed = {});

std::string describe_metadata_damage(const ports::Damage& damage);

}  // namespace moldau
