#include "client/consumer/assignors.h"

#include <gtest/gtest.h>

namespace moldau::client {
namespace {

std::string assignment_text(std::string_view assignor, const std::vector<Subscription>& members,
                            const PartitionCounts& counts) {
  std::string text;
  for (const auto& partitions : assign_partitions(assignor, members, counts)) {
    for (const TopicPartitionName& name : partitions) text += name.topic + std::to_string(name.partition);
    text += "|";
  }
  return text;
}

TEST(Assignors, RangeAndRoundRobinRespectSubscriptions) {
  const std::vector<Subscription> members = {{{"a", "b"}}, {{"a"}}, {{"a", "b", "missing"}}, {}};
  const PartitionCounts counts = {{"a", 4}, {"b", 3}, {"missing", 0}, {"unsubscribed", 1}};
  EXPECT_EQ(assignment_text("range", members, counts), "a0a1b0b1|a2|a3b2||");
  EXPECT_EQ(assignment_text("roundrobin", members, counts), "a0a3b1|a1|a2b0b2||");
}

TEST(Assignors, CooperativeMovesAPartitionOnlyAfterItsOwnerRevokedIt) {
  std::vector<Subscription> members = {{{"a"}, {{"a", 0}, {"a", 1}, {"a", 2}, {"a", 3}}, 1}, {{"a"}}};
  EXPECT_EQ(assignment_text("cooperative-sticky", members, {{"a", 4}}), "a2a3||");
  members[0].owned = {{"a", 2}, {"a", 3}};
  EXPECT_EQ(assignment_text("cooperative-sticky", members, {{"a", 4}}), "a2a3|a0a1|");
}

TEST(Assignors, CooperativeIgnoresStaleClaims) {
  const std::vector<Subscription> members = {{{"a"}, {{"a", 0}, {"a", 9}}, 1}, {{"a"}, {{"a", 0}}, 2}};
  EXPECT_EQ(assignment_text("cooperative-sticky", members, {{"a", 2}}), "a1|a0|");
}

}  // namespace
}  // namespace moldau::client
