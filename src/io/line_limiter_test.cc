#include "io/line_limiter.h"

#include <gtest/gtest.h>

namespace moldau::io {
namespace {

TEST(LineLimiter, LimitsEachCallSiteAndReportsWhatItDropped) {
  LineLimiter limiter;
  const auto noisy = std::source_location::current();
  const auto quiet = std::source_location::current();
  const Instant start(std::chrono::hours(1));
  for (int i = 0; i < LineLimiter::kMaxLines; ++i) EXPECT_EQ(limiter.admit(noisy, start), 0);
  for (int i = 0; i < 7; ++i) EXPECT_EQ(limiter.admit(noisy, start + std::chrono::seconds(9)), std::nullopt);
  EXPECT_EQ(limiter.admit(quiet, start + std::chrono::seconds(9)), 0);
  EXPECT_EQ(limiter.admit(noisy, start + LineLimiter::kInterval), 7);
  EXPECT_EQ(limiter.admit(noisy, start + LineLimiter::kInterval), 0);
}

}  // namespace
}  // namespace moldau::io
