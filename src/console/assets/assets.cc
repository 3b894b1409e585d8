#include "console/assets/assets.h"

#include <isa-l/igzip_lib.h>

#include <cstdint>
#include <memory>

#include "base/assert.h"

namespace moldau::console {

std::string gunzip(const Asset& asset) {
  // A gzip file ends with the size of its content, as four bytes in little-endian order.
  uint32_t size = 0;
  for (size_t i = 1; i <= sizeof(size); ++i) {
    size = size << 8U | static_cast<uint8_t>(asset.gzipped[asset.gzipped.size() - i]);
  }
  std::string content(size, '\0');
  const auto state = std::make_unique_for_overwrite<inflate_state>();
  isal_inflate_init(state.get());
  state->crc_flag = ISAL_GZIP;
  state->next_in = reinterpret_cast<uint8_t*>(const_cast<char*>(asset.gzipped.data()));
  state->avail_in = static_cast<uint32_t>(asset.gzipped.size());
  state->next_out = reinterpret_cast<uint8_t*>(content.data());
  state->avail_out = size;
  const int code = isal_inflate(state.get());
  ASSERT(code == ISAL_DECOMP_OK && state->block_state == ISAL_BLOCK_FINISH);
  return content;
}

}  // namespace moldau::console
