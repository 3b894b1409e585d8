#include "log/manifest/side_file.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <vector>

#include "base/crc32c.h"

namespace moldau {
namespace {

constexpr size_t kMaxSideFileHeader = 100;

std::string side_file_header(SideFileKind kind, std::string_view payload) {
  const std::string fields = fmt::format("moldau {} {} {}", kind.name, kind.version, payload.size());
  return fmt::format("{} {:08x}\n", fields, crc32c_extend(crc32c(as_bytes(fields)), as_bytes(payload)));
}

}  // namespace

std::string seal_side_file(SideFileKind kind, std::string_view payload) {
  return side_file_header(kind, payload).append(payload);
}

std::optional<std::string_view> unseal_side_file(SideFileKind kind, std::string_view content) {
  const std::string header(content.substr(0, content.substr(0, kMaxSideFileHeader).find('\n') + 1));
  const std::vector<std::string> fields = absl::StrSplit(header, ' ');
  size_t length = 0;
  if (fields.size() != 5 || !absl::SimpleAtoi(fields[3], &length)) return std::nullopt;
  const std::string_view payload = content.substr(header.size(), length);
  return header == side_file_header(kind, payload) ? std::optional(payload) : std::nullopt;
}

}  // namespace moldau
