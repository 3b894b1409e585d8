#include "raft/integrity/intact_batches.h"

#include "log/walk/segment_walk.h"
#include "record/batch_walk.h"

namespace moldau {

io::IoResult<Buffer> read_file_part(const io::File& file, int64_t position, int64_t length, PageCache cache) {
  const Buffer into = Buffer::allocate(static_cast<size_t>(length));
  TRY_ASSIGN(const size_t got, cache == PageCache::kUse ? file.read_at(position, into.span())
                                                        : file.read_uncached(position, into.span()));
  return into.slice(0, got);
}

io::IoResult<int64_t> walk_metadata_file(
    const io::File& file, Offset base, PageCache cache,
    const std::function<void(int64_t position, const BatchHeader&)>& visit) {
  TRY_ASSIGN(const int64_t size, file.size());
  SegmentWalk walk({.base = base}, 0, size);
  walk.bypass_cache(cache == PageCache::kBypass);
  walk.visit_unjudged([&](const ScannedBatch& batch) {
    if (batch.frame.magic == kMagic2) visit(batch.position, BatchHeader(batch.header));
  });
  TRY(walk.run(&file));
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
  TRY_ASSIGN(const int64_t size, walk_metadata_file(**file, Offset(0), cache, visit));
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
