#include "replication/start/verdict.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

namespace moldau {
namespace {

using enum Completeness;

// Every combination, with offsets below, at and above the log end 5.
std::vector<ReplicaEvidence> all_evidence() {
  std::vector<ReplicaEvidence> all{{}};
  const auto vary = [&]<class T>(T ReplicaEvidence::*field,
                                 std::initializer_list<std::type_identity_t<T>> values) {
    for (ReplicaEvidence evidence : std::exchange(all, {}))
      for (const T& value : values) {
        evidence.*field = value;
        all.push_back(evidence);
      }
  };
  vary(&ReplicaEvidence::claim, {StopClaim::kNone, StopClaim::kSynced, StopClaim::kCrash, StopClaim::kClean});
  vary(&ReplicaEvidence::log_end, {std::nullopt, Offset(0), Offset(5)});
  for (const auto field : {&ReplicaEvidence::high_watermark, &ReplicaEvidence::recovery_point})
    vary(field, {std::nullopt, Offset(0), Offset(3), Offset(5), Offset(9)});
  for (const auto field : {&ReplicaEvidence::witnessed_end, &ReplicaEvidence::witnessed_high_watermark})
    vary(field, {Offset(0), Offset(5), Offset(9)});
  vary(&ReplicaEvidence::listed_end, {Offset(0), Offset(9)});
  for (const auto field :
       {&ReplicaEvidence::directory_gone, &ReplicaEvidence::partial_copy, &ReplicaEvidence::set_aside,
        &ReplicaEvidence::unverified, &ReplicaEvidence::damaged, &ReplicaEvidence::differs_from_witness})
    vary(field, {false, true});
  return all;
}

TEST(ReplicaVerdict, OnlyAProvenLogIsCompleteAndOnlyAProvenLossIsIncomplete) {
  for (const ReplicaEvidence& e : all_evidence()) {
    const ReplicaVerdict verdict = judge_replica(e);
    const Offset end = e.log_end.value_or(Offset(0));
    const bool lacks_records = e.high_watermark > end || e.witnessed_high_watermark > end ||
                               e.witnessed_end > end || e.listed_end > end;
    const bool has_sign_of_loss = lacks_records || e.partial_copy;
    if (has_sign_of_loss) ASSERT_EQ(verdict.completeness, kIncomplete);
    if (verdict.completeness == kIncomplete)
      ASSERT_TRUE(has_sign_of_loss || e.recovery_point > end ||
                  ((e.directory_gone || e.set_aside) && !e.log_end));
    if (verdict.completeness == kComplete) {
      ASSERT_TRUE(e.claim == StopClaim::kCrash || (e.claim == StopClaim::kClean && e.recovery_point == end));
      ASSERT_FALSE(e.damaged || e.unverified || e.differs_from_witness || e.directory_gone ||
                   verdict.refutes_claim);
    }
    ASSERT_GE(verdict.known_end, verdict.committed);
    ASSERT_GE(verdict.committed, e.high_watermark.value_or(Offset(0)));
    ASSERT_EQ(verdict.missing,
              !e.log_end && (e.directory_gone || e.set_aside || verdict.known_end > Offset(0)));
  }
}

TEST(ReplicaVerdict, LosingACheckpointEntryNeverMakesALogCompleteAfterACleanStop) {
  for (const ReplicaEvidence& e : all_evidence())
    if (e.claim == StopClaim::kClean && (!e.high_watermark || !e.recovery_point))
      ASSERT_NE(judge_replica(e).completeness, kComplete);
}

TEST(ReplicaVerdict, NoIncompleteReplicaStaysElectable) {
  for (const ReplicaEvidence& e : all_evidence()) {
    const ReplicaVerdict verdict = judge_replica(e);
    for (unsigned bits = 0; bits < 32; ++bits) {
      const auto bit = [&](unsigned n) { return (bits >> n & 1U) != 0; };
      const ReplicaStanding standing{bit(0), bit(1), bit(2), bit(3), bit(4)};
      const bool reports = must_report_loss(e, verdict, standing);
      if (verdict.completeness == kComplete) ASSERT_FALSE(reports);
      const bool is_unelectable = reports || e.directory_gone;
      if (verdict.completeness == kIncomplete && standing.replicated && standing.compares_logs)
        ASSERT_TRUE(is_unelectable);
      if (verdict.missing && standing.settles_conflicts) ASSERT_TRUE(is_unelectable);
      if (!standing.replicated && e.log_end) ASSERT_FALSE(reports) << "the only copy goes on, however short";
      if (e.directory_gone && !e.partial_copy && standing.settles_conflicts) ASSERT_FALSE(reports);
    }
  }
}

TEST(ReplicaVerdict, UsualStarts) {
  const auto after = [](StopClaim claim, int64_t recovery_point) {
    return judge_replica({.claim = claim,
                          .log_end = Offset(5),
                          .high_watermark = Offset(3),
                          .recovery_point = Offset(recovery_point)})
        .completeness;
  };
  EXPECT_EQ(after(StopClaim::kClean, 5), kComplete);
  EXPECT_EQ(after(StopClaim::kCrash, 0), kComplete);
  EXPECT_EQ(after(StopClaim::kSynced, 0), kUnknown);
  EXPECT_EQ(after(StopClaim::kNone, 0), kUnknown);
  EXPECT_EQ(after(StopClaim::kClean, 9), kIncomplete);
  EXPECT_EQ(after(StopClaim::kSynced, 9), kUnknown) << "a truncation may not have been checkpointed";
}

}  // namespace
}  // namespace moldau
