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
  // Writes every block, so that a commit changes none of the file system's metadata. Leaves no partial file.
  static io::IoResult<std::unique_ptr<JournalFile>> create(io::FileSystem& files, const std::string& root,
                                                           const JournalHeader& header);
  explicit JournalFile(const JournalHeader& header);

  // For as much as the current half and the buffer can take.
  JournalCommitBuilder begin_commit();
  // Returns the bytes written. After an error the file must not be used.
  io::IoResult<int64_t> commit(JournalCommitBuilder& builder);
  const JournalPin& pin() const { return pin_; }  // of the current half

  bool can_switch() const { return previous_pin_.expired(); }
  io::IoStatus switch_halves();

 private:
  io::IoStatus fill(io::FileSystem& files, const std::string& path);
  MutableBytes buffer(int64_t at_most);
  int64_t half_bytes() const { return header_.file_bytes / 2 - kJournalBlockBytes; }

  JournalHeader header_;
  std::shared_ptr<io::File> file_;
  std::unique_ptr<void, void (*)(void*)> buffer_;  // aligned for direct I/O
  JournalPin pin_ = std::make_shared<const int64_t>(0);
  JournalPin::weak_type previous_pin_;
  int64_t used_ = 0;      // of the current half
  int64_t sequence_ = 0;  // of the next commit
  int64_t first_of_half_ = 0;
  int64_t oldest_needed_ = 0;
};

}  // namespace moldau
