// Numbers of bytes with a unit.
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

namespace moldau::cli {

// 50MB, 1.5GiB or 10MB/s, in any case. KB, MB, GB and TB are powers of 1000; KiB, MiB, GiB and TiB are powers of 1024.
// Nullopt without a whole unit: tools disagree on what 1k means.
std::optional<int64_t> parse_size(std::string_view text);

}  // namespace moldau::cli
