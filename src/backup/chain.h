// Chain: an unbroken copy of one partition's log. When the source no longer continues it, the partition begins a new chain, and
// earlier points keep the old one (docs/internals/backup.md).
//
// Invariants
//   CheckBeforeAppend  after an interruption, nothing is added before the last batch was compared with the source's
//   NoMissedTombstone  a compacted chain that was once complete takes no gap that may have held a tombstone for its records
#pragma once
#include <string_view>

#include "base/time.h"
#include "base/uuid.h"
#include "mirror/source_batches.h"
#include "mirror/synced.h"

namespace moldau::backup {

inline constexpr int64_t kNoIndex = -1, kNoChain = -1;

struct Chain {
  int64_t id = kNoChain;
  Uuid topic_id{};
  int64_t first_index = kNoIndex, last_index = kNoIndex;  // that have chunks of it
  Offset start{0};                                        // the source's log start offset
  Offset end{0};
  Offset last_base_offset{-1};  // these four identify the last batch
  uint32_t last_crc = 0;
  int64_t last_producer_id = -1;
  int32_t last_record_count = 0;
  int64_t bytes = 0;
  int64_t first_bytes = 0;    // when it first had the whole log
  WallMs synced_ms = -1;      // when it last had; -1: never
  Offset whole_from{0};       // a point that ends before it could lack a key that later records have replaced
  int64_t skipped = 0;        // offsets that the source deleted before they were copied, since the last point
  bool is_confirmed = false;  // not stored

  struct Taken {
    Buffer batches{};           // they continue the chain, which now includes them
    std::string_view broken{};  // why the source does not continue it; empty: it does
  };

  // Why a source with these offsets does not continue the chain; empty: it may.
  std::string_view on_offsets(Offset source_start, Offset source_end);
  bool needs_check() const { return !is_confirmed && last_base_offset >= Offset(0) && start < end; }
  Offset fetch_offset() const { return needs_check() ? end - 1 : end; }
  // `records` were fetched from fetch_offset(). CORRUPT_MESSAGE: they are damaged.
  Result<Taken> take(const mirror::SourceLog& source, Buffer records, int64_t delete_retention_ms,
                     WallMs now_ms);
  // It has all that the source had at that time.
  void on_level(WallMs at_ms);
  // For a compacted log: most of the chain is probably obsolete. So each byte is copied about once more, at most.
  bool is_bloated() const;
  Chain successor(int64_t new_id, Offset source_start) const;
};

// `Stored` is the structure Chain of a schema.
template <class Stored>
Stored stored_chain(const Chain& c) {
  return {c.id,
          c.topic_id,
          c.first_index,
          c.last_index,
          c.start.value,
          c.end.value,
          c.last_base_offset.value,
          c.last_crc,
          c.last_producer_id,
          c.last_record_count,
          c.bytes,
          c.first_bytes,
          c.synced_ms,
          c.whole_from.value,
          c.skipped};
}

Chain chain_of(const auto& s) {
  return {s.chain_id,
          s.topic_id,
          s.first_index,
          s.last_index,
          Offset(s.start),
          Offset(s.end),
          Offset(s.last_base_offset),
          s.last_crc,
          s.last_producer_id,
          s.last_record_count,
          s.bytes,
          s.first_bytes,
          s.synced_ms,
          Offset(s.whole_from),
          s.skipped};
}

}  // namespace moldau::backup
