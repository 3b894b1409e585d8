#include "console/api/input.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstring>

namespace moldau::console {
namespace {

constexpr size_t kMaxTextBytes = std::numeric_limits<int16_t>::max();
constexpr size_t kMaxShownBytes = 100;
constexpr int64_t kDefaultPageSize = 50;
constexpr int64_t kMaxPageSize = 500;

std::unexpected<Error> missing_field(std::string_view name) {
  return invalid_request(fmt::format("{} is missing.", name));
}

Result<std::string> short_text(std::string_view text, std::string_view name) {
  if (text.size() > kMaxTextBytes)
    return invalid_request(fmt::format("{} is longer than {} bytes.", name, kMaxTextBytes));
  return std::string(text);
}

Result<int64_t> in_range(std::optional<int64_t> number, std::string_view name, IntegerRange range) {
  if (!number || *number < range.min || *number > range.max)
    return invalid_request(
        range.max < INT64_MAX
            ? fmt::format("{} must be an integer from {} to {}.", name, range.min, range.max)
        : range.min > INT64_MIN ? fmt::format("{} must be an integer, {} or greater.", name, range.min)
                                : fmt::format("{} must be an integer.", name));
  return *number;
}

}  // namespace

Result<std::string> text_parameter(const Call& call, std::string_view name) {
  const auto found = call.parameters.find(name);
  if (found == call.parameters.end()) return missing_field(name);
  return short_text(found->second, name);
}

Result<int64_t> integer_parameter(const Call& call, std::string_view name, IntegerRange range,
                                  std::optional<int64_t> fallback) {
  const auto found = call.parameters.find(name);
  if (found == call.parameters.end()) return fallback ? Result<int64_t>(*fallback) : missing_field(name);
  const std::string& text = found->second;
  int64_t number = 0;
  const auto end = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool is_number = end.ec == std::errc() && end.ptr == text.data() + text.size();
  return in_range(is_number ? std::optional(number) : std::nullopt, name, range);
}

Result<bool> flag_parameter(const Call& call, std::string_view name) {
  const auto found = call.parameters.find(name);
  if (found == call.parameters.end() || found->second == "false") return false;
  if (found->second == "true") return true;
  return invalid_request(fmt::format("{} must be true or false.", name));
}

Result<Page> page_parameters(const Call& call) {
  TRY_ASSIGN(const int64_t from, integer_parameter(call, "from", {}, 0));
  TRY_ASSIGN(const int64_t limit, integer_parameter(call, "limit", {1, kMaxPageSize}, kDefaultPageSize));
  return Page{static_cast<size_t>(from), static_cast<size_t>(limit)};
}

Result<std::string> protocol_text(const json::Value& value, std::string_view name) {
  const auto text = json::as_string(&value);
  if (!text) return invalid_request(fmt::format("{} must be a string.", name));
  return short_text(*text, name);
}

Status require_consent(const Call& call, std::span<const std::string> losses) {
  TRY_ASSIGN(const bool agrees, flag_parameter(call, "yes"));
  if (agrees || losses.empty()) return {};
  constexpr size_t kMaxShown = 10;
  std::string text = fmt::format("{}.", fmt::join(losses.first(std::min(losses.size(), kMaxShown)), "; "));
  if (losses.size() > kMaxShown) text += fmt::format(" There are {} more.", losses.size() - kMaxShown);
  text[0] = absl::ascii_toupper(static_cast<unsigned char>(text[0]));
  return fail(ErrorCode::kOperationNotAttempted, std::move(text));
}

Result<Fields> Fields::of(const json::Value& value, std::initializer_list<std::string_view> known) {
  const json::Object* object = value.if_object();
  if (!object) return invalid_request(fmt::format("Expected a JSON object with {}.", fmt::join(known, ", ")));
  for (const auto& member : *object) {
    const std::string_view name = member.key();
    if (std::ranges::find(known, name) == known.end())
      return invalid_request(fmt::format("The field \"{}\" is unknown. The fields are {}.",
                                         name.substr(0, kMaxShownBytes), fmt::join(known, ", ")));
  }
  return Fields(*object);
}

const json::Value* Fields::find(std::string_view name) const {
  const json::Value* value = object_->if_contains(name);
  return value && !value->is_null() ? value : nullptr;
}

Result<std::string> Fields::text(std::string_view name) const {
  const json::Value* value = find(name);
  return value ? protocol_text(*value, name) : missing_field(name);
}

Result<std::optional<std::string>> Fields::optional_text(std::string_view name) const {
  if (!find(name)) return std::nullopt;
  TRY_ASSIGN(std::string found, text(name));
  return std::optional(std::move(found));
}

Result<int64_t> Fields::integer(std::string_view name, IntegerRange range) const {
  const json::Value* value = find(name);
  return value ? in_range(json::as_integer<int64_t>(value), name, range) : missing_field(name);
}

Result<std::optional<int64_t>> Fields::optional_integer(std::string_view name, IntegerRange range) const {
  if (!find(name)) return std::nullopt;
  TRY_ASSIGN(const int64_t found, integer(name, range));
  return std::optional(found);
}

Result<bool> Fields::flag(std::string_view name) const {
  const json::Value* value = find(name);
  if (value && !value->is_bool()) return invalid_request(fmt::format("{} must be true or false.", name));
  return value && value->get_bool();
}

Result<std::span<const json::Value>> Fields::array(std::string_view name) const {
  const json::Value* value = find(name);
  if (value && !value->is_array()) return invalid_request(fmt::format("{} must be an array.", name));
  return json::elements(value);
}

Result<std::vector<std::string>> Fields::texts(std::string_view name) const {
  TRY_ASSIGN(const auto elements, array(name));
  std::vector<std::string> all;
  for (const json::Value& element : elements) {
    TRY_ASSIGN(std::string one, protocol_text(element, name));
    all.push_back(std::move(one));
  }
  return all;
}

Result<std::vector<int32_t>> Fields::ids(std::string_view name) const {
  TRY_ASSIGN(const auto elements, array(name));
  std::vector<int32_t> all;
  for (const json::Value& element : elements) {
    TRY_ASSIGN(const int64_t id, in_range(json::as_integer<int64_t>(&element), name, {}));
    all.push_back(static_cast<int32_t>(id));
  }
  return all;
}

}  // namespace moldau::console
