// What a start does with the journal that a crash has left. Blocking; the caller has locked the log directory.
#pragma once
#include <map>
#include <span>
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

// Writes the entries of the marked logs in `root` into their segments, syncs those, and replaces the marks. A log that was moved
// by hand gets them from the journal of another of `log_dirs`. May be repeated after a crash or an error.
// Damage counts until remove_journal().
io::IoResult<JournalSummary> replay_journal(io::FileSystem& files, io::Logger& logger,
                                            const std::string& root,
                                            std::span<const std::string> log_dirs = {});
// After the replay of all log directories. Fails if a log in one of those that stay `offline` still needs the journal.
io::IoStatus remove_replayed_journal(io::FileSystem& files, const std::string& root,
                                     std::span<const std::string> offline);
// The ends that a replay would return. Changes nothing.
io::IoResult<std::map<std::string, OffsetAndEpoch>> read_journal_ends(
    io::FileSystem& files, const std::string& root, std::span<const std::string> log_dirs = {});
// When all logs are closed.
io::IoStatus remove_journal(io::FileSystem& files, const std::string& root);

}  // namespace moldau
