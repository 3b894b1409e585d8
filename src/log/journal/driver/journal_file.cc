#include "log/journal/driver/journal_file.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/planted_bug.h"
#include "base/simulation_hooks.h"

namespace moldau {
namespace {

constexpr int64_t kMaxJournalCommitBytes = 8 << 20;
constexpr int64_t kKeptBufferBytes = 1 << 20;

}  // namespace

io::IoResult<std::unique_ptr<JournalFile>> JournalFile::create(io::FileSystem& files, const std::string& root,
                                                               const JournalHeader& header) {
  ASSERT(header.file_bytes % (2 * kJournalBlockBytes) == 0);
  const std::string temporary = root + "/" + std::string(kNewJournalFile);
  const std::string path = root + "/" + std::string(kJournalFile);
  auto journal = std::make_unique<JournalFile>(header);
  auto made = journal->write_headers(files, temporary);
  if (made) made = files.rename(temporary, path);
  if (!made) (void)files.remove(temporary);
  TRY(made);
  TRY(files.sync_dir(root));
  TRY_ASSIGN(journal->file_, files.open(path, io::OpenMode::kDirect));
  return journal;
}

io::IoStatus JournalFile::write_headers(io::FileSystem& files, const std::string& path) {
  TRY(files.open(path, io::OpenMode::kTruncate));
  TRY_ASSIGN(const auto file, files.open(path, io::OpenMode::kDirect));
  file->allocate(0, header_.file_bytes);
  const MutableBytes block = buffer(kJournalBlockBytes);
  store_journal_header(header_, block);
  TRY(file->write_at(0, Bytes(block)));
  TRY(file->write_at(header_.file_bytes - kJournalBlockBytes, Bytes(block)));
  return file->sync();
}

MutableBytes JournalFile::buffer(int64_t bytes) {
  if (const int64_t wanted = std::max(bytes, kKeptBufferBytes); wanted != buffer_bytes_) {
    buffer_.reset(std::aligned_alloc(kJournalBlockBytes, static_cast<size_t>(wanted)));
    buffer_bytes_ = wanted;
    ASSERT(buffer_);
  }
  return {static_cast<uint8_t*>(buffer_.get()), static_cast<size_t>(bytes)};
}

JournalCommitBuilder JournalFile::begin_commit(int64_t entry_bytes) {
  const int64_t blocks = (kJournalCommitOverhead + entry_bytes + kJournalBlockBytes - 1) / kJournalBlockBytes;
  return JournalCommitBuilder(
      buffer(std::min({blocks * kJournalBlockBytes, free_bytes(), kMaxJournalCommitBytes})));
}

io::IoResult<int64_t> JournalFile::commit(JournalCommitBuilder& builder) {
  const Bytes blocks = builder.finish(header_.id, sequence_++, oldest_needed_);
  ASSERT(used_ + std::ssize(blocks) <= half_bytes(), "PinnedHalfStays");
  TRY(file_->write_at(kJournalBlockBytes + *pin_ % 2 * half_bytes() + used_, blocks));
  if (!is_planted(PlantedBug::kSkipsJournalSync)) TRY(file_->sync());
  used_ += std::ssize(blocks);
  committed_oldest_needed_ = oldest_needed_;
  return std::ssize(blocks);
}

io::IoStatus JournalFile::switch_halves() {
  ASSERT(previous_pin_.expired() && oldest_needed_ == first_of_half_, "PinnedHalfStays");
  if (*pin_ > 0) reached<"journal: wraps">();
  if (committed_oldest_needed_ <
      oldest_needed_) {  // ReleaseBeforeReuse; mostly an earlier commit has said so
    JournalCommitBuilder release(buffer(kJournalBlockBytes));
    TRY(commit(release));
  }
  previous_pin_ = std::exchange(pin_, std::make_shared<const int64_t>(*pin_ + 1));
  first_of_half_ = sequence_;
  used_ = 0;
  return {};
}

}  // namespace moldau
