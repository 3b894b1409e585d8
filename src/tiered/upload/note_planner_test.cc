#include "tiered/upload/note_planner.h"

#include <gtest/gtest.h>

namespace moldau::tiered {
namespace {

LeaderNote note_starting_at(int64_t log_start) {
  LeaderNote note;
  note.log_start = Offset(log_start);
  return note;
}

TEST(NotePlanner, WritesAChangedNoteOnceThereAreSegments) {
  const LeaderNote note = note_starting_at(5);
  EXPECT_FALSE(note_is_due({}, note, false, false));
  EXPECT_TRUE(note_is_due({}, note, true, false));
  const NoteState state = after_note_update({}, note, NoteOutcome::kDone);
  EXPECT_FALSE(note_is_due(state, note, true, false));
  EXPECT_TRUE(note_is_due(state, note_starting_at(6), true, false));
  EXPECT_TRUE(note_is_due(after_note_update(state, note, NoteOutcome::kFailed), note, true, false));
}

TEST(NotePlanner, RemovesTheNotesOnceIfTheRemoteDataIsDeleted) {
  EXPECT_FALSE(note_is_due({}, std::nullopt, true, false));
  const NoteState failed = after_note_update({}, std::nullopt, NoteOutcome::kFailed);
  EXPECT_TRUE(note_is_due(failed, std::nullopt, true, true));
  const NoteState removed = after_note_update(failed, std::nullopt, NoteOutcome::kDone);
  EXPECT_FALSE(note_is_due(removed, std::nullopt, true, true));
}

TEST(NotePlanner, DeletionsWaitForANoteUnlessTheStoreRefusesIt) {
  const auto start_after = [](NoteOutcome outcome) {
    return after_note_update({}, note_starting_at(5), outcome).log_start;
  };
  EXPECT_EQ(start_after(NoteOutcome::kDone), Offset(5));
  EXPECT_EQ(start_after(NoteOutcome::kRefused), Offset(5));
  EXPECT_EQ(start_after(NoteOutcome::kFailed), Offset(-1));
  EXPECT_EQ(start_after(NoteOutcome::kLaterNote), Offset(-1));
}

TEST(NotePlanner, ALaterNoteStopsUploadsUntilTheStoreShowsOtherwise) {
  const LeaderNote note = note_starting_at(5);
  const NoteState stopped = after_note_update({}, note, NoteOutcome::kLaterNoteStopsUploads);
  EXPECT_TRUE(note_is_due(stopped, note, false, false));
  EXPECT_EQ(after_note_update(stopped, note, NoteOutcome::kFailed).stops_uploads, true);
  EXPECT_EQ(after_note_update(stopped, note, NoteOutcome::kRefused).stops_uploads, true);
  EXPECT_EQ(after_note_update(stopped, note, NoteOutcome::kLaterNote).stops_uploads, false);
  EXPECT_EQ(after_note_update(stopped, note, NoteOutcome::kDone).stops_uploads, false);
  EXPECT_EQ(after_note_update({}, note, NoteOutcome::kFailed).stops_uploads, false);
}

TEST(NotePlanner, ProbesUntilOneSucceedsOrNoneIsLeft) {
  const LeaderNote note = note_starting_at(5);
  NoteState state;
  state.probes_left = 2;
  EXPECT_FALSE(note_is_due(after_note_update(state, note, NoteOutcome::kDone), note, false, false));
  state = after_note_update(state, note, NoteOutcome::kFailed);
  EXPECT_TRUE(note_is_due(state, note, false, false));
  state = after_note_update(state, note, NoteOutcome::kFailed);
  EXPECT_FALSE(note_is_due(state, note, false, false));
}

}  // namespace
}  // namespace moldau::tiered
