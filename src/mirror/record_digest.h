// A hash of all that a consumer sees of a record, apart from its offset.
#pragma once
#include <absl/hash/hash.h>

#include "record/record.h"

namespace moldau::mirror {

// Valid only within one process.
inline uint64_t digest_of(const RecordView& record) {
  const auto text = [](const std::optional<Bytes>& bytes) {
    return std::pair(bytes.has_value(), as_text(bytes.value_or(Bytes())));
  };
  uint64_t digest = absl::HashOf(record.timestamp, text(record.key), text(record.value));
  for (const HeaderView& header : record.headers)
    digest = absl::HashOf(digest, header.key, text(header.value));
  return digest;
}

}  // namespace moldau::mirror
