#include "raft/integrity/flushed_end.h"

#include <array>

#include "base/crc32c.h"
#include "base/endian.h"

namespace moldau {
namespace {

constexpr size_t kFlushedEpochAt = 8;
constexpr size_t kFlushedCrcAt = 12;
using FlushedEndBytes = std::array<uint8_t, 16>;
constexpr int64_t kCommittedPartAt = sizeof(FlushedEndBytes);
constexpr size_t kDisputedAt = 12;
constexpr size_t kCommittedCrcAt = 13;
using CommittedEndBytes = std::array<uint8_t, 17>;

std::string flushed_end_path(const std::string& directory) {
  return directory + "/" + std::string(kFlushedEndFile);
}

FlushedEndBytes encode_flushed_end(const OffsetAndEpoch& end) {
  FlushedEndBytes bytes{};
  store_be<int64_t>(bytes.data(), end.offset.value);
  store_be<int32_t>(bytes.data() + kFlushedEpochAt, end.epoch.value);
  store_be<uint32_t>(bytes.data() + kFlushedCrcAt, crc32c(Bytes(bytes).first(kFlushedCrcAt)));
  return bytes;
}

CommittedEndBytes encode_committed_end(const OffsetAndEpoch& end, bool disputed) {
  CommittedEndBytes bytes{};
  store_be<int64_t>(bytes.data(), end.offset.value);
  store_be<int32_t>(bytes.data() + kFlushedEpochAt, end.epoch.value);
  bytes[kDisputedAt] = disputed ? 1 : 0;
  store_be<uint32_t>(bytes.data() + kCommittedCrcAt, crc32c(Bytes(bytes).first(kCommittedCrcAt)));
  return bytes;
}

OffsetAndEpoch decode_offset_and_epoch(const uint8_t* bytes) {
  return {Offset(load_be<int64_t>(bytes)), LeaderEpoch(load_be<int32_t>(bytes + kFlushedEpochAt))};
}

}  // namespace

io::IoResult<std::optional<OffsetAndEpoch>> read_flushed_end(io::FileSystem& files,
                                                             const std::string& directory) {
  const auto file = files.open(flushed_end_path(directory), io::OpenMode::kRead);
  if (!file && file.error().kind == io::IoError::Kind::kNotFound) return std::nullopt;
  if (!file) return std::unexpected(file.error());
  FlushedEndBytes bytes{};
  TRY((*file)->read_at(0, bytes));
  const OffsetAndEpoch end = decode_offset_and_epoch(bytes.data());
  return encode_flushed_end(end) == bytes ? end : OffsetAndEpoch{};
}

io::IoStatus replace_flushed_end(io::FileSystem& files, const std::string& directory,
                                 const OffsetAndEpoch& end) {
  return files.replace(flushed_end_path(directory), encode_flushed_end(end));
}

io::IoResult<FlushedEnd> FlushedEnd::open(io::FileSystem& files, const std::string& directory) {
  TRY_ASSIGN(const auto stored, read_flushed_end(files, directory));
  FlushedEnd opened;
  opened.end_ = stored.value_or(OffsetAndEpoch{});
  auto file = files.open(flushed_end_path(directory), io::OpenMode::kCreate);
  if (!file && file.error().kind != io::IoError::Kind::kNoSpace) return std::unexpected(file.error());
  opened.file_ = file.value_or(nullptr);
  if (!file) opened.written_ = std::unexpected(file.error());
  if (opened.end_ == OffsetAndEpoch{}) TRY(files.sync_dir(directory));
  if (!stored || !opened.file_) return opened;
  CommittedEndBytes bytes{};
  TRY(opened.file_->read_at(kCommittedPartAt, bytes));
  const OffsetAndEpoch committed = decode_offset_and_epoch(bytes.data());
  const bool disputed = bytes[kDisputedAt] != 0;
  if (encode_committed_end(committed, disputed) == bytes) {
    opened.committed_at_open_ = committed;
    opened.disputed_at_open_ = disputed;
  }
  return opened;
}

void FlushedEnd::set(const OffsetAndEpoch& end) {
  end_ = end;
  const FlushedEndBytes bytes = encode_flushed_end(end);
  if (file_) written_ = file_->write_at(0, Bytes(bytes));
}

void FlushedEnd::write_committed(const OffsetAndEpoch& end, bool disputed) {
  const CommittedEndBytes bytes = encode_committed_end(end, disputed);
  if (file_) (void)file_->write_at(kCommittedPartAt, Bytes(bytes));
}

Status FlushedEnd::sync() const {
  io::IoStatus synced = file_ ? file_->sync() : io::IoStatus();
  if (synced) synced = written_;
  return synced ? Status() : std::unexpected(std::move(synced).error().to_error());
}

}  // namespace moldau
