// Examines the files that a start depends on: the newest intact snapshot and the log after it. Blocking and read-only.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "io/file_system.h"
#include "raft/fresh_voter.h"

namespace moldau {

struct SurveyedBatch {
  Offset segment;
  int64_t position = 0;
  int64_t size = 0;
  Offset base;
  OffsetAndEpoch end;
  bool is_control = false;
};

struct FileSurvey {
  OffsetAndEpoch snapshot;                     // the newest intact one; offset 0: there is none
  std::vector<std::string> damaged_snapshots;  // the paths of newer ones
  bool damaged_before_snapshot = false;        // in the segment that contains the snapshot's end
  std::vector<SurveyedBatch> batches;          // the intact ones after the snapshot
  size_t usable = 0;                           // so many of them continue the snapshot without a gap
  OffsetAndEpoch usable_end;
  OffsetAndEpoch flushed_end;      // the log is known to have reached this far
  std::optional<VoterSet> voters;  // of the last intact VotersRecord
  std::string file, cause;         // of the first flaw

  // False for a torn tail.
  bool lacks_records() const { return !is_up_to_date(usable_end, flushed_end); }
};

// `flushed`: from FlushedEnd, if the directory has one. `quorum_epoch`: from quorum-state.
io::IoResult<FileSurvey> survey_metadata_files(io::FileSystem& files, const std::string& directory,
                                               const std::optional<OffsetAndEpoch>& flushed,
                                               LeaderEpoch quorum_epoch);

}  // namespace moldau
