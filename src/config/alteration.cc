#include "config/alteration.h"

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "config/auto_heal.h"
#include "config/cluster_keys.h"

namespace moldau::config {
namespace {

std::vector<std::string_view> parts_of(std::string_view list) {
  std::vector<std::string_view> parts;
  for (size_t at = 0; at <= list.size();) {
    const size_t comma = std::min(list.find(',', at), list.size());
    if (comma > at) parts.push_back(list.substr(at, comma - at));
    at = comma + 1;
  }
  return parts;
}

// What a request appends: Kafka keeps empty elements (a check of the whole list refuses them later) except the last ones.
std::vector<std::string_view> appended_parts(std::string_view list) {
  if (list.empty()) return {list};
  std::vector<std::string_view> parts;
  for (size_t at = 0; at <= list.size();) {
    const size_t comma = std::min(list.find(',', at), list.size());
    parts.push_back(list.substr(at, comma - at));
    at = comma + 1;
  }
  while (!parts.empty() && parts.back().empty()) parts.pop_back();
  return parts;
}

void append_missing(std::vector<std::string_view>& parts, const std::vector<std::string_view>& added) {
  std::unordered_set<std::string_view> present(parts.begin(), parts.end());
  for (const std::string_view part : added)
    if (present.insert(part).second) parts.push_back(part);
}

// Each element of `removed` takes away the first equal one.
void subtract(std::vector<std::string_view>& parts, const std::vector<std::string_view>& removed) {
  std::unordered_map<std::string_view, int64_t> counts;
  for (const std::string_view part : removed) ++counts[part];
  std::vector<std::string_view> left;
  for (const std::string_view part : parts)
    if (--counts[part] < 0) left.push_back(part);
  parts = std::move(left);
}

}  // namespace

Result<std::optional<std::string>> altered(const Key* key, std::string_view name, const std::string* now,
                                           Operation operation, std::string_view value) {
  if (operation == Operation::kSet) return std::string(value);
  if (operation == Operation::kDelete) return std::nullopt;
  const bool append = operation == Operation::kAppend;
  if (!key || key->type != Type::kList)
    return fail(ErrorCode::kInvalidConfig, fmt::format("Can't {} to key {} because its type is not LIST.",
                                                       append ? "APPEND" : "SUBTRACT", name));
  std::vector<std::string_view> parts =
      parts_of(now ? std::string_view(*now) : key->default_value.value_or(std::string_view{}));
  if (append)
    append_missing(parts, appended_parts(value));
  else
    subtract(parts, parts_of(value));
  // Commands add a broker to these lists and remove it again. An empty list would stay in every export.
  if (parts.empty() && (name == kDemotedBrokers || name == kAutoHealExcludedBrokers)) return std::nullopt;
  return fmt::format("{}", fmt::join(parts, ","));
}

}  // namespace moldau::config
