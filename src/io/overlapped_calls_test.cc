#include "io/overlapped_calls.h"

#include <gtest/gtest.h>

#include <vector>

namespace moldau::io {
namespace {

TEST(OverlappedCalls, MakesEachCallOnce) {
  std::vector<int> calls(1000);
  EXPECT_TRUE(call_overlapped(calls.size(), 4, [&](size_t i) {
    ++calls.at(i);
    return IoStatus();
  }));
  EXPECT_EQ(calls, std::vector<int>(1000, 1));
}

TEST(OverlappedCalls, ReturnsAFailure) {
  const IoStatus status = call_overlapped(1000, 4, [](size_t i) -> IoStatus {
    if (i != 500) return {};
    return std::unexpected(IoError{IoError::Kind::kNoSpace, "full"});
  });
  ASSERT_FALSE(status);
  EXPECT_EQ(status.error().message, "full");
}

}  // namespace
}  // namespace moldau::io
