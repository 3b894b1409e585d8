#include "net/client_meter.h"

#include <gtest/gtest.h>

namespace moldau::net {
namespace {

TEST(ClientMeter, FollowsASteadyRateAndFallsToZero) {
  Instant now{};
  ClientMeter meter(now);
  for (int second = 0; second < 23; ++second) {
    meter.count(now, 100, 7);
    now += std::chrono::seconds(1);
    const ports::ClientRates rates = meter.rates(now);
    EXPECT_DOUBLE_EQ(rates.requests, 1);
    EXPECT_DOUBLE_EQ(rates.bytes_in, 100);
    EXPECT_DOUBLE_EQ(rates.bytes_out, 7);
  }
  EXPECT_DOUBLE_EQ(meter.rates(now + 2 * ClientMeter::kWindow).requests, 0);
}

}  // namespace
}  // namespace moldau::net
