#include "console/api/records/field_filter.h"

#include <gtest/gtest.h>

namespace moldau::console {
namespace {

using FieldOperator = FieldCondition::Operator;

bool field_holds(std::string_view text, std::vector<std::string> path, FieldOperator op, std::string value) {
  RecordView record;
  record.value = as_bytes(text);
  const FieldCondition condition{.path = std::move(path), .op = op, .value = std::move(value)};
  return record_satisfies(record, {&condition, 1});
}

TEST(FieldFilterTest, FindsNestedFieldsWhateverTheirSpelling) {
  const std::string_view text =
      R"( {"x": {"a": 1}, "s": "\"a\":2", "\u0061" : [3, {"b": "\u00fc"}], "a": 4})";
  EXPECT_TRUE(field_holds(text, {"a", "0"}, FieldOperator::kEqual, "3"));
  EXPECT_TRUE(field_holds(text, {"a", "1", "b"}, FieldOperator::kEqual, "ü"));
  for (const char* other : {"1", "2", "4"})
    EXPECT_FALSE(field_holds(text, {"a"}, FieldOperator::kEqual, other));
}

TEST(FieldFilterTest, MissingFieldSatisfiesNothing) {
  for (const char* text : {"", "text", "{}", "[]", "[", "{\"", "{\"0\"", "{\"0\":", "{\"0\":[", "{\"1\":1,"})
    EXPECT_FALSE(field_holds(text, {"0"}, FieldOperator::kNotEqual, "x")) << text;
}

TEST(FieldFilterTest, ComparesNumbersExactly) {
  const std::vector<std::string> ascending = {"-1e400",
                                              "-10",
                                              "-9.5",
                                              "0",
                                              "1e-3",
                                              "0.01",
                                              "9",
                                              "10",
                                              "123456789012345678901234567890",
                                              "123456789012345678901234567891"};
  for (size_t i = 0; i < ascending.size(); ++i)
    for (size_t j = 0; j < ascending.size(); ++j) {
      EXPECT_EQ(field_holds("[" + ascending[i] + "]", {"0"}, FieldOperator::kLess, ascending[j]), i < j);
      EXPECT_EQ(field_holds("[" + ascending[i] + "]", {"0"}, FieldOperator::kEqual, ascending[j]), i == j);
    }
  EXPECT_TRUE(field_holds("[1.50E+2]", {"0"}, FieldOperator::kEqual, "150"));
  EXPECT_TRUE(field_holds("[-0.0]", {"0"}, FieldOperator::kEqual, "0"));
}

TEST(FieldFilterTest, StringsAreEqualAsTextAndOrderedAsNumbers) {
  EXPECT_FALSE(field_holds(R"(["007"])", {"0"}, FieldOperator::kEqual, "7"));
  EXPECT_TRUE(field_holds(R"(["10"])", {"0"}, FieldOperator::kGreater, "9"));
  EXPECT_FALSE(field_holds(R"(["many"])", {"0"}, FieldOperator::kGreater, "9"));
  EXPECT_TRUE(field_holds(R"(["2026-03-01"])", {"0"}, FieldOperator::kGreater, "2026-02"));
  EXPECT_FALSE(field_holds("[null]", {"0"}, FieldOperator::kGreater, "2026-02"));
}

}  // namespace
}  // namespace moldau::console
