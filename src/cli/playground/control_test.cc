#include "cli/playground/control.h"

#include <gtest/gtest.h>

namespace moldau::cli::playground {
namespace {

using enum NodeState;

Snapshot with_states(NodeState one, NodeState two, NodeState three) {
  return {{}, {{{one, 11}, {two, 12}, {three, 0}}}, "token"};
}

TEST(PlaygroundControl, MessagesSurviveEncoding) {
  EXPECT_EQ(decode_request(encode_request({Verb::kPause, 3})), (Request{Verb::kPause, 3}));
  EXPECT_EQ(decode_request(encode_request({})), Request{});
  const Snapshot snapshot = with_states(kRunning, kPaused, kFailed);
  EXPECT_EQ(decode_response(encode_response(snapshot)).value(), snapshot);
  EXPECT_EQ(decode_response(encode_response(invalid_request("not now"))).error().message, "not now");
}

TEST(PlaygroundControl, ASingleNodeHasItsOwnPortsAndIsAMajority) {
  const Snapshot snapshot{{.chosen = {{7, 5, 9}}}, {{{kStarting, 11}}}};
  EXPECT_EQ(decode_response(encode_response(snapshot)).value(), snapshot);
  EXPECT_EQ(progress_of({Verb::kStart, 1}, snapshot), Progress::kPending);
}

TEST(PlaygroundControl, OnlyTheThreeNodesCanBeNamed) {
  for (const char* text : {"", "kill", "kill 0", "kill -1", "kill 4", "kill 12345", "kill 1 ", "reboot 1"})
    EXPECT_FALSE(decode_request(text)) << text;
  for (const char* text :
       {"", "ok", "ok 9092 9404 0 running 1", "ok 9092 9404 0 running 1 flying 2 running 3"})
    EXPECT_FALSE(decode_response(text)) << text;
}

TEST(PlaygroundControl, ANodeWithoutAProcessIsNeverSignalled) {
  for (const NodeState state : {kStopped, kKilled, kFailed}) {
    EXPECT_FALSE(needs_action({Verb::kStop, 1}, state).value());
    EXPECT_FALSE(needs_action({Verb::kKill, 1}, state).value());
    EXPECT_FALSE(needs_action({Verb::kPause, 1}, state).has_value());
    EXPECT_FALSE(needs_action({Verb::kResume, 1}, state).has_value());
    EXPECT_TRUE(needs_action({Verb::kStart, 1}, state).value());
  }
}

TEST(PlaygroundControl, RepeatedRequestsDoNothing) {
  EXPECT_FALSE(needs_action({Verb::kStart, 1}, kRunning).value());
  EXPECT_FALSE(needs_action({Verb::kPause, 1}, kPaused).value());
  EXPECT_FALSE(needs_action({Verb::kResume, 1}, kRunning).value());
  EXPECT_TRUE(needs_action({Verb::kStop, 1}, kPaused).value());
  EXPECT_EQ(needs_action({Verb::kStart, 2}, kPaused).error().message,
            "node 2 is paused; run `moldau playground resume 2`");
}

TEST(PlaygroundControl, StartWaitsOnlyIfTheNodeCanBecomeReady) {
  const Request start{Verb::kStart, 1};
  EXPECT_EQ(progress_of(start, with_states(kStarting, kRunning, kStopped)), Progress::kPending);
  EXPECT_EQ(progress_of(start, with_states(kStarting, kPaused, kStopped)), Progress::kNeedsMajority);
  EXPECT_EQ(progress_of(start, with_states(kRunning, kRunning, kStopped)), Progress::kDone);
  EXPECT_EQ(progress_of(start, with_states(kFailed, kRunning, kStopped)), Progress::kEnded);
  EXPECT_EQ(progress_of({Verb::kStop, 1}, with_states(kStopping, kRunning, kStopped)), Progress::kPending);
}

TEST(PlaygroundLayout, PortRangesAndOverridesAreChecked) {
  EXPECT_TRUE(check_ports({}));
  for (const Ports& ports : {Ports{100, 107}, Ports{104, 100}, Ports{65529, 1}})
    EXPECT_TRUE(check_ports(ports));
  for (const Ports& ports :
       {Ports{100, 106}, Ports{103, 100}, Ports{65530, 1}, Ports{0, 100}, Ports{1, INT32_MAX}})
    EXPECT_FALSE(check_ports(ports));
  EXPECT_TRUE(check_overrides({"num.partitions=3"}));
  EXPECT_EQ(console_token({"num.partitions=3"}, "t"), "t");
  EXPECT_EQ(console_token({"moldau.console.token=u"}, "t"), "u");
  EXPECT_EQ(console_token({"moldau.console.enable=true", "moldau.console.enable = False"}, "t"), "");
  for (const char* text : {"num.partitions", "=3", " log.dirs =/var/lib/moldau", "listeners=PLAINTEXT://:1"})
    EXPECT_FALSE(check_overrides({text})) << text;
}

}  // namespace
}  // namespace moldau::cli::playground
