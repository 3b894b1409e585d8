#include "console/assets/assets.h"

#include <zlib.h>

#include <cstdint>

#include "base/assert.h"

namespace moldau::console {

std::string gunzip(const Asset& asset) {
  // A gzip file ends with the size of its content, as four bytes in little-endian order.
  uint32_t size = 0;
  for (size_t i = 1; i <= sizeof(size); ++i) {
    size = size << 8U | static_cast<uint8_t>(asset.gzipped[asset.gzipped.size() - i]);
  }
  std::string content(size, '\0');
  z_stream stream{};
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(asset.gzipped.data()));
  stream.avail_in = static_cast<uInt>(asset.gzipped.size());
  stream.next_out = reinterpret_cast<Bytef*>(content.data());
  stream.avail_out = size;
  constexpr int kGzipWindowBits = 16 + MAX_WBITS;
  const bool complete =
      inflateInit2(&stream, kGzipWindowBits) == Z_OK && inflate(&stream, Z_FINISH) == Z_STREAM_END;
  inflateEnd(&stream);
  ASSERT(complete);
  return content;
}

}  // namespace moldau::console
