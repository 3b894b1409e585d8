#include "formats/json/assertions.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <set>

#include "formats/codec/json_text.h"
#include "formats/json/value_types.h"

namespace moldau::registry::json_schema {
namespace {

// Equal values get equal keys: 1 equals 1.0, and the order of members does not matter.
void append_key(std::string& key, const json::Value& value) {
  if (const auto number = number_of(&value)) {
    const bool integer = is_whole(*number) && std::abs(*number) < 0x1p64L;
    key += integer ? fmt::to_string(static_cast<__int128>(*number)) : describe_json(value);
  } else if (value.is_array()) {
    key += '[';
    for (const json::Value& element : value.get_array()) append_key(key, element);
  } else if (value.is_object()) {
    std::map<std::string_view, const json::Value*> sorted;
    for (const auto& member : value.get_object()) sorted[member.key()] = &member.value();
    key += '{';
    for (const auto& [name, member] : sorted) append_key(key.append(json_string(name)), *member);
  } else {
    key += value.is_string() ? json_string(value.get_string()) : describe_json(value);
  }
  key += ';';
}

std::string list_choices(std::span<const json::Value> choices) {
  constexpr size_t kMaxListed = 8;
  std::string out;
  for (const json::Value& choice : choices.first(std::min(choices.size(), kMaxListed)))
    out += (out.empty() ? "" : " or ") + describe_json(choice);
  return choices.size() > kMaxListed ? out + " or ..." : out;
}

class Assertions {
 public:
  Assertions(const json::Value& schema, const json::Value& value, Traversal& traversal)
      : schema_(schema), value_(value), traversal_(traversal) {}

  Status check() {
    if (const auto* type = keyword("type"))
      TRY(check_type(type->is_array() ? json::elements(type) : std::span(type, 1)));
    if (const auto* constant = keyword("const")) TRY(check_choices({constant, 1}));
    if (const auto* choices = keyword("enum")) TRY(check_choices(json::elements(choices)));
    if (value_.is_number()) return check_number(*number_of(&value_));
    if (value_.is_string()) return check_string(value_.get_string());
    if (value_.is_array()) return check_array(value_.get_array());
    if (!value_.is_object()) return {};
    TRY(check_size(value_.get_object().size(), "minProperties", "maxProperties"));
    return check_required(keyword("required"), value_, traversal_);
  }

 private:
  const json::Value* keyword(std::string_view name) const { return json::find(&schema_, name); }
  std::optional<long double> limit(std::string_view name) const { return number_of(keyword(name)); }

  Status violates(std::string_view name) {
    return traversal_.error(
        fmt::format("{} violates {} {}", describe_json(value_), name, describe_json(*keyword(name))));
  }

  Result<std::string> key_of(const json::Value& value) {
    std::string key;
    append_key(key, value);
    TRY(traversal_.spend(1 + key.size() / 4));
    return key;
  }

  Status check_type(std::span<const json::Value> types) {
    TRY(traversal_.spend(types.size()));
    for (const json::Value& type : types)
      if ((type_of(value_) & types_named(json::as_string(&type).value_or(""))) != 0) return {};
    return traversal_.error(
        fmt::format("expected type {}, found {}", list_choices(types), describe_json(value_)));
  }

  Status check_choices(std::span<const json::Value> choices) {
    TRY_ASSIGN(const std::string key, key_of(value_));
    for (const json::Value& choice : choices) {
      TRY_ASSIGN(const std::string other, key_of(choice));
      if (key == other) return {};
    }
    return traversal_.error(
        fmt::format("expected {}, found {}", list_choices(choices), describe_json(value_)));
  }

  Status check_number(long double number) {
    if (std::isnan(number)) return traversal_.abort("the number is outside the range of a double");
    if (number < limit("minimum").value_or(number)) return violates("minimum");
    if (number > limit("maximum").value_or(number)) return violates("maximum");
    // In draft 4, these two keywords are flags on the two above.
    const auto above = limit(is_true(keyword("exclusiveMinimum")) ? "minimum" : "exclusiveMinimum");
    const auto below = limit(is_true(keyword("exclusiveMaximum")) ? "maximum" : "exclusiveMaximum");
    if (above && number <= *above) return violates("exclusiveMinimum");
    if (below && number >= *below) return violates("exclusiveMaximum");
    if (const auto divisor = limit("multipleOf"); divisor && !is_multiple(number, *divisor))
      return violates("multipleOf");
    return {};
  }

  Status check_size(size_t size, std::string_view min, std::string_view max) {
    const auto number = static_cast<long double>(size);
    if (number < limit(min).value_or(number)) return violates(min);
    if (number > limit(max).value_or(number)) return violates(max);
    return {};
  }

  Status check_string(std::string_view text) {
    TRY(traversal_.spend_on_bytes(text.size()));
    const auto code_points =
        std::ranges::count_if(text, [](unsigned char byte) { return (byte & 0xc0) != 0x80; });
    return check_size(static_cast<size_t>(code_points), "minLength", "maxLength");
  }

  Status check_array(const json::Array& array) {
    TRY(check_size(array.size(), "minItems", "maxItems"));
    if (!is_true(keyword("uniqueItems"))) return {};
    std::set<std::string> keys;
    for (const json::Value& element : array) {
      TRY_ASSIGN(std::string key, key_of(element));
      if (!keys.insert(std::move(key)).second) return violates("uniqueItems");
    }
    return {};
  }

  const json::Value& schema_;
  const json::Value& value_;
  Traversal& traversal_;
};

}  // namespace

Status check_assertions(const json::Value& schema, const json::Value& value, Traversal& traversal) {
  return Assertions(schema, value, traversal).check();
}

Status check_required(const json::Value* names, const json::Value& object, Traversal& traversal) {
  for (const json::Value& element : json::elements(names)) {
    const std::string_view name = json::as_string(&element).value_or("");
    TRY(traversal.descend(name, [&] {
      return json::find(&object, name) ? Status() : traversal.error("it is required, but missing");
    }));
  }
  return {};
}

bool is_whole(long double number) {
  return std::trunc(number) == number;
}

bool is_true(const json::Value* value) {
  return value && value->is_bool() && value->get_bool();
}

// A double only approximates a fraction such as 0.01, so the quotient may be off by its rounding.
bool is_multiple(long double number, long double divisor) {
  if (is_whole(divisor)) return std::fmod(number, divisor) == 0;
  const long double quotient = number / divisor;
  return std::abs(quotient - std::round(quotient)) <=
         std::abs(quotient) * std::numeric_limits<double>::epsilon();
}

std::optional<long double> number_of(const json::Value* value) {
  if (!value || !value->is_number()) return std::nullopt;
  if (value->is_int64()) return static_cast<long double>(value->get_int64());
  return value->is_uint64() ? static_cast<long double>(value->get_uint64()) : value->get_double();
}

}  // namespace moldau::registry::json_schema
