#include "log/manifest/side_file.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

constexpr SideFileKind kSample{"sample", 2};

TEST(SideFile, ReturnsItsPayloadWithoutThePadding) {
  for (const std::string_view payload : {"", "two\nlines\n"})
    EXPECT_EQ(unseal_side_file(kSample, seal_side_file(kSample, payload) + "padding").value_or("?"), payload);
}

TEST(SideFile, RefusesAnotherKindAndAnotherVersion) {
  EXPECT_FALSE(unseal_side_file(kSample, seal_side_file({"other", 2}, "x")));
  EXPECT_FALSE(unseal_side_file(kSample, seal_side_file({"sample", 3}, "x")));
}

TEST(SideFile, EveryFlippedBitAndEveryPrefixIsDamaged) {
  const std::string sealed = seal_side_file(kSample, "payload");
  const auto is_damaged = [](const std::string& content) { return !unseal_side_file(kSample, content); };
  for (size_t bit = 0; bit < sealed.size() * 8; ++bit) {
    std::string flipped = sealed;
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << (bit % 8)));
    EXPECT_TRUE(is_damaged(flipped)) << bit;
    EXPECT_TRUE(is_damaged(sealed.substr(0, bit / 8))) << bit;
  }
}

}  // namespace
}  // namespace moldau
