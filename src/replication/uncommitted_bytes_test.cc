#include "replication/uncommitted_bytes.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

TEST(UncommittedBytes, StayBoundedWhileTheHighWatermarkNeverReachesTheLogEnd) {
  UncommittedBytes bytes;
  bytes.add(100);
  for (int64_t end = 2; end < 50; ++end) {
    bytes.add(100);
    const int64_t bound = bytes.commit(Offset(end - 1), Offset(end));
    EXPECT_GE(bound, 100);
    EXPECT_LE(bound, 300);
  }
}

TEST(UncommittedBytes, AnInheritedTailIsUnknownUntilItIsCommitted) {
  UncommittedBytes bytes;
  bytes.restart(Offset(10));
  EXPECT_GE(bytes.commit(Offset(5), Offset(10)), UncommittedBytes::kUnknown);
  EXPECT_GE(bytes.commit(Offset(10), Offset(10)), UncommittedBytes::kUnknown);
  bytes.add(100);
  EXPECT_EQ(bytes.commit(Offset(11), Offset(11)), 100);
}

}  // namespace
}  // namespace moldau
