// Compression in simulated runs. At gzip's default level the bytes that ISA-L writes depend on the address of its state, so one
// seed could give different runs. zlib, which handles the higher levels, depends only on its input.
#pragma once
#include <optional>

#include "record/compressor.h"

namespace moldau::sim {

inline constexpr int kRepeatableGzipLevel = 6;

inline std::optional<int> repeatable_level(Codec codec) {
  return codec == Codec::kGzip ? std::optional(kRepeatableGzipLevel) : std::nullopt;
}

}  // namespace moldau::sim
