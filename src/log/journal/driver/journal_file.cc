#include "log/journal/driver/journal_file.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/planted_bug.h"
#include "base/simulation_hooks.h"

namespace moldau {
namespace {

constexpr int64_t kMaxJournalCommitBytes = 1 << 20;
constexpr int64_t kFreeSpacePerJournalByte = 8;  // on a small disk, the records need the space more

}  // namespace

JournalFile::JournalFile(const JournalHeader& header)
    : header_(header), buffer_(std::aligned_alloc(kJournalBlockBytes, kMaxJournalCommitBytes), std::free) {
  ASSERT(buffer_ && header.file_bytes % (2 * kJournalBlockBytes) == 0);
}

io::IoResult<std::unique_ptr<JournalFile>> JournalFile::create(io::FileSystem& files, const std::string& root,
                                                               const JournalHeader& header) {
  TRY_ASSIGN(const io::DiskSpace space, files.space(root));
  if (space.usable_bytes / kFreeSpacePerJournalByte < header.file_bytes)
    return std::unexpected(io::IoError{io::IoError::Kind::kNoSpace,
                                       "moldau.journal.bytes exceeds an eighth of the free disk space"});
  const std::string temporary = root + "/" + std::string(kNewJournalFile);
  const std::string path = root + "/" + std::string(kJournalFile);
  auto journal = std::make_unique<JournalFile>(header);
  auto made = journal->fill(files, temporary);
  if (made) made = files.rename(temporary, path);
  if (!made) (void)files.remove(temporary);
  TRY(made);
  TRY(files.sync_dir(root));
  TRY_ASSIGN(journal->file_, files.open(path, io::OpenMode::kDirect));
  return journal;
}

io::IoStatus JournalFile::fill(io::FileSystem& files, const std::string& path) {
  TRY(files.open(path, io::OpenMode::kTruncate));
  TRY_ASSIGN(const auto file, files.open(path, io::OpenMode::kDirect));
  std::ranges::fill(buffer(header_.file_bytes), 0);
  for (int64_t at = 0; at < header_.file_bytes; at += kMaxJournalCommitBytes)
    TRY(file->write_at(at, Bytes(buffer(header_.file_bytes - at))));
  const MutableBytes block = buffer(kJournalBlockBytes);
  store_journal_header(header_, block);
  TRY(file->write_at(0, Bytes(block)));
  TRY(file->write_at(header_.file_bytes - kJournalBlockBytes, Bytes(block)));
  return file->sync();
}

MutableBytes JournalFile::buffer(int64_t at_most) {
  return {static_cast<uint8_t*>(buffer_.get()),
          static_cast<size_t>(std::min(at_most, kMaxJournalCommitBytes))};
}

JournalCommitBuilder JournalFile::begin_commit() {
  return JournalCommitBuilder(
      buffer(half_bytes() - used_ - kJournalBlockBytes));  // one is for switch_halves()
}

io::IoResult<int64_t> JournalFile::commit(JournalCommitBuilder& builder) {
  const Bytes blocks = builder.finish(header_.id, sequence_++, oldest_needed_);
  ASSERT(used_ + std::ssize(blocks) <= half_bytes(), "PinnedHalfStays");
  TRY(file_->write_at(kJournalBlockBytes + *pin_ % 2 * half_bytes() + used_, blocks));
  if (!is_planted(PlantedBug::kSkipsJournalSync)) TRY(file_->sync());
  used_ += std::ssize(blocks);
  return std::ssize(blocks);
}

io::IoStatus JournalFile::switch_halves() {
  ASSERT(can_switch(), "PinnedHalfStays");
  if (*pin_ > 0) reached<"journal: wraps">();
  oldest_needed_ = first_of_half_;
  JournalCommitBuilder release(buffer(kJournalBlockBytes));  // ReleaseBeforeReuse
  TRY(commit(release));
  previous_pin_ = std::exchange(pin_, std::make_shared<const int64_t>(*pin_ + 1));
  first_of_half_ = sequence_;
  used_ = 0;
  return {};
}

}  // namespace moldau
