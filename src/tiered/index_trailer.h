// The leader epochs and the transaction index in an .indexes object have no checksum, and a wrong entry would expose aborted
// records. Moldau appends one. Aiven's plugin reads only the ranges that the manifest names, and ignores it.
#pragma once
#include <array>
#include <string>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/endian.h"

namespace moldau::tiered {

inline constexpr size_t kIndexTrailerBytes = 4;

inline std::string index_trailer(Bytes leader_epochs, Bytes transaction_index) {
  std::array<uint8_t, kIndexTrailerBytes> trailer{};
  store_be(trailer.data(), crc32c_extend(crc32c(leader_epochs), transaction_index));
  return std::string(as_text(trailer));
}

}  // namespace moldau::tiered
