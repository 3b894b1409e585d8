#include "record/legacy_reader.h"

#include <algorithm>
#include <limits>

#include "record/codec_streams.h"
#include "record/legacy_message.h"

namespace moldau {
namespace {

constexpr size_t kLegacyReadBytes = 64 << 10;
constexpr size_t kMaxKeptLegacyWindow = 1 << 20;

// Takes a key or a value from the front of `rest`. False: it does not fit.
bool take_legacy_field(Bytes& rest, std::optional<Bytes>& field, int32_t& size) {
  if (rest.size() < sizeof(int32_t)) return false;
  size = std::max(load_be<int32_t>(rest.data()), -1);
  rest = rest.subspan(sizeof(int32_t));
  if (size < 0) return true;
  if (rest.size() < static_cast<size_t>(size)) return false;
  field = rest.first(static_cast<size_t>(size));
  rest = rest.subspan(static_cast<size_t>(size));
  return true;
}

// One whole message, with the offset and the timestamp that it stores itself.
std::optional<RecordView> parse_legacy_message(Bytes message) {
  const LegacyHeader header(message.data());
  if (header.magic() != 0 && header.magic() != 1) return std::nullopt;
  if (message.size() < kBatchOverhead + static_cast<size_t>(min_legacy_length(header.magic())))
    return std::nullopt;
  RecordView record;
  record.offset = header.offset();
  record.timestamp = header.timestamp();
  record.size = static_cast<int32_t>(message.size());
  Bytes rest = message.subspan(header.key_position());
  if (!take_legacy_field(rest, record.key, record.key_size)) return std::nullopt;
  if (!take_legacy_field(rest, record.value, record.value_size)) return std::nullopt;
  return record;
}

}  // namespace

RecordsOutcome LegacyReader::for_each(Bytes message, const Each& each) {
  const auto outer = parse_legacy_message(message);
  if (!outer) return {RecordFault::kMalformed};
  const LegacyHeader header(message.data());
  if (!header.is_wrapper()) return {.records = 1, .stopped = each(*outer) == Visit::kStop};
  if (header.codec() > Codec::kLz4) return {RecordFault::kUnknownCodec};  // zstd came with format 2
  if (!outer->value) return {RecordFault::kCutOff};
  const Bytes compressed = *outer->value;
  if (header.magic() == 0) return each_inner(message, compressed, each);

  Offset last{0};
  const RecordsOutcome counted = each_inner(message, compressed, [&](const RecordView& inner) {
    last = inner.offset;
    return Visit::kNext;
  });
  if (!counted.ok()) return {counted.fault};
  // Some versions of librdkafka left the wrapper's offset at 0.
  const Offset end = header.offset() == Offset(0) ? last : header.offset();
  if (last.value < 0 || end < last) return {RecordFault::kMalformed};
  return each_inner(message, compressed, [&](RecordView inner) {
    // Wraps around like Java's arithmetic.
    inner.offset = Offset(
        static_cast<int64_t>(static_cast<uint64_t>(end - last) + static_cast<uint64_t>(inner.offset.value)));
    if (header.timestamp_type() == TimestampType::kLogAppendTime) inner.timestamp = header.timestamp();
    return each(inner);
  });
}

RecordsOutcome LegacyReader::each_inner(Bytes wrapper, Bytes compressed, const Each& each) {
  const LegacyHeader header(wrapper.data());
  if (header.magic() == 0 && header.codec() == Codec::kLz4)
    decompressor_.open_format_0_lz4(compressed);
  else
    decompressor_.open(header.codec(), compressed);
  begin_ = 0;
  damaged_ = false;
  const RecordsOutcome outcome = read_inner(each);
  decompressor_.close();
  window_.clear();
  if (window_.capacity() > kMaxKeptLegacyWindow) window_.shrink_to_fit();
  return outcome;
}

RecordsOutcome LegacyReader::read_inner(const Each& each) {
  int32_t count = 0;
  while (buffer(kBatchOverhead)) {
    const int32_t length = load_be<int32_t>(as_bytes(window_).data() + begin_ + sizeof(int64_t));
    if (length < min_legacy_length(0)) return {RecordFault::kMalformed, count};
    const size_t size = kBatchOverhead + static_cast<size_t>(length);
    if (!buffer(size)) break;
    const Bytes message = as_bytes(window_).subspan(begin_, size);
    begin_ += size;
    const auto record = parse_legacy_message(message);
    if (!record || LegacyHeader(message.data()).is_wrapper()) return {RecordFault::kMalformed, count};
    if (count == std::numeric_limits<int32_t>::max()) return {RecordFault::kExpands, count};
    ++count;
    if (each(*record) == Visit::kStop) return {.records = count, .stopped = true};
  }
  if (damaged_) return {RecordFault::kDamaged, count};
  return {count == 0 ? RecordFault::kCutOff : RecordFault::kNone, count};
}

// Decompresses until `bytes` unread bytes are in the window. False: the block ends before that, or is damaged. The window
// grows with the bytes that arrive, not with what a length field claims.
bool LegacyReader::buffer(size_t bytes) {
  while (window_.size() - begin_ < bytes) {
    window_.erase(0, begin_);
    begin_ = 0;
    Result<size_t> read = size_t{0};
    append_up_to(window_, kLegacyReadBytes, [&](MutableBytes into) {
      read = decompressor_.read(into);
      return read.value_or(0);
    });
    damaged_ = !read;
    if (read.value_or(0) == 0) return false;
  }
  return true;
}

}  // namespace moldau
