#include "config/reset_duration.h"

#include <gtest/gtest.h>

#include <string>

namespace moldau::config {
namespace {

TEST(ResetDuration, HasJavasGrammar) {
  EXPECT_EQ(parse_reset_duration("by_duration:P1DT2H3M4.5S"), from_ms(93'784'500));
  EXPECT_EQ(parse_reset_duration("by_duration:pt1h-30m"), from_ms(1'800'000));
  EXPECT_EQ(parse_reset_duration("by_duration:P999999999D"), kForever);
  for (const std::string wrong :
       {"", "P", "PT", "P1DT", "P1W", "P1H", "PT1S1M", "PT1.5H", "PT1..S", "-PT1S", "1h"})
    EXPECT_EQ(parse_reset_duration("by_duration:" + wrong), std::nullopt) << wrong;
}

}  // namespace
}  // namespace moldau::config
