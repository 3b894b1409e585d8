#include "formats/json/limits.h"

#include <fmt/format.h>

#include <cmath>
#include <limits>

#include "formats/codec/json_text.h"
#include "formats/json/assertions.h"

namespace moldau::registry::json_schema {
namespace {

using json::find;
using json::Value;

struct LimitRule {
  Types types;
  int sign;  // 1 for an upper limit, -1 for a lower one
  std::string_view keyword;
  std::string_view exclusive_keyword = {};
};

constexpr LimitRule kLimitRules[] = {{kNumbers, -1, "minimum", "exclusiveMinimum"},
                                     {kNumbers, 1, "maximum", "exclusiveMaximum"},
                                     {kStrings, -1, "minLength"},
                                     {kStrings, 1, "maxLength"},
                                     {kArrays, -1, "minItems"},
                                     {kArrays, 1, "maxItems"},
                                     {kObjects, -1, "minProperties"},
                                     {kObjects, 1, "maxProperties"}};

// An upper limit. A lower limit is one of the negated value, so that less is always stricter.
struct Limit {
  long double value = std::numeric_limits<long double>::infinity();
  bool is_inclusive = true;
  std::string_view keyword;

  bool is_stricter_than(const Limit& other) const {
    return value < other.value || (value == other.value && !is_inclusive && other.is_inclusive);
  }
};

Limit limit_of(const Value& node, const LimitRule& rule, Types types) {
  const bool is_count = rule.types != kNumbers;
  const Value* exclusive = is_count ? nullptr : find(&node, rule.exclusive_keyword);
  Limit limit;
  if (is_count && rule.sign < 0) limit.value = 0;
  // In draft 4, the exclusive keyword is a flag on the other one.
  if (const auto number = number_of(find(&node, rule.keyword)))
    limit = {rule.sign * *number, !is_true(exclusive), rule.keyword};
  if (const auto number = number_of(exclusive); number && rule.sign * *number <= limit.value)
    limit = {rule.sign * *number, false, rule.exclusive_keyword};
  if ((types & rule.types) != kIntegers) return limit;
  return {limit.is_inclusive ? std::floor(limit.value) : std::ceil(limit.value) - 1, true, limit.keyword};
}

bool keeps_multiples(const Value& reader, const Value& writer, Types types) {
  const auto divisor = number_of(find(&reader, "multipleOf"));
  if (!divisor || (types & kNumbers) == 0) return true;
  if ((types & kNumbers) == kIntegers && is_multiple(1, *divisor)) return true;
  const auto step = number_of(find(&writer, "multipleOf"));
  return step && is_multiple(*step, *divisor);
}

}  // namespace

std::vector<std::string> limits_not_kept(const Value& reader, const Value& writer, Types types) {
  std::vector<std::string> limits;
  const auto add = [&](std::string_view keyword) {
    limits.push_back(fmt::format("{} {}", keyword, describe_json(*find(&reader, keyword))));
  };
  for (const LimitRule& rule : kLimitRules) {
    if ((types & rule.types) == 0) continue;
    const Limit limit = limit_of(reader, rule, types);
    if (limit.is_stricter_than(limit_of(writer, rule, types))) add(limit.keyword);
  }
  if (!keeps_multiples(reader, writer, types)) add("multipleOf");
  if ((types & kArrays) != 0 && is_true(find(&reader, "uniqueItems")) &&
      !is_true(find(&writer, "uniqueItems")))
    add("uniqueItems");
  return limits;
}

}  // namespace moldau::registry::json_schema
