// A message of formats 0 and 1 (magic 0 and 1), big-endian. No producer may write them any more (KIP-724), but logs still
// hold them.
//
//    0 offset       int64   not under the CRC
//    8 length       int32   bytes that follow this field
//   12 crc          uint32  CRC-32 of everything from byte 16
//   16 magic        int8    0 or 1
//   17 attributes   int8    bits 0-2 codec, 3 timestamp type (format 1)
//   18 timestamp    int64   format 1 only
//      key          int32 size (negative: null), bytes
//      value        int32 size (negative: null), bytes
//
// A message with a codec is a wrapper. Its value is a compressed sequence of plain messages, its offset is that of the last
// one, and its timestamp is their largest. Inner offsets are absolute in format 0 and relative in format 1 (KIP-31).
#pragma once
#include "record/batch_header.h"

namespace moldau {

// The smallest length field of a format: crc, magic, attributes, the timestamp if there is one, and two sizes.
constexpr int32_t min_legacy_length(int8_t magic) {
  return magic == 0 ? 14 : 22;
}

// Reads fields in place. The caller has checked that the length is at least min_legacy_length.
class LegacyHeader {
 public:
  explicit LegacyHeader(const uint8_t* at) : p_(at) {}

  Offset offset() const { return Offset(load_be<int64_t>(p_)); }
  uint32_t crc() const { return load_be<uint32_t>(p_ + kBatchOverhead); }
  int8_t magic() const { return static_cast<int8_t>(p_[kMagicOffset]); }
  Codec codec() const { return static_cast<Codec>(p_[17] & 7); }
  bool is_wrapper() const { return codec() != Codec::kNone; }
  TimestampType timestamp_type() const {
    return magic() == 1 && (p_[17] & 8) ? TimestampType::kLogAppendTime : TimestampType::kCreateTime;
  }
  WallMs timestamp() const { return magic() == 1 ? load_be<int64_t>(p_ + 18) : -1; }
  size_t key_position() const { return magic() == 1 ? 26 : 18; }

 private:
  const uint8_t* p_;
};

// Whether a batch or message, of which at least the magic is there, has format 0 or 1.
inline bool is_legacy(Bytes batch) {
  return static_cast<int8_t>(batch[kMagicOffset]) < kMagic2;
}

}  // namespace moldau
