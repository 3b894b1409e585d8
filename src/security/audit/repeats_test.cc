#include "security/audit/repeats.h"

#include <gtest/gtest.h>

namespace moldau::audit {
namespace {

TEST(AuditRepeats, AFloodIsBoundedAndCountedAndHidesNoSuccess) {
  Repeats repeats;
  int64_t written = 0;
  for (int i = 0; i < 10'000; ++i)
    written +=
        repeats.absorb({.kind = Kind::kDenial, .resource = std::to_string(i % 2000), .result = "DENIED"}) ? 0
                                                                                                          : 1;
  EXPECT_EQ(written, Repeats::kMaxDifferent);
  EXPECT_FALSE(repeats.absorb({.kind = Kind::kLogin, .result = "OK"}));
  const std::vector<Event> counted = repeats.end_interval();
  EXPECT_EQ(counted.size(), Repeats::kMaxDifferent + 1);
  for (const Event& event : counted) written += event.count;
  EXPECT_EQ(written, 10'000);
  EXPECT_FALSE(repeats.absorb(counted.front()));
  EXPECT_TRUE(repeats.end_interval().empty());
}

}  // namespace
}  // namespace moldau::audit
