#include "replication/start/placement.h"

#include <gtest/gtest.h>

#include <utility>

namespace moldau {
namespace {

using enum LogAction;
using LedBy = PlacementFacts::LedBy;

template <class Check>
void for_every_input(const Check& check) {
  for (uint8_t state = 0; state <= std::to_underlying(LogState::kLost); ++state)
    for (const LedBy leader : {LedBy::kNone, LedBy::kSelf, LedBy::kOther})
      for (unsigned bits = 0; bits < 512; ++bits) {
        const auto bit = [&](unsigned n) { return (bits >> n & 1U) != 0; };
        const PlacementFacts facts{bit(0), leader, bit(1), bit(2), bit(3),
                                   bit(4), bit(5), bit(6), bit(7), bit(8)};
        SCOPED_TRACE(testing::Message() << "state " << int{state} << ", facts " << bits);
        check(static_cast<LogState>(state), facts, next_action(static_cast<LogState>(state), facts));
      }
}

bool creates(LogAction action) {
  return action == kCreate || action == kQueue;
}

bool opens(LogAction action) {
  return creates(action) || action == kLoad || action == kPromote;
}

TEST(Placement, OpensOneLogForAName) {
  for_every_input([](LogState state, const PlacementFacts& facts, LogAction action) {
    if (!opens(action)) return;
    EXPECT_TRUE(facts.assigned && !facts.name_busy && !facts.other_logs);
    EXPECT_TRUE(state != LogState::kHosted && state != LogState::kOpening && state != LogState::kLost);
  });
}

TEST(Placement, CreatesNoLogInPlaceOfOneThatMayExist) {
  for_every_input([](LogState, const PlacementFacts& facts, LogAction action) {
    if (!creates(action)) return;
    EXPECT_FALSE(facts.own_log || facts.future || (facts.starting && facts.unopened_directory));
    EXPECT_FALSE(facts.missing && facts.leader == LedBy::kNone);
  });
}

TEST(Placement, RemovesOnlyWhatIsNotAssignedAndTouchesNothingOfAMissingLog) {
  for_every_input([](LogState state, const PlacementFacts& facts, LogAction action) {
    EXPECT_EQ(action == kRemove, !facts.assigned && state == LogState::kHosted);
    if (action == kForget) EXPECT_FALSE(facts.assigned);
    if (facts.missing && facts.leader == LedBy::kNone && !facts.own_log && !facts.future)
      EXPECT_NE(action, kSetAside);
  });
}

TEST(Placement, LeavesNoAssignedReplicaWithoutAStateAndNoLeaderInTheBackground) {
  for_every_input([](LogState state, const PlacementFacts& facts, LogAction action) {
    if (!facts.assigned) return;
    if (state == LogState::kAbsent) EXPECT_NE(action, kNone);
    if (facts.leader == LedBy::kSelf || facts.starting) EXPECT_NE(action, kQueue);
    if (facts.leader == LedBy::kSelf && action == kNone)
      EXPECT_TRUE(state == LogState::kHosted || state == LogState::kLost);
  });
}

TEST(Placement, ARequestedDirectoryComesBeforeTheAssignedOne) {
  EXPECT_EQ(choose_directory({1, 2, 3}), 1U);
  EXPECT_EQ(choose_directory({std::nullopt, 2, 3}), 2U);
  EXPECT_EQ(choose_directory({std::nullopt, std::nullopt, 3}), 3U);
}

}  // namespace
}  // namespace moldau
