#include "base/json/json.h"

#include <fmt/format.h>

#include <boost/json/basic_parser_impl.hpp>
#include <boost/json/serialize.hpp>
#include <charconv>
#include <limits>
#include <utility>
#include <vector>

#include "base/utf8.h"

namespace moldau::json {
namespace {

using Text = boost::json::string_view;
using Code = boost::json::error_code;

// Builds a value as Boost's own parser does, with two exceptions. Doubles are rounded correctly: Boost 1.81 can miss their last
// digit. The first value of a repeated key can count.
struct ValueBuilder {
  static constexpr size_t max_object_size = Object::max_size(), max_array_size = Array::max_size();
  static constexpr size_t max_key_size = boost::json::string::max_size(), max_string_size = max_key_size;

  bool on_document_begin(Code&) { return true; }
  bool on_document_end(Code&) { return true; }
  bool on_object_begin(Code&) { return true; }
  bool on_object_end(size_t size, Code&) {
    if (!builds) return true;
    Object object(size);
    for (size_t left = size; left > 0; --left) {
      const auto [member, is_new] = object.emplace(keys[keys.size() - left], nullptr);
      if (is_new || last_counts) member->value() = std::move(values[values.size() - left]);
    }
    keys.resize(keys.size() - size);
    values.resize(values.size() - size);
    return push(std::move(object));
  }
  bool on_array_begin(Code&) { return true; }
  bool on_array_end(size_t size, Code&) {
    if (!builds) return true;
    Array array;
    array.reserve(size);
    for (size_t left = size; left > 0; --left) array.push_back(std::move(values[values.size() - left]));
    values.resize(values.size() - size);
    return push(std::move(array));
  }
  bool on_key_part(Text part, size_t, Code&) { return chars.append(part.data(), part.size()), true; }
  bool on_key(Text part, size_t, Code&) {
    if (builds) keys.emplace_back(whole(part));
    chars.clear();
    return true;
  }
  bool on_string_part(Text part, size_t, Code&) { return chars.append(part.data(), part.size()), true; }
  bool on_string(Text part, size_t, Code&) {
    if (builds) values.emplace_back(whole(part));
    chars.clear();
    return true;
  }
  bool on_number_part(Text, Code&) { return true; }  // not called: the parser gets the whole text at once
  bool on_int64(int64_t number, Text, Code&) { return push(number); }
  bool on_uint64(uint64_t number, Text, Code&) { return push(number); }
  bool on_double(double number, Text text, Code&) {
    if (std::from_chars(text.data(), text.data() + text.size(), number).ec != std::errc())
      number = std::numeric_limits<double>::quiet_NaN();
    return push(number);
  }
  bool on_bool(bool yes, Code&) { return push(yes); }
  bool on_null(Code&) { return push(nullptr); }
  bool on_comment_part(Text, Code&) { return true; }
  bool on_comment(Text, Code&) { return true; }

  bool push(Value value) {
    if (builds) values.push_back(std::move(value));
    return true;
  }
  Text whole(Text last) { return chars.empty() ? last : Text(chars.append(last.data(), last.size())); }

  bool builds = true;
  bool last_counts = false;
  std::vector<Value> values;      // complete, but not in their array or object yet
  std::vector<std::string> keys;  // of the open objects
  std::string chars;              // the earlier parts of a key or string
};

Result<Value> run_parser(std::string_view text, size_t max_depth, bool builds, Leniency leniency = {}) {
  boost::json::parse_options options;
  options.max_depth = max_depth;
  options.allow_invalid_utf8 = true;
  options.allow_comments = leniency.comments;
  boost::json::basic_parser<ValueBuilder> parser(options);
  parser.handler().last_counts = leniency.last_counts;
  parser.handler().builds = builds;
  if (builds) {
    parser.handler().values.reserve(16);
    parser.handler().keys.reserve(16);
  }
  Code error;
  const size_t used = parser.write_some(false, text.data(), text.size(), error);
  if (!error && used == text.size()) return builds ? std::move(parser.handler().values.back()) : Value();
  return invalid_request(fmt::format("not JSON at character {}: {}", used + 1,
                                     error ? error.message() : "text follows the value"));
}

}  // namespace

Result<Value> parse(std::string_view text, size_t max_depth, Leniency leniency) {
  return run_parser(text, max_depth, true, leniency);
}

Status check(std::string_view text) {
  TRY(run_parser(text, kMaxDepth, false));
  return {};
}

// Boost escapes only the C0 controls and does not check UTF-8. The bytes that are replaced here occur only inside strings.
std::string serialize(const Value& value) {
  std::string text = boost::json::serialize(value);
  std::string out;
  size_t copied = 0;  // of `text`
  for (size_t at = 0; at < text.size(); ++at) {
    if (static_cast<uint8_t>(text[at]) < 0x7f) continue;
    std::string_view rest = std::string_view(text).substr(at);
    const auto point = take_code_point(rest);
    const size_t end = point ? text.size() - rest.size() : at + 1;
    if (!point || *point < 0xa0) {
      out.append(text, copied, at - copied);
      out += point ? fmt::format("\\u{:04x}", static_cast<uint32_t>(*point)) : "\xef\xbf\xbd";
      copied = end;
    }
    at = end - 1;
  }
  if (copied == 0) return text;
  out.append(text, copied);
  return out;
}

const Value* find(const Value* object, std::string_view name) {
  return object && object->is_object() ? object->get_object().if_contains(name) : nullptr;
}

std::span<const Value> elements(const Value* array) {
  if (!array || !array->is_array()) return {};
  return {array->get_array().data(), array->get_array().size()};
}

std::optional<std::string_view> as_string(const Value* value) {
  if (!value || !value->is_string()) return std::nullopt;
  return std::string_view(value->get_string());
}

}  // namespace moldau::json
