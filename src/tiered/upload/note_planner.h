// When a leader writes or removes its leader note, and what follows from the outcome.
#pragma once
#include <algorithm>
#include <optional>

#include "tiered/restore/leader_note.h"

namespace moldau::tiered {

struct NoteState {  // of one partition, during one leader epoch
  std::optional<LeaderNote> stored;
  Offset log_start{-1};  // of the last note that was stored or refused
  bool removed = false;
  std::optional<bool> stops_uploads;  // nullopt until the first update of the note has ended
  // After the store has failed an upload, the note tests it: every failed attempt would add records to the catalog.
  int probes_left = 0;
};

enum class NoteOutcome : uint8_t {
  kDone,
  kFailed,
  kRefused,                // for a lasting reason, such as a full store
  kLaterNote,              // the store has the note of a later epoch
  kLaterNoteStopsUploads,  // it may also have records that this leader lacks
};

// `wanted`: nullopt if there is no note to write; the update then removes the notes.
inline bool note_is_due(const NoteState& state, const std::optional<LeaderNote>& wanted, bool has_segments,
                        bool deletes_remote_data) {
  if (!wanted) return deletes_remote_data && !state.removed;
  return state.probes_left > 0 || state.stops_uploads == true || (wanted != state.stored && has_segments);
}

inline NoteState after_note_update(NoteState state, const std::optional<LeaderNote>& wanted,
                                   NoteOutcome outcome) {
  using enum NoteOutcome;
  const bool done = outcome == kDone;
  if (done || outcome == kRefused) state.log_start = wanted ? wanted->log_start : Offset(-1);
  // An update that fails does not show whether a later note is still there.
  const bool failed = outcome == kFailed || outcome == kRefused;
  state.stops_uploads = failed ? state.stops_uploads == true : outcome == kLaterNoteStopsUploads;
  state.stored = done ? wanted : std::nullopt;
  state.removed = done && !wanted;
  state.probes_left = done ? 0 : std::max(state.probes_left - 1, 0);
  return state;
}

}  // namespace moldau::tiered
