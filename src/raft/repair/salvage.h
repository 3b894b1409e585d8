// The intact batches that followed damage in the metadata log. They wait in files named BASE.END.EPOCH.salvage until the gap before
// them is filled, because no other voter may have them intact. EPOCH is that of the record before BASE, or -1 if it is unknown.
// All calls block.
//
// Invariants
//   log matching  a batch is appended again only after a record with the offset and epoch that it followed before
#pragma once
#include <span>

#include "raft/repair/file_survey.h"

namespace moldau {

inline constexpr std::string_view kDamagedSnapshotSuffix = ".damaged";

// Durable.
io::IoStatus write_salvage(io::FileSystem& files, const std::string& directory,
                           std::span<const SurveyedBatch> batches);

struct Salvage {
  Buffer batches;             // that continue the log; may be empty
  Offset gap_end{INT64_MAX};  // if it is: where the next file begins
};
io::IoResult<Salvage> read_salvage(io::FileSystem& files, const std::string& directory,
                                   const OffsetAndEpoch& log_end);

// Also removes damaged snapshots. For a log that is complete and durable again.
io::IoStatus remove_salvage(io::FileSystem& files, const std::string& directory);

}  // namespace moldau
