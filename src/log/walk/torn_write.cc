#include "log/walk/torn_write.h"

#include <algorithm>
#include <array>

#include "log/state/batch_frame.h"

namespace moldau {
namespace {

constexpr int64_t kSmallestSectorBytes = 512;

io::IoResult<bool> has_unwritten_sector(const io::File& file, const DamagedRange& range) {
  std::array<uint8_t, kSmallestSectorBytes> sector{};
  for (int64_t at = range.begin_byte; at < range.end_byte;) {
    // After a failed sync, the next batch may have been written behind the zeros in the same sector.
    const int64_t length = std::min(kSmallestSectorBytes - (at % kSmallestSectorBytes), range.end_byte - at);
    TRY_ASSIGN(const size_t read, file.read_at(at, MutableBytes(sector).first(static_cast<size_t>(length))));
    // A base offset begins with zeros.
    const bool is_offset =
        at == range.begin_byte && length < 8 && range.first.value >> (8 * (8 - length)) == 0;
    if (!is_offset && std::ranges::all_of(Bytes(sector).first(read), [](uint8_t byte) { return byte == 0; }))
      return true;
    at += length;
  }
  return false;
}

// Then what follows the range may be a record's value.
io::IoResult<bool> ends_inside_batch(const io::File& file, const DamagedRange& range) {
  std::array<uint8_t, kBatchHeaderSize> head{};
  int64_t at = range.begin_byte;
  while (at < range.end_byte) {
    TRY_ASSIGN(const size_t read, file.read_at(at, head));
    const auto frame = parse_batch_frame(Bytes(head).first(read));
    if (!frame) return read < head.size();
    at += frame->size;
  }
  return at > range.end_byte;
}

}  // namespace

io::IoResult<bool> looks_torn(const io::File& file, const DamagedRange& range) {
  TRY_ASSIGN(const bool is_short, ends_inside_batch(file, range));
  return is_short ? true : has_unwritten_sector(file, range);
}

}  // namespace moldau
