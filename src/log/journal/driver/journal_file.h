// JournalFile: writes commits into the two halves of the journal in turn. Blocking; one thread at a time.
//
// Invariants
//   PinnedHalfStays     a half is written again only when no log holds its pin
//   ReleaseBeforeReuse  before that, a durable commit says that the half is not needed, so a missing commit is always damage
#pragma once
#include <cstdlib>
#include <memory>
#include <string>

#include "io/file_system.h"
#include "log/journal/journal_link.h"

namespace moldau {

class JournalFile {
 public:
  // Allocates its blocks, so that no commit lacks space. Leaves no partial file.
  static io::IoResult<std::unique_ptr<JournalFile>> create(io::FileSystem& files, const std::string& root,
                                                           const JournalHeader& header);
  explicit JournalFile(const JournalHeader& header) : header_(header) {}

  int64_t half_bytes() const { return (header_.file_bytes / 2) - kJournalBlockBytes; }
  int64_t used_bytes() const { return used_; }  // of the current half
  bool fits(int64_t entry_bytes) const { return kJournalCommitOverhead + entry_bytes <= free_bytes(); }
  // For so many bytes of entries, or as many as the current half can take.
  JournalCommitBuilder begin_commit(int64_t entry_bytes);
  // Returns the bytes written. After an error the file must not be used.
  io::IoResult<int64_t> commit(JournalCommitBuilder& builder);
  const JournalPin& pin() const { return pin_; }  // of the current half

  const JournalPin::weak_type& previous_pin() const { return previous_pin_; }
  void release_previous_half() { oldest_needed_ = first_of_half_; }  // once its pin has expired
  io::IoStatus switch_halves();                                      // after that

 private:
  io::IoStatus write_headers(io::FileSystem& files, const std::string& path);
  MutableBytes buffer(int64_t bytes);
  int64_t free_bytes() const {
    return half_bytes() - used_ - kJournalBlockBytes;
  }  // one is for switch_halves()

  JournalHeader header_;
  std::shared_ptr<io::File> file_;
  std::unique_ptr<void, void (*)(void*)> buffer_{nullptr, std::free};  // aligned for direct I/O
  int64_t buffer_bytes_ = 0;
  JournalPin pin_ = std::make_shared<const int64_t>(0);
  JournalPin::weak_type previous_pin_;
  int64_t used_ = 0;      // of the current half
  int64_t sequence_ = 0;  // of the next commit
  int64_t first_of_half_ = 0;
  int64_t oldest_needed_ = 0;
  int64_t committed_oldest_needed_ = 0;
};

}  // namespace moldau
