// Finds the intact batches of the metadata log and of its snapshots. The checksum omits a batch's offset and epoch, but this log has
// no gaps, and each epoch begins with a control batch.
#pragma once
#include <functional>
#include <string>

#include "io/file_system.h"
#include "log/state/leader_epochs.h"
#include "record/batch_header.h"

namespace moldau {

inline constexpr int64_t kMaxIntactBatch = 64 << 20;  // a leader writes 8 MiB at most

enum class PageCache : uint8_t { kUse, kBypass };

// Blocking. Shorter than `length` if the file is.
io::IoResult<Buffer> read_file_part(const io::File& file, int64_t position, int64_t length,
                                    PageCache cache = PageCache::kUse);

// Blocking. Visits the header of each batch whose checksum is right, also after invalid bytes. Returns the file's size.
io::IoResult<int64_t> walk_metadata_file(
    const io::File& file, Offset base, PageCache cache,
    const std::function<void(int64_t position, const BatchHeader&)>& visit);

// Blocking. What is wrong with a snapshot; empty: nothing.
io::IoResult<std::string> find_snapshot_flaw(io::FileSystem& files, const std::string& path,
                                             PageCache cache = PageCache::kUse);

inline bool may_follow_epoch(LeaderEpoch before, LeaderEpoch epoch, bool is_control) {
  return is_control ? epoch >= before : epoch == before;
}

struct IntactPrefix {
  size_t bytes = 0;
  Offset next;
  std::string flaw;  // set if `bytes` is 0, or if the next batch has a wrong offset or epoch
};
// Of what an open log has returned for a batch that begins at `from`.
IntactPrefix intact_prefix(Bytes batches, Offset from, const LeaderEpochs& epochs);

}  // namespace moldau
