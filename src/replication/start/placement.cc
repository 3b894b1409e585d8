#include "replication/start/placement.h"

namespace moldau {
namespace {

using LedBy = PlacementFacts::LedBy;

LogAction unassigned_action(LogState state) {
  switch (state) {
    case LogState::kAbsent: return LogAction::kNone;
    case LogState::kOpening: return LogAction::kAwaitOpening;
    case LogState::kHosted: return LogAction::kRemove;
    default: return LogAction::kForget;
  }
}

// Other directories of its name stay while it is missing: one of them may be the log, with a damaged topic id.
LogAction opening_action(const PlacementFacts& facts) {
  if (facts.name_busy) return LogAction::kKeepOffline;
  if (facts.own_log) return facts.other_logs ? LogAction::kSetAside : LogAction::kLoad;
  if (facts.kept_log) return facts.other_logs ? LogAction::kSetAside : LogAction::kMoveBack;
  if (facts.starting && facts.unopened_directory) return LogAction::kLose;
  if (facts.missing && facts.leader == LedBy::kNone) return LogAction::kKeepMissing;
  if (facts.future) return facts.other_logs ? LogAction::kSetAside : LogAction::kPromote;
  if (facts.other_logs) return LogAction::kSetAside;
  if (facts.lacks_store) return LogAction::kKeepOffline;
  return facts.starting || facts.leader == LedBy::kSelf ? LogAction::kCreate : LogAction::kQueue;
}

}  // namespace

LogAction next_action(LogState state, const PlacementFacts& facts) {
  if (!facts.assigned) return unassigned_action(state);
  const bool leads = facts.leader == LedBy::kSelf;  // clients must find the log once they see the image
  switch (state) {
    case LogState::kHosted:
    case LogState::kLost: return LogAction::kNone;
    case LogState::kOpening: return leads ? LogAction::kAwaitOpening : LogAction::kNone;
    case LogState::kQueued: return leads ? opening_action(facts) : LogAction::kNone;
    default: return opening_action(facts);
  }
}

}  // namespace moldau
