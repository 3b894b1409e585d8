// NodeState: the file "node-state" of one directory, with what a node remembers beside its logs. Blocking.
//
// Each section has its own blocks, envelope and owner, so that a torn or damaged one spares the others. The owners need no lock:
// a write of the synced topics can only set a position back, or keep a journal's damage for longer.
#pragma once
#include <string>
#include <string_view>

#include "io/file_system.h"

namespace moldau {

inline constexpr std::string_view kNodeStateFile = "node-state";

class NodeState {
 public:
  enum class Section : uint8_t { kScrubPosition, kJournalDamage, kAppliedMetadata, kSyncedTopics };

  NodeState(io::FileSystem& files, const std::string& directory)
      : files_(files), directory_(directory), path_(directory + "/" + std::string(kNodeStateFile)) {}

  // kNotFound: the section is empty. Any other error: it is unknown.
  io::IoResult<std::string> read(Section section) const;
  bool journal_damaged() const;  // also if that is unknown

  io::IoStatus set_scrub_position(std::string_view text) const;    // not synced
  io::IoStatus set_applied_metadata(std::string_view text) const;  // likewise
  io::IoStatus set_journal_damaged(bool damaged) const;
  // Atomic. Emptying the section also works on a full disk.
  io::IoStatus set_synced_topics(std::string_view text) const;

  // Removes the three files that release 0.3 has instead. Its synced topics are void, as after any other release.
  io::IoStatus replace_older_files() const;

 private:
  io::IoResult<std::shared_ptr<io::File>> overwrite(Section section, std::string_view text) const;

  io::FileSystem& files_;
  std::string directory_, path_;
};

}  // namespace moldau
