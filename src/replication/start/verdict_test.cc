#include "replication/start/verdict.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

namespace moldau {
namespace {

using enum LogStatus;

constexpr ReplicaStanding kUsualStanding{true, true, true, true};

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
    vary(field, {std::nullopt, Offset(0), Offset(5), Offset(9)});
  for (const auto field : {&ReplicaEvidence::witnessed_end, &ReplicaEvidence::witnessed_high_watermark})
    vary(field, {Offset(0), Offset(5), Offset(9)});
  vary(&ReplicaEvidence::stored, {kComplete, kUnverified, kShort, kReplacement});
  for (const auto field :
       {&ReplicaEvidence::claim_refused, &ReplicaEvidence::directory_gone, &ReplicaEvidence::may_be_outdated,
        &ReplicaEvidence::partial_copy, &ReplicaEvidence::set_aside, &ReplicaEvidence::damaged,
        &ReplicaEvidence::differs_from_witness})
    vary(field, {false, true});
  return all;
}

bool shows_loss(const ReplicaEvidence& e) {
  const Offset end = e.log_end.value_or(Offset(0));
  return e.high_watermark > end || e.witnessed_high_watermark > end || e.witnessed_end > end ||
         e.stored >= kShort || e.partial_copy;
}

TEST(ReplicaVerdict, OnlyAProvenLogIsCompleteAndOnlyAProvenLossIsShort) {
  for (const ReplicaEvidence& e : all_evidence()) {
    const ReplicaVerdict verdict = judge_replica(e, kUsualStanding);
    ASSERT_GE(verdict.status, e.stored);
    ASSERT_GE(verdict.committed, e.high_watermark.value_or(Offset(0)));
    if (verdict.status == kShort) ASSERT_TRUE(shows_loss(e) || e.recovery_point > e.log_end || !e.log_end);
    if (verdict.missing || e.may_be_outdated) ASSERT_EQ(verdict.status, kReplacement);
    ASSERT_EQ(verdict.missing, !e.log_end && (e.directory_gone || e.set_aside || shows_loss(e) ||
                                              e.recovery_point > Offset(0)));
    if (verdict.status != kComplete) continue;
    const bool agrees = e.high_watermark && e.recovery_point == e.log_end.value_or(Offset(0));
    ASSERT_TRUE(e.claim == StopClaim::kCrash || (e.claim == StopClaim::kClean && agrees));
    ASSERT_FALSE(shows_loss(e) || e.claim_refused || e.damaged || e.differs_from_witness ||
                 e.directory_gone || verdict.refutes_claim);
  }
}

bool is_reported_rightly(const ReplicaEvidence& e, const ReplicaStanding& standing) {
  const ReplicaVerdict verdict = judge_replica(e, standing);
  if (verdict.must_report) {
    const bool is_only_copy = !standing.replicated && e.log_end;  // it goes on, however short
    const bool is_awaited = e.directory_gone && !e.partial_copy;
    return verdict.status >= kShort && !is_only_copy && !is_awaited;
  }
  const bool could_be_elected_wrongly = (shows_loss(e) && standing.replicated && standing.compares_logs()) ||
                                        (verdict.missing && standing.has_moldau_rules);
  return !could_be_elected_wrongly || e.directory_gone;
}

TEST(ReplicaVerdict, NoReplicaThatHasLostRecordsStaysElectable) {
  for (const ReplicaEvidence& e : all_evidence())
    for (unsigned bits = 0; bits < 16; ++bits) {
      const auto bit = [&](unsigned n) { return (bits >> n & 1U) != 0; };
      ASSERT_TRUE(is_reported_rightly(e, {bit(0), bit(1), bit(2), bit(3)})) << bits;
    }
}

TEST(ReplicaVerdict, UsualStarts) {
  const auto after = [](StopClaim claim, int64_t recovery_point) {
    return judge_replica({.claim = claim,
                          .log_end = Offset(5),
                          .high_watermark = Offset(3),
                          .recovery_point = Offset(recovery_point)},
                         kUsualStanding)
        .status;
  };
  EXPECT_EQ(after(StopClaim::kClean, 5), kComplete);
  EXPECT_EQ(after(StopClaim::kCrash, 0), kComplete);
  EXPECT_EQ(after(StopClaim::kSynced, 0), kUnverified);
  EXPECT_EQ(after(StopClaim::kNone, 0), kUnverified);
  EXPECT_EQ(after(StopClaim::kClean, 9), kShort);
  EXPECT_EQ(after(StopClaim::kSynced, 9), kUnverified) << "a truncation may not have been checkpointed";
}

}  // namespace
}  // namespace moldau
