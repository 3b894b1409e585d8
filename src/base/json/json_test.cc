#include "base/json/json.h"

#include <gtest/gtest.h>

#include <cmath>
#include <limits>

namespace moldau::json {
namespace {

TEST(Json, UsersTextGivesValidHarmlessOutput) {
  const std::string text("\"\\\0\n\x1b[2J\x7f\xc2\x9b é😀", 18);
  const std::string written = serialize(Object{{text, text}});
  const std::string quoted = R"("\"\\\u0000\n\u001b[2J\u007f\u009b é😀")";
  EXPECT_EQ(written, "{" + quoted + ":" + quoted + "}");
  const Value back = parse(written).value();
  EXPECT_EQ(as_string(find(&back, text)), text);
  // A truncated sequence does not swallow the closing quote.
  EXPECT_EQ(serialize(Value("\xff\xc0\x80\xed\xa0\x80\xf0\x9f")), "\"��������\"");
}

TEST(Json, KeepsTheOrderOfMembersAndBytesThatAreNotUtf8) {
  const std::string text = R"({"z":1,"a":[null,true,-9223372036854775808],"m":{}})";
  EXPECT_EQ(serialize(parse(text).value()), text);
  EXPECT_EQ(parse("\"\xe9\"").value(), Value("\xe9"));
  EXPECT_EQ(serialize(parse(R"({"a":1,"a":2})").value()), R"({"a":1})");
}

TEST(Json, DoublesAreRoundedCorrectly) {
  EXPECT_EQ(parse("1.7976931348623157E308").value(), Value(std::numeric_limits<double>::max()));
  EXPECT_EQ(parse("[0.30000000000000004,4.9E-324]").value(),
            Value(Array{0.1 + 0.2, std::numeric_limits<double>::denorm_min()}));
  EXPECT_TRUE(std::isnan(parse("1e999").value().as_double()));
}

TEST(Json, NumbersAreSpelledStrictly) {
  for (const char* text : {"007", ".5", "1.", "-", "1.2.3", "+1", "1e"}) EXPECT_FALSE(parse(text)) << text;
  EXPECT_EQ(parse("[01,]").error().message, "not JSON at character 3: syntax error");
}

TEST(Json, DepthIsBounded) {
  const auto nested = [](size_t depth) { return std::string(depth, '[') + std::string(depth, ']'); };
  EXPECT_TRUE(parse(nested(kMaxDepth)));
  EXPECT_FALSE(parse(nested(kMaxDepth + 1)));
  EXPECT_FALSE(parse(nested(1'000'000)));
}

TEST(Json, ErrorsHaveAPosition) {
  EXPECT_EQ(parse("[1,]").error().message, "not JSON at character 4: syntax error");
  EXPECT_EQ(parse("{} x").error().message, "not JSON at character 4: text follows the value");
  EXPECT_FALSE(parse({}));
  EXPECT_TRUE(parse(" {} \r\n"));
}

TEST(Json, ReadersAcceptAnyShape) {
  const Value value = parse(R"({"big":2147483648,"huge":9223372036854775808,"real":1.0,"text":"1"})").value();
  EXPECT_EQ(as_integer<int64_t>(find(&value, "big")), 2147483648);
  for (const char* name : {"big", "huge", "real", "text", "missing"}) {
    const Value* member = find(&value, name);
    EXPECT_FALSE(as_integer<int32_t>(member)) << name;
    EXPECT_TRUE(elements(member).empty() && !find(member, "x")) << name;
  }
}

}  // namespace
}  // namespace moldau::json
