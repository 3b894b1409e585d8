#include "api/data/last_fetches.h"

#include <gtest/gtest.h>

#include "api/data/fetch_session.h"

namespace moldau::api {
namespace {

TEST(LastFetches, DropsTheOldestWhenTheyAreTooManyClosedOrIdle) {
  LastFetches last(2 * (10 + LastFetches::kOverhead));
  const auto fetch = std::make_shared<FetchSession>();
  const auto keep = [&](Instant now, size_t partitions = 10) {
    auto connection = std::make_shared<std::atomic<bool>>(false);
    last.keep(connection, fetch, partitions, now);
    return connection;
  };
  const auto first = keep({});
  const auto second = keep({});
  const auto third = keep({});
  EXPECT_EQ(last.take(keep({}, 100)), nullptr);
  EXPECT_EQ(last.take(first), nullptr);
  EXPECT_EQ(last.take(third), fetch);
  EXPECT_EQ(last.take(third), nullptr);

  *second = true;
  const auto fourth = keep({});
  EXPECT_EQ(last.take(second), nullptr);
  keep(Instant() + LastFetches::kMaxIdle);
  EXPECT_EQ(last.take(fourth), nullptr);
  EXPECT_EQ(fetch.use_count(), 2);
}

}  // namespace
}  // namespace moldau::api
