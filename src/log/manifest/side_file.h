// The envelope of the small files that Moldau keeps beside Kafka's. Pure.
//
//   moldau <kind> <version> <length of the payload> <crc32c>\n<payload>
//
// The checksum covers everything else. Bytes behind the payload are ignored, so a file may be allocated ahead.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace moldau {

struct SideFileKind {
  std::string_view name;
  int32_t version = 1;
};

std::string seal_side_file(SideFileKind kind, std::string_view payload);
// Returns the payload, which points into `content`. Nullopt: it is damaged, or of another version.
std::optional<std::string_view> unseal_side_file(SideFileKind kind, std::string_view content);

}  // namespace moldau
