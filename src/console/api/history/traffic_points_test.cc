#include <gtest/gtest.h>

#include "console/api/history/traffic_points.h"

namespace moldau::console {
namespace {

TEST(TrafficPoints, EachBrokerCountsOnceInEachPointOfItsIntervals) {
  TrafficPoints sum;
  sum.add_broker(json::parse(R"({"intervals": [
    {"end_age_ms": 0, "start_age_ms": 10000, "bytes_in": 100, "produce_times": [{"up_to_us": 1000, "count": 90}]},
    {"end_age_ms": 10000, "start_age_ms": 9000000}]})")
                     .value());
  sum.add_broker(json::parse(R"({"intervals": [
    {"end_age_ms": 7000, "start_age_ms": 27000, "bytes_in": 100, "produce_times": [{"up_to_us": 8000, "count": 20}]}]})")
                     .value());
  const json::Array points = sum.to_json();
  ASSERT_EQ(points.size(), 360U);
  EXPECT_TRUE(points[357].at("p50_ms").is_null());
  EXPECT_EQ(points[358].at("bytes_in").as_double(), 5);
  EXPECT_EQ(points[359].at("bytes_in").as_double(), 15);
  EXPECT_EQ(points[359].at("p50_ms").as_double(), 1);
  EXPECT_EQ(points[359].at("p99_ms").as_double(), 8);
}

}  // namespace
}  // namespace moldau::console
