// What a broker does next with one replica's log, and in which log directory it creates one
// (docs/internals/trusted-logs.md). Pure.
//
// Invariants
//   one log for a name  a log is opened only when no other directory has its name, and no work on that name is under way
//   missing is not new  a missing log is created again only when its partition has a leader: another replica, or this one by an
//                       unclean election
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>

namespace moldau {

enum class LogState : uint8_t {
  kAbsent,
  kQueued,   // for creation in the background
  kOpening,  // it is being loaded or created, or its name is being cleared
  kHosted,
  kMissing,  // offline until its disk returns or its partition has a leader
  kOffline,  // until a later attempt
  kLost,     // in a directory that has failed; offline until the next start
};

enum class LogAction : uint8_t {
  kNone,
  kAwaitOpening,
  kRemove,
  kForget,
  kSetAside,  // the other directories of its name; then decide again
  kLoad,
  kPromote,   // a future directory, and load it
  kMoveBack,  // the kept log of an undeleted topic, and load it
  kCreate,
  kQueue,
  kKeepMissing,
  kKeepOffline,
  kLose,
};

struct PlacementFacts {
  enum class LedBy : uint8_t { kNone, kSelf, kOther };
  bool assigned = false;  // the metadata gives the replica to this broker
  LedBy leader = LedBy::kNone;
  bool starting = false;   // the first image is being applied
  bool name_busy = false;  // another log of its name is being renamed or created
  // ---- what the start has found under its name
  bool own_log = false;
  bool other_logs = false;  // of another topic, or stale copies
  bool future = false;
  bool unopened_directory = false;  // one of log.dirs could not be opened, and may have it
  bool missing = false;             // by its verdict, and the controller can give it up on request
  bool lacks_store = false;         // its topic is tiered, and this broker has no remote store
  bool kept_log = false;            // from before its topic was deleted
};

LogAction next_action(LogState state, const PlacementFacts& facts);

// Indexes of log directories.
struct DirectoryChoices {
  std::optional<size_t> requested;  // by AlterReplicaLogDirs, if it works
  std::optional<size_t> assigned;   // by the metadata, even if it has failed: the log may be there
  size_t emptiest = 0;
};

constexpr size_t choose_directory(const DirectoryChoices& choices) {
  return choices.requested.value_or(choices.assigned.value_or(choices.emptiest));
}

}  // namespace moldau
