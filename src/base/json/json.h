// JSON for the whole program: Boost.JSON's values, with our rules for reading and writing them. Use parse() and serialize()
// from here, not Boost's. Objects keep the order of their members.
//
// This header costs about a second to compile, so keep it out of widely included headers.
#pragma once
#include <boost/json/value.hpp>
#include <concepts>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"

namespace moldau::json {

using Value = boost::json::value;
using Object = boost::json::object;
using Array = boost::json::array;

inline constexpr size_t kMaxDepth = 65;

struct Leniency {
  bool comments = false;
  bool last_counts = false;  // of two members with the same name; otherwise the first counts
};

// One value, nested at most `max_depth` deep. Bytes of strings that are not UTF-8 are kept. A number that no double can hold reads
// as NaN.
// Error: INVALID_REQUEST with the position.
Result<Value> parse(std::string_view text, size_t max_depth = kMaxDepth, Leniency leniency = {});
// The same without the value, which takes many times the memory of its text.
Status check(std::string_view text);

// One line of valid UTF-8 without control characters. Each byte of a string that is not UTF-8 becomes U+FFFD.
std::string serialize(const Value& value);

// ---- Reading input of unknown shape. These accept null pointers and values of any kind, and never throw.

const Value* find(const Value* object, std::string_view name);  // null: there is no such member
std::span<const Value> elements(const Value* array);            // empty if it is no array
std::optional<std::string_view> as_string(const Value* value);

// Nothing if it is no integer, or outside the range of T.
template <std::integral T>
std::optional<T> as_integer(const Value* value) {
  const int64_t* number = value ? value->if_int64() : nullptr;
  return number && std::in_range<T>(*number) ? std::optional(static_cast<T>(*number)) : std::nullopt;
}

// ---- Building values

template <class T>
Value or_null(const std::optional<T>& maybe) {
  return maybe ? Value(*maybe) : Value();
}

Array array_of(const auto& range) {
  return Array(range.begin(), range.end());
}

}  // namespace moldau::json
