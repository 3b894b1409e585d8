// The bytes of a log directory's journal (docs/internals/journal.md). Pure. Numbers are big-endian.
//
//   file     header block | first half | second half | copy of the header block
//   header   crc32c | magic uint32 | id uint64 | file size int64
//   commit   crc32c | length uint32 | id uint64 | sequence int64 | oldest needed sequence int64 | entries | zeros to a block's end
//   entry    ~token int64 | segment base int64 | position uint32 | length uint32 | batches
//
// Release 0.5 has another magic and plain tokens. It would write all entries of a token into one segment, so it must not find these.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "log/state/batch_frame.h"

namespace moldau {

inline constexpr std::string_view kJournalFile = "journal";
inline constexpr std::string_view kNewJournalFile = "journal.tmp";

inline constexpr int64_t kJournalBlockBytes =
    4096;  // no two commits share a block, so a torn one spares the others
inline constexpr int64_t kMinJournalBytes = 64 << 10;
inline constexpr int64_t kMaxJournalBytes = 1 << 30;
inline constexpr int64_t kJournalCommitOverhead = 32;
inline constexpr int64_t kJournalEntryOverhead = 24;

// Ties entries to one log, for as long as the log's directory has the token's mark.
enum class JournalToken : int64_t { kNone = 0 };
JournalToken make_journal_token(uint64_t random);
// A journal counts its tokens up from its id, so a mark names its journal.
bool is_token_of_journal(JournalToken token, uint64_t id);
// The mark is an empty file. Every release of Moldau and of Kafka deletes such a name when it loads the log.
struct JournalMark {
  JournalToken token = JournalToken::kNone;
  Offset first_segment{0};  // the entries of earlier segments are void
  explicit operator bool() const { return token != JournalToken::kNone; }
};
std::string journal_mark_name(const JournalMark& mark);
std::optional<JournalMark> parse_journal_mark_name(std::string_view name);

// A replay renames the mark to this, so that the durable end outlives the journal. The loader moves it into the manifest.
struct ReplayedMark {
  Offset end{0};
  Offset segment{0};
  int64_t size = 0;  // of the segment, up to `end`
  auto operator<=>(const ReplayedMark&) const = default;
};
std::string replayed_mark_name(JournalToken token, const ReplayedMark& mark);
std::optional<ReplayedMark> parse_replayed_mark_name(std::string_view name);

struct JournalHeader {
  uint64_t id = 0;  // random, so that no record's content passes for a commit
  int64_t file_bytes = 0;
};
void store_journal_header(const JournalHeader& header, MutableBytes block);

struct JournalPlace {
  JournalToken token = JournalToken::kNone;
  Offset segment{0};
  int64_t position = 0;
};

// The last batch, if the bytes are whole batches with valid checksums.
std::optional<BatchFrame> last_of_valid_batches(Bytes batches);

// Builds one commit in a buffer of whole blocks.
class JournalCommitBuilder {
 public:
  explicit JournalCommitBuilder(MutableBytes buffer) : buffer_(buffer) {}

  bool fits(int64_t length) const { return size_ + kJournalEntryOverhead + length <= std::ssize(buffer_); }
  // Where the caller puts the batches of the next entry, before it calls add().
  MutableBytes space_for(int64_t length) const;
  void add(const JournalPlace& place, int64_t length);
  Bytes finish(uint64_t id, int64_t sequence, int64_t oldest_needed);

 private:
  MutableBytes buffer_;
  int64_t size_ = kJournalCommitOverhead;
};

struct JournalEntry {
  JournalPlace place;
  Bytes batches;
  OffsetAndEpoch end;
};

struct JournalContent {
  uint64_t id = 0;
  std::map<JournalToken, std::vector<JournalEntry>> entries;  // in the order of the log
  std::string damage;  // why committed entries may be missing; empty: none are
};
// Finds all intact commits, also those behind damage. The result points into `file`.
JournalContent parse_journal(Bytes file);

}  // namespace moldau
