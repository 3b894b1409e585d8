// A segment's .rsm-manifest and .indexes objects, in the format of Aiven's plugin. The plugin rejects unknown fields.
#pragma once
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "tiered/remote_segment.h"

namespace moldau::tiered {

inline constexpr int64_t kMaxManifestBytes = 4 << 20;

// The .indexes object is these files, concatenated in this order and never compressed. kLeaderEpoch is the text of a
// leader-epoch-checkpoint with all epochs up to the segment's end. kProducerSnapshot is the snapshot at its next offset.
enum class IndexKind { kOffset, kTimestamp, kProducerSnapshot, kLeaderEpoch, kTransaction };
inline constexpr size_t kIndexKinds = 5;

struct ObjectSpan {
  int64_t position = 0;
  int64_t size = 0;
  bool operator==(const ObjectSpan&) const = default;
};

struct Manifest {
  int32_t chunk_bytes = 0;  // positive; before compression
  int32_t log_bytes = 0;    // before compression
  bool compressed = false;  // each chunk is a zstd frame; otherwise the .log object is the segment's file
  std::vector<int64_t> chunk_ends;              // in the .log object; only if compressed
  std::array<ObjectSpan, kIndexKinds> indexes;  // an absent transaction index has size 0
  // Old versions of the plugin do not write these two. A parsed segment is in the state kCopyFinished.
  NamedPartition partition;
  std::optional<RemoteSegment> segment;

  bool operator==(const Manifest&) const = default;
  const ObjectSpan& index(IndexKind kind) const { return indexes[static_cast<size_t>(kind)]; }
  int64_t indexes_bytes() const;
  int64_t chunk_count() const;
  ObjectSpan original_chunk(int64_t chunk) const;  // in the segment's file
  ObjectSpan stored_chunk(int64_t chunk) const;    // in the .log object
};

// The manifest of an uncompressed upload. `index_sizes` is in the order of IndexKind.
std::string write_manifest(const NamedPartition& partition, const RemoteSegment& segment, int32_t chunk_bytes,
                           const std::array<int64_t, kIndexKinds>& index_sizes);
// CORRUPT_MESSAGE, or UNSUPPORTED_FOR_MESSAGE_FORMAT for an encrypted segment or an unknown version.
Result<Manifest> parse_manifest(std::string_view text);

// One index out of the whole .indexes object.
Result<Bytes> slice_index(const Manifest& manifest, IndexKind kind, Bytes indexes);
// Decompresses one stored chunk. `original` has the size of original_chunk().
Status decompress_chunk(Bytes stored, MutableBytes original);

}  // namespace moldau::tiered
