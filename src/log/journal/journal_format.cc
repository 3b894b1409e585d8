#include "log/journal/journal_format.h"

#include <algorithm>

#include "base/assert.h"
#include "base/crc32c.h"
#include "base/endian.h"
#include "log/state/mark_names.h"
#include "log/state/segment_names.h"
#include "record/batch_walk.h"

namespace moldau {
namespace {

constexpr uint32_t kJournalMagic = 0x4d4a4c32;         // "MJL2"
constexpr uint32_t kFormat5JournalMagic = 0x4d4a4c31;  // "MJL1"
constexpr uint64_t kJournalTokenRange = uint64_t{1} << 62;
constexpr size_t kJournalHeaderBytes = 24;
constexpr std::string_view kJournalMarkSuffix = ".journal.cleaned";
constexpr std::string_view kReplayedMarkSuffix = ".replayed.cleaned";

void seal_with_crc(MutableBytes bytes) {
  store_be(bytes.data(), crc32c(bytes.subspan(sizeof(uint32_t))));
}

bool is_sealed_with_crc(Bytes bytes) {
  return load_be<uint32_t>(bytes.data()) == crc32c(bytes.subspan(sizeof(uint32_t)));
}

size_t in_journal_blocks(size_t bytes) {
  constexpr auto kBlock = static_cast<size_t>(kJournalBlockBytes);
  return (bytes + kBlock - 1) / kBlock * kBlock;
}

std::optional<JournalHeader> find_journal_header(Bytes file) {
  if (std::ssize(file) < kJournalBlockBytes) return std::nullopt;
  for (const Bytes block : {file, file.last(kJournalBlockBytes)}) {
    const auto magic = load_be<uint32_t>(&block[4]);
    if (is_sealed_with_crc(block.first(kJournalHeaderBytes)) &&
        (magic == kJournalMagic || magic == kFormat5JournalMagic))
      return JournalHeader{load_be<uint64_t>(&block[8]), load_be<int64_t>(&block[16])};
  }
  return std::nullopt;
}

// The commit that `bytes` begin with; empty if there is none.
Bytes leading_journal_commit(Bytes bytes, uint64_t id) {
  if (std::ssize(bytes) < kJournalCommitOverhead || load_be<uint64_t>(&bytes[8]) != id) return {};
  const auto length = load_be<uint32_t>(&bytes[4]);
  if (length < kJournalCommitOverhead || length > bytes.size()) return {};
  return is_sealed_with_crc(bytes.first(length)) ? bytes.first(length) : Bytes();
}

bool add_journal_entries(Bytes bytes, JournalContent& content) {
  while (std::ssize(bytes) >= kJournalEntryOverhead) {
    const auto token = load_be<int64_t>(bytes.data());
    const JournalPlace place{JournalToken{token < 0 ? ~token : token}, Offset(load_be<int64_t>(&bytes[8])),
                             load_be<uint32_t>(&bytes[16])};
    const auto length = load_be<uint32_t>(&bytes[20]);
    bytes = bytes.subspan(kJournalEntryOverhead);
    if (length > bytes.size() || place.segment.value < 0) return false;
    const auto last = last_of_valid_batches(bytes.first(length));
    if (!last) return false;
    content.entries[place.token].push_back(
        {place, bytes.first(length), {last->next_offset(), last->leader_epoch}});
    bytes = bytes.subspan(length);
  }
  return bytes.empty();
}

// `commits`: the oldest needed sequence number by each commit's own. A commit begins only when the one before it is durable.
std::optional<int64_t> first_missing_commit(const std::map<int64_t, int64_t>& commits) {
  if (commits.empty()) return std::nullopt;
  const auto [newest, oldest] = *commits.rbegin();
  for (int64_t sequence = oldest; sequence < newest; ++sequence)
    if (!commits.contains(sequence)) return sequence;
  return std::nullopt;
}

}  // namespace

// A loader discards .swap files from the offset of a .cleaned file on, so a token lies above every real offset.
JournalToken make_journal_token(uint64_t random) {
  return JournalToken{static_cast<int64_t>(kJournalTokenRange + random % kJournalTokenRange)};
}

bool is_token_of_journal(JournalToken token, uint64_t id) {
  constexpr uint64_t kMaxTokens = uint64_t{1} << 36;
  return (static_cast<uint64_t>(token) - id) % kJournalTokenRange < kMaxTokens;
}

std::string journal_mark_name(const JournalMark& mark) {
  return mark_file_name(static_cast<int64_t>(mark.token), {mark.first_segment.value}, kJournalMarkSuffix);
}

std::optional<JournalMark> parse_journal_mark_name(std::string_view name) {
  const auto number = name.ends_with(kJournalMarkSuffix) ? offset_of_file_name(name) : std::nullopt;
  if (!number) return std::nullopt;
  JournalMark mark{JournalToken{number->value}};
  (void)parse_mark_fields(name, {&mark.first_segment.value});  // a mark of format 5 has no segment
  return mark;
}

std::string replayed_mark_name(JournalToken token, const ReplayedMark& mark) {
  return mark_file_name(static_cast<int64_t>(token), {mark.end.value, mark.segment.value, mark.size},
                        kReplayedMarkSuffix);
}

std::optional<ReplayedMark> parse_replayed_mark_name(std::string_view name) {
  ReplayedMark mark;
  if (!name.ends_with(kReplayedMarkSuffix) ||
      !parse_mark_fields(name, {&mark.end.value, &mark.segment.value, &mark.size}))
    return std::nullopt;
  return mark;
}

void store_journal_header(const JournalHeader& header, MutableBytes block) {
  std::ranges::fill(block, 0);
  store_be(&block[4], kJournalMagic);
  store_be(&block[8], header.id);
  store_be(&block[16], header.file_bytes);
  seal_with_crc(block.first(kJournalHeaderBytes));
}

std::optional<BatchFrame> last_of_valid_batches(Bytes batches) {
  std::optional<BatchFrame> frame;
  while (!batches.empty()) {
    frame = parse_batch_frame(batches);
    if (!frame || frame->size > std::ssize(batches)) return std::nullopt;
    const auto size = static_cast<size_t>(frame->size);
    if (!stored_crc_matches(batches.first(size))) return std::nullopt;
    batches = batches.subspan(size);
  }
  return frame;
}

MutableBytes JournalCommitBuilder::space_for(int64_t length) const {
  ASSERT(fits(length));
  return buffer_.subspan(static_cast<size_t>(size_ + kJournalEntryOverhead), static_cast<size_t>(length));
}

void JournalCommitBuilder::add(const JournalPlace& place, int64_t length) {
  ASSERT(fits(length));
  uint8_t* entry = buffer_.data() + size_;
  store_be(entry, ~static_cast<int64_t>(place.token));
  store_be(entry + 8, place.segment.value);
  store_be(entry + 16, static_cast<uint32_t>(place.position));
  store_be(entry + 20, static_cast<uint32_t>(length));
  size_ += kJournalEntryOverhead + length;
}

Bytes JournalCommitBuilder::finish(uint64_t id, int64_t sequence, int64_t oldest_needed) {
  const auto size = static_cast<size_t>(size_);
  const MutableBytes blocks = buffer_.first(in_journal_blocks(size));
  store_be(&blocks[4], static_cast<uint32_t>(size));
  store_be(&blocks[8], id);
  store_be(&blocks[16], sequence);
  store_be(&blocks[24], oldest_needed);
  seal_with_crc(blocks.first(size));
  std::ranges::fill(blocks.subspan(size), 0);
  return blocks;
}

JournalContent parse_journal(Bytes file) {
  const auto header = find_journal_header(file);
  JournalContent content;
  if (header) content.id = header->id;
  // The first half begins with a commit, never with a record's content.
  if (!header && std::ssize(file) >= 2 * kJournalBlockBytes)
    content.id = load_be<uint64_t>(&file[kJournalBlockBytes + 8]);
  std::map<int64_t, int64_t> commits;
  for (size_t at = kJournalBlockBytes; at < file.size();) {
    const Bytes commit = leading_journal_commit(file.subspan(at), content.id);
    at += in_journal_blocks(std::max<size_t>(commit.size(), 1));
    if (commit.empty()) continue;
    commits[load_be<int64_t>(&commit[16])] = load_be<int64_t>(&commit[24]);
    if (!add_journal_entries(commit.subspan(kJournalCommitOverhead), content))
      content.damage = "an entry is invalid";
  }
  for (auto& [token, entries] : content.entries)
    std::ranges::sort(entries, {}, [](const JournalEntry& entry) {
      return std::pair(entry.place.segment, entry.place.position);
    });
  if (const auto missing = first_missing_commit(commits))
    content.damage = "commit " + std::to_string(*missing) + " is invalid or missing";
  if (!header) content.damage = "it has no valid header";
  if (header && header->file_bytes != std::ssize(file)) content.damage = "its size has changed";
  return content;
}

}  // namespace moldau
