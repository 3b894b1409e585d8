#include "raft/integrity/flushed_end.h"

#include <array>

#include "base/crc32c.h"
#include "base/endian.h"

namespace moldau {
namespace {

constexpr size_t kFlushedEpochAt = 8;
constexpr size_t kFlushedCrcAt = 12;
using FlushedEndBytes = std::array<uint8_t, 16>;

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

}  // namespace

io::IoResult<std::optional<OffsetAndEpoch>> read_flushed_end(io::FileSystem& files,
                                                             const std::string& directory) {
  const auto file = files.open(flushed_end_path(directory), io::OpenMode::kRead);
  if (!file && file.error().kind == io::IoError::Kind::kNotFound) return std::nullopt;
  if (!file) return std::unexpected(file.error());
  FlushedEndBytes bytes{};
  TRY((*file)->read_at(0, bytes));
  const OffsetAndEpoch end{Offset(load_be<int64_t>(bytes.data())),
                           LeaderEpoch(load_be<int32_t>(bytes.data() + kFlushedEpochAt))};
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
  if (opened.end_ == OffsetAndEpoch{}) TRY(files.sync_dir(directory));
  return opened;
}

void FlushedEnd::set(const OffsetAndEpoch& end) {
  end_ = end;
  const FlushedEndBytes bytes = encode_flushed_end(end);
  if (file_) (void)file_->write_at(0, Bytes(bytes));
}

void FlushedEnd::sync() const {
  if (file_) (void)file_->sync();
}

}  // namespace moldau
