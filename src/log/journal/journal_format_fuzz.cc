// Arbitrary bytes as a journal, and as a commit with a valid checksum: what is read lies inside the file, and is valid batches.
#include <algorithm>

#include "base/assert.h"
#include "base/crc32c.h"
#include "base/endian.h"
#include "log/journal/journal_format.h"

namespace {

using namespace moldau;

void check_journal(Bytes file) {
  const JournalContent content = parse_journal(file);
  for (const auto& [token, entries] : content.entries)
    for (const JournalEntry& entry : entries) {
      ASSERT(entry.batches.data() > file.data() && &entry.batches.back() <= &file.back());
      ASSERT(last_of_valid_batches(entry.batches) && entry.place.position >= 0);
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  check_journal({data, size});
  constexpr size_t kBeforeSequence = 16;
  std::vector<uint8_t> file(kJournalBlockBytes + kBeforeSequence + size);
  store_journal_header({0, std::ssize(file)}, file);
  const MutableBytes commit = MutableBytes(file).subspan(kJournalBlockBytes);
  std::ranges::copy(Bytes(data, size), commit.begin() + kBeforeSequence);
  store_be(&commit[4], static_cast<uint32_t>(commit.size()));
  store_be(commit.data(), crc32c(commit.subspan(4)));
  check_journal(file);
  return 0;
}
