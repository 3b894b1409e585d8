#include "log/journal/driver/journal_replay.h"

#include <algorithm>
#include <list>
#include <mutex>
#include <utility>

#include "base/simulation_hooks.h"
#include "io/overlapped_calls.h"
#include "log/journal/journal_format.h"
#include "log/manifest/manifest_format.h"
#include "log/node_state/node_state.h"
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

// The logs of one log directory that still have their marks, and the journals that those name.
class MarkedLogs {
 public:
  MarkedLogs(io::FileSystem& files, std::string root) : files_(files), root_(std::move(root)) {}

  io::IoStatus find_entries(std::span<const std::string> log_dirs) {
    TRY(find_marks());
    TRY(take_entries_from(root_));
    io::IoStatus others;
    for (const std::string& other : log_dirs) {
      if (other == root_) continue;
      if (io::IoStatus taken = take_entries_from(other); !taken) others = std::move(taken);
    }
    if (!unresolved_.empty()) TRY(others);  // otherwise another disk's fault does not matter
    for (const auto& [log, token] : unresolved_) note_damage(log, "it is missing, or has no valid header");
    return {};
  }

  io::IoStatus take_entries_from(const std::string& log_dir) {
    if (unresolved_.empty()) return {};
    const std::string path = journal_path(log_dir, kJournalFile);
    const auto file = files_.open(path, io::OpenMode::kRead);
    if (!file && file.error().kind == io::IoError::Kind::kNotFound) return {};
    TRY_ASSIGN(std::string bytes, files_.read_whole(path, kMaxJournalBytes));
    const JournalContent content = parse_journal(as_bytes(journals_.emplace_back(std::move(bytes))));
    for (const auto& [log, token] : std::exchange(unresolved_, {})) {
      const auto entries = content.entries.find(token);
      if (entries != content.entries.end() && !is_closed(log, entries->second.front().place.segment))
        marked_.emplace_back(log, entries->second);
      if (entries == content.entries.end() && !is_token_of_journal(token, content.id))
        unresolved_.emplace_back(log, token);
      else if (!content.damage.empty())
        note_damage(log, content.damage);
    }
    return {};
  }

  io::IoStatus find_marks() {
    auto listed = files_.list(root_);
    if (!listed && listed.error().kind == io::IoError::Kind::kNotFound) return {};
    TRY_ASSIGN(const auto entries, std::move(listed));
    for (const io::DirectoryEntry& entry : entries)
      if (entry.is_directory && entry.name.contains('-') && !entry.name.ends_with("-delete"))
        TRY(find_marks_of(entry.name));
    return {};
  }

  io::IoStatus replace_marks() {
    for (const auto& [log, entries] : marked_) {
      const JournalEntry& last = entries.back();
      const ReplayedMark mark{last.end.offset, last.place.segment,
                              last.place.position + std::ssize(last.batches)};
      const std::string directory = journal_path(root_, log + "/");
      io::IoStatus renamed = files_.rename(directory + journal_mark_name(last.place.token),
                                           directory + replayed_mark_name(last.place.token, mark));
      if (!renamed && renamed.error().kind != io::IoError::Kind::kNoSpace) return renamed;
    }
    for (const std::string& mark : marks_) TRY(files_.remove_all(mark));
    return io::call_overlapped(marks_.size(), threads_,
                               [this](size_t i) { return files_.sync_dir(parent_directory(marks_[i])); });
  }

  io::IoStatus write_segments() {
    return io::call_overlapped(marked_.size(), threads_, [this](size_t i) {
      return write_segment(marked_[i].first, marked_[i].second);
    });
  }

  std::map<std::string, OffsetAndEpoch> ends() const {
    std::map<std::string, OffsetAndEpoch> ends;
    for (const auto& [log, entries] : marked_) {
      const OffsetAndEpoch& end = entries.back().end;
      if (!ends.contains(log) || ends[log].offset < end.offset) ends[log] = end;
    }
    return ends;
  }

  const std::string& damage() const { return damage_; }

 private:
  // Such a segment is synced, and may be compacted. Its mark can be left from an earlier copy of the directory.
  bool is_closed(const std::string& log, Offset segment) const {
    const auto manifest = manifests_.find(log);
    return manifest != manifests_.end() && segment < manifest->second.last_segment;
  }

  void note_damage(const std::string& log, const std::string& why) {
    const std::lock_guard lock(damage_mutex_);
    if (!log.ends_with("-stray"))
      damage_ = "the journal of " + journal_path(root_, log) + " is damaged: " + why;
  }

  io::IoStatus find_marks_of(const std::string& log) {
    auto listed = files_.list(journal_path(root_, log));
    if (!listed && listed.error().kind == io::IoError::Kind::kDenied)
      return {};  // if it is a log, loading it fails
    TRY_ASSIGN(const auto names, std::move(listed));
    for (const io::DirectoryEntry& file : names) {
      if (const auto mark = parse_manifest_mark_name(file.name))
        manifests_[log] = std::max(manifests_[log], *mark);
      const auto token = parse_journal_mark_name(file.name);
      if (!token) continue;
      marks_.push_back(journal_path(root_, log + "/" + file.name));
      unresolved_.emplace_back(log, *token);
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
      if (entry.place.position > size) note_damage(log, name + " lacks the bytes before an entry");
      if (end > size) reached<"journal: records are replayed">();
      TRY(write_journal_entry(entry, *segment));
      size = std::max(size, end);
    }
    return segment->sync();
  }

  io::FileSystem& files_;
  std::string root_;
  std::list<std::string> journals_;  // the entries point into them
  std::vector<std::pair<std::string, JournalToken>> unresolved_;
  std::vector<std::pair<std::string, std::vector<JournalEntry>>> marked_;
  std::vector<std::string> marks_;
  std::map<std::string, ManifestMark> manifests_;  // by log
  std::string damage_;
  const size_t threads_ = files_.usable_threads(kReplayThreads);
  std::mutex damage_mutex_;
};

}  // namespace

io::IoResult<JournalSummary> replay_journal(io::FileSystem& files, io::Logger& logger,
                                            const std::string& root, std::span<const std::string> log_dirs) {
  const NodeState state(files, root);
  TRY(remove_journal_file(files, root, kNewJournalFile));
  MarkedLogs logs(files, root);
  TRY(logs.find_entries(log_dirs));
  JournalSummary summary{.ends = logs.ends()};
  if (!summary.ends.empty())
    logger.info("log",
                root + ": replaying the journal into " + std::to_string(summary.ends.size()) + " logs");
  TRY(logs.write_segments());
  if (!logs.damage().empty()) {
    logger.error("log",
                 logs.damage() + ". Synced records may be missing here; other replicas can restore them");
    TRY(state.set_journal_damaged(true));
  }
  TRY(logs.replace_marks());
  summary.damaged = state.journal_damaged();
  return summary;
}

io::IoStatus remove_replayed_journal(io::FileSystem& files, const std::string& root,
                                     std::span<const std::string> offline) {
  for (const std::string& other : offline) {
    MarkedLogs logs(files, other);
    (void)logs.find_marks();  // a dead disk must not stop the start; its marks will count as damage
    TRY(logs.take_entries_from(root));
    if (const auto ends = logs.ends(); !ends.empty())
      return std::unexpected(io::IoError{
          io::IoError::Kind::kBusy,
          journal_path(root, kJournalFile) + " has records of " + journal_path(other, ends.begin()->first) +
              ", whose log directory is offline. Repair that directory, or move the partition back"});
  }
  (void)remove_journal_file(files, root, kJournalFile);  // without marks, it only takes space
  return {};
}

io::IoResult<std::map<std::string, OffsetAndEpoch>> read_journal_ends(io::FileSystem& files,
                                                                      const std::string& root,
                                                                      std::span<const std::string> log_dirs) {
  MarkedLogs logs(files, root);
  TRY(logs.find_entries(log_dirs));
  return logs.ends();
}

io::IoStatus remove_journal(io::FileSystem& files, const std::string& root) {
  TRY(remove_journal_file(files, root, kJournalFile));
  return NodeState(files, root).set_journal_damaged(false);
}

}  // namespace moldau
