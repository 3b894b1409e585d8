// Finds and reads the chunks that hold given ranges of chains, for a restore and for a verification.
//
// Invariant
//   NeverSilent  each wanted offset is in a chunk with the right checksum, or in a Damage
#pragma once
#include <map>

#include "backup/chain.h"
#include "backup/store/catalog.h"

namespace moldau::backup {

struct WantedRange {
  std::string partition;  // for messages
  Offset from, to;
  int64_t first_index = kNoIndex, last_index = kNoIndex;  // of the chain
};
using WantedRanges = std::map<int64_t, WantedRange>;  // by chain

struct Damage {
  std::string cause;  // names the object
  int64_t chain = kNoChain;
  Offset from, to;
};

struct Chunk {
  int64_t chain = kNoChain;
  Offset from, to;
  int32_t position = 0, size = 0;
  uint32_t crc = 0;
  Bytes batches{};  // once it is read
};

struct ChunkVisitor {
  // Gets the wanted chunks of one object. Those of a chain come in order. They are read only if `reads` is set.
  std::function<Status(std::span<const Chunk>)> on_chunks;
  std::function<Status(const Damage&)> on_damage;
  bool reads = true;
};

// Ends at the first error of the store or of the visitor.
Status visit_chunks(Bucket& bucket, const ListedIndexes& indexes, WantedRanges wanted,
                    const ChunkVisitor& visitor);

}  // namespace moldau::backup
