#include "log/journal/driver/journal_replay.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "base/simulation_hooks.h"
#include "io/overlapped_calls.h"
#include "log/journal/journal_format.h"
#include "log/state/segment_names.h"

namespace moldau {
namespace {

constexpr size_t kReplayWriteBytes = 16 << 10;  // on a full disk, writes up to this size may use the reserve
constexpr size_t kReplayThreads = 16;           // each log needs two syncs

std::string journal_path(const std::string& root, std::string_view name) {
  return root + "/" + std::string(name);
}

io::IoStatus remove_journal_file(io::FileSystem& files, const std::string& root, std::string_view name) {
  auto removed = files.remove(journal_path(root, name));
  return removed || removed.error().kind == io::IoError::Kind::kNotFound ? io::IoStatus()
                                                                         : std::move(removed);
}

io::IoStatus write_journal_entry(const JournalEntry& entry, io::File& segment) {
  for (size_t at = 0; at < entry.batches.size(); at += kReplayWriteBytes)
    TRY(segment.write_at(entry.place.position + static_cast<int64_t>(at),
                         entry.batches.subspan(at, std::min(kReplayWriteBytes, entry.batches.size() - at))));
  return {};
}

// A journal, and the logs that still have their marks.
class StoredJournal {
 public:
  StoredJournal(io::FileSystem& files, std::string root) : files_(files), root_(std::move(root)) {}

  io::IoResult<bool> read() {  // false: there is none
    auto bytes = files_.read_whole(journal_path(root_, kJournalFile), kMaxJournalBytes);
    if (!bytes && bytes.error().kind == io::IoError::Kind::kNotFound) return false;
    TRY_ASSIGN(bytes_, std::move(bytes));
    content_ = parse_journal(as_bytes(bytes_));
    TRY_ASSIGN(const auto file, files_.open(journal_path(root_, kJournalFile), io::OpenMode::kRead));
    if (file->descriptor() >= 0) threads_ = kReplayThreads;  // otherwise the disk is simulated
    return true;
  }

  io::IoStatus find_marks() {
    TRY_ASSIGN(const auto entries, files_.list(root_));
    for (const io::DirectoryEntry& entry : entries)
      if (entry.is_directory && entry.name.contains('-') && !entry.name.ends_with("-delete"))
        TRY(find_marks_of(entry.name));
    return {};
  }

  io::IoStatus remove_marks() {
    for (const std::string& mark : marks_) TRY(files_.remove(mark));
    return io::call_overlapped(marks_.size(), threads_,
                               [this](size_t i) { return files_.sync_dir(parent_directory(marks_[i])); });
  }

  io::IoStatus write_segments() {
    return io::call_overlapped(marked_.size(), threads_, [this](size_t i) {
      return write_segment(marked_[i].first, *marked_[i].second);
    });
  }

  std::map<std::string, OffsetAndEpoch> ends() const {
    std::map<std::string, OffsetAndEpoch> ends;
    for (const auto& [log, entries] : marked_) {
      const OffsetAndEpoch& end = entries->back().end;
      if (!ends.contains(log) || ends[log].offset < end.offset) ends[log] = end;
    }
    return ends;
  }

  std::string damage() const { return is_needed_ ? content_.damage : ""; }

 private:
  io::IoStatus find_marks_of(const std::string& log) {
    auto listed = files_.list(journal_path(root_, log));
    if (!listed && listed.error().kind == io::IoError::Kind::kDenied)
      return {};  // if it is a log, loading it fails
    TRY_ASSIGN(const auto names, std::move(listed));
    for (const io::DirectoryEntry& file : names) {
      const auto token = parse_journal_mark_name(file.name);
      if (!token) continue;
      marks_.push_back(journal_path(root_, log + "/" + file.name));
      is_needed_ |= !log.ends_with("-stray");
      if (const auto at = content_.entries.find(*token); at != content_.entries.end())
        marked_.emplace_back(log, &at->second);
    }
    return {};
  }

  // Also writes the bytes that seem to be there: the page cache may show what the disk lacks.
  io::IoStatus write_segment(const std::string& log, const std::vector<JournalEntry>& entries) {
    const std::string name = log + "/" + offset_file_name(entries.front().place.segment, kLogSuffix);
    auto opened = files_.open(journal_path(root_, name), io::OpenMode::kReadWrite);
    if (!opened && opened.error().kind == io::IoError::Kind::kNotFound)
      return {};  // retention has deleted it
    TRY_ASSIGN(const auto segment, std::move(opened));
    TRY_ASSIGN(int64_t size, segment->size());
    for (const JournalEntry& entry : entries) {
      const int64_t end = entry.place.position + std::ssize(entry.batches);
      if (entry.place.position > size) {
        const std::lock_guard lock(damage_mutex_);
        content_.damage = name + " lacks the bytes before an entry";
      }
      if (end > size) reached<"journal: records are replayed">();
      TRY(write_journal_entry(entry, *segment));
      size = std::max(size, end);
    }
    return segment->sync();
  }

  io::FileSystem& files_;
  std::string root_;
  std::string bytes_;
  JournalContent content_{.entries = {}, .damage = "the file is missing"};
  std::vector<std::pair<std::string, const std::vector<JournalEntry>*>> marked_;
  std::vector<std::string> marks_;
  bool is_needed_ = false;
  size_t threads_ = 1;
  std::mutex damage_mutex_;
};

}  // namespace

io::IoResult<JournalSummary> replay_journal(io::FileSystem& files, io::Logger& logger,
                                            const std::string& root) {
  const std::string path = journal_path(root, kJournalFile), kept = journal_path(root, kDamagedJournalFile);
  TRY(remove_journal_file(files, root, kNewJournalFile));
  StoredJournal journal(files, root);
  TRY_ASSIGN(const bool found, journal.read());
  TRY(journal.find_marks());
  JournalSummary summary{.ends = journal.ends()};
  if (found)
    logger.info("log", "replaying " + path + " into " + std::to_string(summary.ends.size()) + " logs");
  TRY(journal.write_segments());
  if (const std::string damage = journal.damage(); !damage.empty()) {
    logger.error("log", path + " is damaged: " + damage +
                            ". Synced records may be missing here; other replicas can restore them");
    TRY(found ? files.rename(path, kept) : files.replace(kept, {}));
    TRY(files.sync_dir(root));
  }
  TRY(journal.remove_marks());  // first, because a mark without a journal is damage
  TRY(remove_journal_file(files, root, kJournalFile));
  TRY_ASSIGN(summary.damaged, files.exists(kept));
  return summary;
}

io::IoResult<std::map<std::string, OffsetAndEpoch>> read_journal_ends(io::FileSystem& files,
                                                                      const std::string& root) {
  StoredJournal journal(files, root);
  TRY_ASSIGN(const bool found, journal.read());
  if (found) TRY(journal.find_marks());
  return journal.ends();
}

io::IoStatus remove_journal(io::FileSystem& files, const std::string& root) {
  TRY(remove_journal_file(files, root, kJournalFile));
  return remove_journal_file(files, root, kDamagedJournalFile);
}

}  // namespace moldau
