#include "console/api/records/field_filter.h"

#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <algorithm>
#include <compare>
#include <optional>

#include "base/json/json_scan.h"
#include "console/api/input.h"

namespace moldau::console {
namespace {

// Each name of each path may scan a whole record.
constexpr size_t kMaxFieldConditions = 8, kMaxFieldDepth = 16;
// In the order of FieldCondition::Operator.
constexpr std::string_view kFieldOperators[] = {"=", "!=", "<", "<=", ">", ">=", "~"};

// sign * 0.digits * 10^exponent. The digits neither start nor end with 0.
struct ExactDecimal {
  int sign = 0;
  int64_t exponent = 0;
  std::string digits;

  static std::optional<ExactDecimal> parse(std::string_view text) {
    const bool is_negative = text.starts_with('-');
    if (is_negative) text.remove_prefix(1);
    int32_t power = 0;
    const size_t mark = text.find_first_not_of("0123456789.");
    if (mark != std::string_view::npos && ((text[mark] != 'e' && text[mark] != 'E') ||
                                           !absl::SimpleAtoi(std::string(text.substr(mark + 1)), &power)))
      return std::nullopt;
    std::string all(text.substr(0, mark));
    const size_t point = std::min(all.find('.'), all.size());
    all.erase(point, 1);
    if (all.empty() || all.contains('.')) return std::nullopt;
    const size_t first = all.find_first_not_of('0');
    if (first == std::string::npos) return ExactDecimal{};
    return ExactDecimal{is_negative ? -1 : 1,
                        power + static_cast<int64_t>(point) - static_cast<int64_t>(first),
                        all.substr(first, all.find_last_not_of('0') + 1 - first)};
  }

  std::strong_ordering compare(const ExactDecimal& other) const {
    if (sign != other.sign) return sign <=> other.sign;
    const auto magnitude = exponent != other.exponent ? exponent <=> other.exponent : digits <=> other.digits;
    return sign < 0 ? 0 <=> magnitude : magnitude;
  }
};

// The content of a JSON string, which `storage` holds if it has escapes. Any other text stays as it is.
std::string_view unquoted_field(std::string_view token, std::string& storage) {
  if (token.size() < 2 || token.front() != '"' || token.back() != '"') return token;
  if (!token.contains('\\')) return token.substr(1, token.size() - 2);
  const json::Value parsed = json::parse(token).value_or(json::Value());
  storage = json::as_string(&parsed).value_or(token);
  return storage;
}

// The text of an object's first member with this name, or of an array's element. Empty if there is none.
std::string_view child_field(std::string_view text, std::string_view name) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
  const bool is_object = text.starts_with('{');
  if (!is_object && !text.starts_with('[')) return {};
  text.remove_prefix(1);
  std::string storage;
  for (size_t index = 0;; ++index) {
    const bool is_wanted =
        is_object ? unquoted_field(json::take_value(text), storage) == name : std::to_string(index) == name;
    if (is_object && json::take_value(text) != ":") return {};
    const std::string_view value = json::take_value(text);
    if (is_wanted) return value == "]" ? std::string_view() : value;
    if (json::take_value(text) != ",") return {};
  }
}

// Protobuf's JSON has 64-bit integers in strings, so those are ordered as numbers too.
std::partial_ordering compare_field(std::string_view field, std::string_view wanted) {
  const auto wanted_number = ExactDecimal::parse(wanted);
  const auto number = ExactDecimal::parse(field);
  if (!wanted_number && !number) return field <=> wanted;
  if (!wanted_number || !number) return std::partial_ordering::unordered;
  return number->compare(*wanted_number);
}

bool text_satisfies(std::string_view text, const FieldCondition& condition) {
  for (const std::string& name : condition.path) {
    text = child_field(text, name);
    if (text.empty()) return false;
  }
  std::string storage;
  const std::string_view field = unquoted_field(text, storage);
  const bool is_string = text.starts_with('"') || condition.path.empty();
  const auto is_equal = [&] {
    return is_string ? field == condition.value : std::is_eq(compare_field(field, condition.value));
  };
  const auto order = [&] {
    return text == "null" ? std::partial_ordering::unordered : compare_field(field, condition.value);
  };
  switch (condition.op) {
    using enum FieldCondition::Operator;
    case kEqual: return is_equal();
    case kNotEqual: return !is_equal();
    case kLess: return std::is_lt(order());
    case kLessOrEqual: return std::is_lteq(order());
    case kGreater: return std::is_gt(order());
    case kGreaterOrEqual: return std::is_gteq(order());
    case kContains: return condition.search.is_in(field);
  }
  return false;
}

Result<FieldCondition> read_field_condition(const json::Value& element) {
  TRY_ASSIGN(const Fields fields, Fields::of(element, {"part", "path", "op", "value"}));
  FieldCondition condition;
  TRY_ASSIGN(const auto part, fields.optional_text("part"));
  if (part && part != "key" && part != "value") return invalid_request("part must be key or value.");
  if (part == "key") condition.part = registry::Part::kKey;
  TRY_ASSIGN(condition.path, fields.texts("path"));
  if (condition.path.size() > kMaxFieldDepth)
    return invalid_request(fmt::format("A field's path may have at most {} names.", kMaxFieldDepth));
  TRY_ASSIGN(const std::string op, fields.text("op"));
  const auto* const known = std::ranges::find(kFieldOperators, op);
  if (known == std::end(kFieldOperators)) return invalid_request("op must be =, !=, <, <=, >, >= or ~.");
  condition.op = static_cast<FieldCondition::Operator>(known - std::begin(kFieldOperators));
  TRY_ASSIGN(condition.value, fields.text("value"));
  if (condition.op == FieldCondition::Operator::kContains)
    condition.search = client::TextSearch(condition.value);
  return condition;
}

}  // namespace

Result<std::vector<FieldCondition>> read_field_conditions(std::span<const json::Value> where) {
  if (where.size() > kMaxFieldConditions)
    return invalid_request(fmt::format("where may have at most {} conditions.", kMaxFieldConditions));
  std::vector<FieldCondition> conditions;
  for (const json::Value& element : where) {
    TRY_ASSIGN(FieldCondition condition, read_field_condition(element));
    conditions.push_back(std::move(condition));
  }
  return conditions;
}

bool record_satisfies(const RecordView& record, std::span<const FieldCondition> conditions,
                      const RecordPresentation& presentation) {
  const auto holds_for = [&](registry::Part part, const std::optional<Bytes>& data) {
    if (std::ranges::find(conditions, part, &FieldCondition::part) == conditions.end()) return true;
    const registry::Decoding decoding = presentation.decode(record, part);
    std::string_view text = data ? as_text(*data) : "null";
    if (decoding && *decoding) text = (*decoding)->json;
    return std::ranges::all_of(conditions, [&](const FieldCondition& condition) {
      return condition.part != part || text_satisfies(text, condition);
    });
  };
  return holds_for(registry::Part::kKey, record.key) && holds_for(registry::Part::kValue, record.value);
}

}  // namespace moldau::console
