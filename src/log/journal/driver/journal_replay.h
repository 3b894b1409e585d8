// What a start does with the journal that a crash has left. Blocking; the caller has locked the log directory.
#pragma once
#include <map>
#include <string>

#include "base/ids.h"
#include "io/file_system.h"
#include "io/logger.h"

namespace moldau {

struct JournalSummary {
  std::map<std::string, OffsetAndEpoch>
      ends;              // by the name of a log's directory: its records were durable up to here
  bool damaged = false;  // records that were acknowledged as synced may be missing
};

// Writes the entries of marked logs into their segments, syncs those, and removes the journal. May be repeated after a crash or
// an error. A damaged journal is renamed instead, and counts as damage until remove_journal().
io::IoResult<JournalSummary> replay_journal(io::FileSystem& files, io::Logger& logger,
                                            const std::string& root);
// The ends that a replay would return. Changes nothing.
io::IoResult<std::map<std::string, OffsetAndEpoch>> read_journal_ends(io::FileSystem& files,
                                                                      const std::string& root);
// When all logs are closed.
io::IoStatus remove_journal(io::FileSystem& files, const std::string& root);

}  // namespace moldau
