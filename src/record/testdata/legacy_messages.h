// For tests: messages of formats 0 and 1, as brokers before Kafka 4.0 stored them.
#pragma once
#include <isa-l/crc.h>

#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "base/writer.h"
#include "record/compressor.h"
#include "record/record.h"

namespace moldau::test {

struct PlainRecord {
  int64_t offset = 0;
  std::optional<std::string> key{};
  std::optional<std::string> value{};
  WallMs timestamp = -1;
  bool operator==(const PlainRecord&) const = default;

  static PlainRecord of(const RecordView& record) {
    const auto copy = [](const std::optional<Bytes>& b) { return b ? std::optional(std::string(as_text(*b))) : std::nullopt; };
    return {record.offset.value, copy(record.key), copy(record.value), record.timestamp};
  }
};

inline std::ostream& operator<<(std::ostream& out, const PlainRecord& r) {
  return out << r.offset << ": " << r.key.value_or("null") << "=" << r.value.value_or("null").substr(0, 40) << " at " << r.timestamp;
}

inline constexpr int kLegacyAppendTime = 8;  // in the attributes

inline std::string legacy_message(int magic, const PlainRecord& record, int attributes = 0) {
  Writer body;
  body.i8(static_cast<int8_t>(magic));
  body.i8(static_cast<int8_t>(attributes));
  if (magic == 1) body.i64(record.timestamp);
  for (const auto* field : {&record.key, &record.value}) {
    body.i32(*field ? static_cast<int32_t>((*field)->size()) : -1);
    if (*field) body.text(**field);
  }
  Writer out;
  out.i64(record.offset);
  out.i32(static_cast<int32_t>(body.size() + 4));
  out.u32(crc32_gzip_refl(0, body.view().data(), body.size()));
  out.bytes(body.view());
  return out.take();
}

inline std::string compressed_with(Codec codec, const std::string& plain) {
  std::string out;
  Compressor compressor;
  compressor.open(codec, std::nullopt, out);
  compressor.write(as_bytes(plain));
  compressor.finish();
  return out;
}

// The records have their absolute offsets.
inline std::string legacy_wrapper(int magic, Codec codec, const std::vector<PlainRecord>& records,
                                  std::optional<WallMs> append_time = std::nullopt) {
  std::string inner;
  WallMs largest = -1;
  for (PlainRecord record : records) {
    if (magic == 1) record.offset -= records.front().offset;
    largest = std::max(largest, record.timestamp);
    inner += legacy_message(magic, record);
  }
  std::string value = compressed_with(codec, inner);
  if (magic == 0 && codec == Codec::kLz4) value[6] = 0x1a;  // the wrong header checksum that Kafka wrote
  return legacy_message(magic, {records.back().offset, std::nullopt, value, append_time.value_or(largest)},
                        static_cast<int>(codec) | (append_time ? kLegacyAppendTime : 0));
}

}  // namespace moldau::test
