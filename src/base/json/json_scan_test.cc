#include "base/json/json_scan.h"

#include <gtest/gtest.h>

#include "base/json/json.h"

namespace moldau::json {
namespace {

TEST(JsonScan, EscapedSizeIsThatOfTheSerializer) {
  for (int bytes = 0; bytes < 1 << 16; ++bytes) {
    const std::string text{static_cast<char>(bytes >> 8), static_cast<char>(bytes)};
    ASSERT_EQ(escaped_size(text) + 2, serialize(Value(text)).size()) << bytes;
  }
}

TEST(JsonScan, AValueEndsAtItsOwnBracket) {
  std::string_view text = R"( {"\"}":[1,{}]} : 1.50,[1)";
  for (const std::string_view value : {R"({"\"}":[1,{}]})", ":", "1.50", ",", ""})
    EXPECT_EQ(take_value(text), value);
}

}  // namespace
}  // namespace moldau::json
