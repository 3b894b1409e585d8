#include "raft/integrity/intact_batches.h"

#include <algorithm>

#include "record/batch_walk.h"

namespace moldau {
namespace {

constexpr int64_t kIntactWindow = 1 << 20;

// Cheap, so that a search through invalid bytes computes few checksums.
bool resembles_metadata_batch(const BatchHeader& header, int64_t bytes_left) {
  return header.magic() == kMagic2 && header.batch_length() > 0 && header.size() >= kBatchHeaderSize &&
         static_cast<int64_t>(header.size()) <= std::min(bytes_left, kMaxIntactBatch) &&
         header.producer_id() == kNoProducerId && header.last_offset_delta() >= 0;
}

}  // namespace

io::IoResult<Buffer> read_file_part(const io::File& file, int64_t position, int64_t length, PageCache cache) {
  const Buffer into = Buffer::allocate(static_cast<size_t>(length));
  TRY_ASSIGN(const size_t got, cache == PageCache::kUse ? file.read_at(position, into.span())
                                                        : file.read_uncached(position, into.span()));
  return into.slice(0, got);
}

io::IoResult<int64_t> find_intact_batches(
    const io::File& file, PageCache cache,
    const std::function<void(int64_t position, const BatchHeader&)>& visit) {
  TRY_ASSIGN(const int64_t size, file.size());
  Buffer window;
  Bytes rest;  // of the window, from `position` on
  size_t needed = kBatchHeaderSize;
  for (int64_t position = 0; position < size;) {
    if (rest.size() < needed) {
      const int64_t length = std::min(size - position, std::max(kIntactWindow, static_cast<int64_t>(needed)));
      TRY_ASSIGN(window, read_file_part(file, position, length, cache));
      rest = window;
      if (rest.size() < needed) break;
    }
    const BatchHeader header(rest.data());
    size_t step = 1;
    if (resembles_metadata_batch(header, size - position)) {
      needed = header.size();
      if (rest.size() < needed) continue;
      if (crc_matches(header.bytes())) {
        visit(position, header);
        step = header.size();
      }
    }
    needed = kBatchHeaderSize;
    position += static_cast<int64_t>(step);
    rest = rest.subspan(step);
  }
  return size;
}

io::IoResult<std::string> find_snapshot_flaw(io::FileSystem& files, const std::string& path,
                                             PageCache cache) {
  const auto file = files.open(path, io::OpenMode::kRead);
  if (!file && file.error().kind == io::IoError::Kind::kNotFound) return "the file is missing";
  if (!file) return std::unexpected(file.error());
  int64_t intact = 0;
  bool has_footer = false;
  const auto visit = [&](int64_t position, const BatchHeader& batch) {
    if (position != intact) return;
    has_footer = position > 0 && batch.is_control();
    intact += static_cast<int64_t>(batch.size());
  };
  TRY_ASSIGN(const int64_t size, find_intact_batches(**file, cache, visit));
  if (intact < size) return "no intact batch at byte " + std::to_string(intact);
  return has_footer ? "" : "the snapshot has no footer";
}

IntactPrefix intact_prefix(Bytes batches, Offset from, const LeaderEpochs& epochs) {
  IntactPrefix prefix{0, from, {}};
  for (BatchWalk walk(batches);;) {
    const NextBatch next = walk.next();
    if (next.what != BatchFound::kBatch) {
      if (prefix.bytes == 0)
        prefix.flaw = next.what == BatchFound::kEnd ? "the batch is missing" : describe(next);
      return prefix;
    }
    const BatchHeader batch = next.header();
    if (batch.base_offset() != prefix.next || epochs.epoch_for_offset(prefix.next) != batch.leader_epoch()) {
      prefix.flaw = "the batch has a wrong offset or epoch";
      return prefix;
    }
    prefix.bytes = walk.position();
    prefix.next = batch.next_offset();
  }
}

}  // namespace moldau
