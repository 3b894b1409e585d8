#include "log/state/removed_names.h"

#include <fmt/format.h>

#include <charconv>

#include "log/state/segment_names.h"

namespace moldau {
namespace {

constexpr std::string_view kRemovedPrefix = "removed-";
constexpr std::string_view kTruncatedInfix = ".truncated";

}  // namespace

std::string removed_file_name(const RemovedName& name, std::string_view byte) {
  return fmt::format("{}{}-{:020}-{}{}{}", kRemovedPrefix, name.removed_ms, name.segment.value, byte,
                     name.by == RemovedBy::kTruncation ? kTruncatedInfix : "", kRemovedBatchesSuffix);
}

std::optional<RemovedName> parse_removed_file_name(std::string_view name) {
  if (!name.starts_with(kRemovedPrefix) || !name.ends_with(kRemovedBatchesSuffix)) return std::nullopt;
  name.remove_suffix(kRemovedBatchesSuffix.size());
  RemovedName parsed;
  if (name.ends_with(kTruncatedInfix)) parsed.by = RemovedBy::kTruncation;
  const char* at = name.data() + kRemovedPrefix.size();
  const char* const end = name.data() + name.size();
  for (int64_t* number : {&parsed.removed_ms, &parsed.segment.value}) {
    const auto read = std::from_chars(at, end, *number);
    if (read.ec != std::errc{} || read.ptr == end || *read.ptr != '-') return std::nullopt;
    at = read.ptr + 1;
  }
  return parsed;
}

}  // namespace moldau
