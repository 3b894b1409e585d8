#include "log/node_state/node_state.h"

#include <algorithm>
#include <array>

#include "base/assert.h"
#include "log/manifest/side_file.h"

namespace moldau {
namespace {

constexpr size_t kSectionBytes = 4096;  // the last one has no limit
constexpr std::array<std::string_view, 4> kSectionNames = {"scrub-position", "journal.damaged",
                                                           "applied-metadata", "synced-topics"};

size_t section_start(NodeState::Section section) {
  return static_cast<size_t>(section) * kSectionBytes;
}

SideFileKind section_kind(NodeState::Section section) {
  return {kSectionNames.at(static_cast<size_t>(section))};
}

bool is_blank_section(std::string_view bytes) {
  return bytes.find_first_not_of('\0') == std::string_view::npos;
}

}  // namespace

io::IoResult<std::string> NodeState::read(Section section) const {
  TRY_ASSIGN(const std::string content, files_.read_whole(path_));
  const std::string_view bytes =
      std::string_view(content).substr(std::min(content.size(), section_start(section)));
  if (is_blank_section(bytes.substr(0, kSectionBytes)))
    return std::unexpected(io::IoError{io::IoError::Kind::kNotFound, path_ + " has no such section"});
  const auto payload = unseal_side_file(section_kind(section), bytes);
  if (!payload)
    return std::unexpected(
        io::IoError{io::IoError::Kind::kFailed, path_ + " is damaged, or from a later release"});
  return std::string(*payload);
}

bool NodeState::journal_damaged() const {
  const auto found = read(Section::kJournalDamage);
  return found || found.error().kind != io::IoError::Kind::kNotFound;
}

io::IoResult<std::shared_ptr<io::File>> NodeState::overwrite(Section section, std::string_view text) const {
  std::string block = text.empty() ? "" : seal_side_file(section_kind(section), text);
  ASSERT(block.size() <= kSectionBytes);
  block.resize(kSectionBytes);
  TRY_ASSIGN(auto file, files_.open(path_, io::OpenMode::kCreate));
  TRY(file->write_at(static_cast<int64_t>(section_start(section)), as_bytes(block)));
  return file;
}

io::IoStatus NodeState::set_scrub_position(std::string_view text) const {
  TRY(overwrite(Section::kScrubPosition, text));
  return {};
}

io::IoStatus NodeState::set_applied_metadata(std::string_view text) const {
  TRY(overwrite(Section::kAppliedMetadata, text));
  return {};
}

io::IoStatus NodeState::set_journal_damaged(bool damaged) const {
  if (!damaged && !journal_damaged()) return {};
  TRY_ASSIGN(const auto file, overwrite(Section::kJournalDamage, damaged ? "true\n" : ""));
  TRY(file->sync());
  return files_.sync_dir(directory_);
}

io::IoStatus NodeState::set_synced_topics(std::string_view text) const {
  const size_t start = section_start(Section::kSyncedTopics);
  std::string others = files_.read_whole(path_, static_cast<int64_t>(start)).value_or("");
  if (!text.empty()) {
    others.resize(start);
    return files_.replace(path_,
                          as_bytes(others + seal_side_file(section_kind(Section::kSyncedTopics), text)));
  }
  TRY(files_.remove_all(path_));
  TRY(files_.sync_dir(directory_));
  // They may be lost: a journal's damage only voids the topics that are gone now.
  if (!is_blank_section(others)) (void)files_.replace(path_, as_bytes(others));
  return {};
}

// Each had the name of its section.
io::IoStatus NodeState::replace_older_files() const {
  for (const Section section : {Section::kSyncedTopics, Section::kJournalDamage, Section::kScrubPosition}) {
    const std::string older = directory_ + "/" + std::string(section_kind(section).name);
    TRY_ASSIGN(const bool exists, files_.exists(older));
    if (!exists) continue;
    if (section == Section::kJournalDamage) TRY(set_journal_damaged(true));
    if (section == Section::kScrubPosition)
      (void)set_scrub_position(files_.read_whole(older, kSectionBytes / 2).value_or(""));
    TRY(files_.remove(older));
    TRY(files_.sync_dir(directory_));
  }
  return {};
}

}  // namespace moldau
