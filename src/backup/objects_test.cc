#include "backup/objects.h"

#include <gtest/gtest.h>

namespace moldau::backup {
namespace {

Point small_point() {
  Point point{.cluster_id = "cluster", .time_ms = 5};
  point.topics.emplace_back().name = "orders";
  point.topics.back().partitions.emplace_back();
  point.groups.emplace_back().positions.emplace_back();
  return point;
}

TEST(BackupObjects, EachChangedOrMissingByteIsNoticed) {
  const std::string object = encode_object(small_point());
  EXPECT_EQ(decode_point(as_bytes(object)).value()->topics.at(0).name, "orders");
  for (size_t i = 0; i < object.size(); ++i) {
    std::string changed = object;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    EXPECT_FALSE(decode_point(as_bytes(changed))) << i;
    EXPECT_FALSE(decode_point(as_bytes(object).first(i))) << i;
  }
}

TEST(BackupObjects, ReferencesOutOfRangeAreRefused) {
  Point point = small_point();
  point.groups.back().positions.back().partition_index = 1;
  EXPECT_FALSE(decode_point(as_bytes(encode_object(point))));
  EXPECT_FALSE(decode_index(as_bytes(encode_object(Index{.objects = {"../other"}}))));
}

TEST(BackupObjects, AKeyGivesItsNumberAndTime) {
  const std::string key = point_key(42, 1'799'403'302'123, "unique");
  EXPECT_EQ(number_of_key(key), 42);
  EXPECT_EQ(time_of_point_key(key), 1'799'403'302'123);
  EXPECT_FALSE(time_of_point_key("points/README"));
}

}  // namespace
}  // namespace moldau::backup
