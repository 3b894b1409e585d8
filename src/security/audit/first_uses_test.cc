#include "security/audit/first_uses.h"

#include <gtest/gtest.h>

namespace moldau::audit {
namespace {

TEST(FirstUses, ReportsAKeyOnceInEachInterval) {
  using std::chrono::seconds;
  FirstUses uses(seconds(10));
  const Instant start{seconds(100)};
  EXPECT_TRUE(uses.is_first(1, start));
  EXPECT_TRUE(uses.is_first(2, start));
  EXPECT_FALSE(uses.is_first(1, start + seconds(9)));
  EXPECT_TRUE(uses.is_first(1, start + seconds(10)));
  EXPECT_FALSE(uses.is_first(1, start + seconds(9))) << "a fetch that has waited does not begin an interval";
}

}  // namespace
}  // namespace moldau::audit
