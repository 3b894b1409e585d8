#include "log/journal/driver/journal_replay.h"

#include <algorithm>
#include <list>
#include <mutex>
#include <utility>

#include "base/simulation_hooks.h"
#include "io/sync_group.h"
#include "log/journal/journal_format.h"
#include "log/manifest/manifest_format.h"
#include "log/node_state/node_state.h"
#include "log/state/segment_names.h"

namespace moldau {
namespace {

constexpr size_t kReplayWriteBytes = 16 << 10;  // on a full disk, writes up to this size may use the reserve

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
    for (const Marked& each : unresolved_) note_damage(each.log, "it is missing, or has no valid header");
    return {};
  }

  io::IoStatus take_entries_from(const std::string& log_dir) {
    if (unresolved_.empty()) return {};
    const std::string path = journal_path(log_dir, kJournalFile);
    const auto file = files_.open(path, io::OpenMode::kRead);
    if (!file && file.error().kind == io::IoError::Kind::kNotFound) return {};
    TRY_ASSIGN(std::string bytes, files_.read_whole(path, kMaxJournalBytes));
    const JournalContent content = parse_journal(as_bytes(journals_.emplace_back(std::move(bytes))));
    for (Marked& each : std::exchange(unresolved_, {})) {
      const auto entries = content.entries.find(each.mark.token);
      if (entries == content.entries.end() && !is_token_of_journal(each.mark.token, content.id)) {
        unresolved_.push_back(std::move(each));
        continue;
      }
      if (!content.damage.empty()) note_damage(each.log, content.damage);
      if (entries == content.entries.end()) continue;
      std::ranges::copy_if(entries->second, std::back_inserter(each.entries), [&](const JournalEntry& entry) {
        return entry.place.segment >= each.mark.first_segment;
      });
      if (!each.entries.empty()) marked_.push_back(std::move(each));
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
    for (const Marked& each : marked_) {
      const JournalEntry& last = each.entries.back();
      const ReplayedMark mark{last.end.offset, last.place.segment,
                              last.place.position + std::ssize(last.batches)};
      io::IoStatus renamed = files_.rename(
          each.path, journal_path(root_, each.log + "/" + replayed_mark_name(each.mark.token, mark)));
      if (!renamed && renamed.error().kind != io::IoError::Kind::kNoSpace) return renamed;
    }
    for (const std::string& mark : marks_) TRY(files_.remove_all(mark));
    return with_shared_syncs(
        marks_, [](const std::string& mark) { return mark; },
        [](const std::string& mark, io::SyncGroup& syncs) {
          return syncs.add_directory(parent_directory(mark));
        });
  }

  io::IoStatus write_segments() {
    return with_shared_syncs(
        marked_, [](const Marked& each) { return each.path; },
        [this](const Marked& each, io::SyncGroup& syncs) { return write_log(each, syncs); });
  }

  std::map<std::string, OffsetAndEpoch> ends() const {
    std::map<std::string, OffsetAndEpoch> ends;
    for (const Marked& each : marked_) {
      const std::string& log = each.log;
      const OffsetAndEpoch& end = each.entries.back().end;
      if (!ends.contains(log) || ends[log].offset < end.offset) ends[log] = end;
    }
    return ends;
  }

  const std::string& damage() const { return damage_; }

 private:
  struct Marked {
    std::string log;
    std::string path;  // of the mark
    JournalMark mark;
    Offset oldest_segment = kBeyondAnyOffset;  // that has a file
    std::vector<JournalEntry> entries = {};
  };

  io::IoStatus with_shared_syncs(const auto& items, const auto& mark_of, const auto& call) {
    io::SyncGroup group(files_, root_, items.size());
    io::SyncGroup alone(files_);
    std::vector<io::IoStatus> outcomes(items.size());
    TRY(group.run(items.size(), [&](size_t i) {
      outcomes[i] = call(items[i], group.covers(parent_directory(mark_of(items[i]))) ? group : alone);
    }));
    for (io::IoStatus& outcome : outcomes) TRY(std::move(outcome));
    return {};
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
    ManifestMark manifest;
    Offset oldest_segment = kBeyondAnyOffset;
    for (const io::DirectoryEntry& file : names) {
      manifest = std::max(manifest, parse_manifest_mark_name(file.name).value_or(manifest));
      if (file.name.ends_with(kLogSuffix))
        oldest_segment = std::min(oldest_segment, offset_of_file_name(file.name).value_or(oldest_segment));
    }
    for (const io::DirectoryEntry& file : names) {
      auto mark = parse_journal_mark_name(file.name);
      if (!mark) continue;
      // A closed segment is synced, and may be compacted. The mark can be left from an earlier copy of the directory.
      mark->first_segment = std::max(mark->first_segment, manifest.last_segment);
      marks_.push_back(journal_path(root_, log + "/" + file.name));
      unresolved_.push_back({log, marks_.back(), *mark, oldest_segment});
    }
    return {};
  }

  io::IoStatus write_log(const Marked& marked, io::SyncGroup& syncs) {
    for (std::span<const JournalEntry> rest(marked.entries); !rest.empty();) {
      const auto next =
          std::ranges::upper_bound(rest, rest.front().place.segment, {},
                                   [](const JournalEntry& entry) { return entry.place.segment; });
      TRY(write_segment(marked, {rest.begin(), next}, syncs));
      rest = {next, rest.end()};
    }
    return {};
  }

  // Also writes the bytes that seem to be there: the page cache may show what the disk lacks.
  io::IoStatus write_segment(const Marked& marked, std::span<const JournalEntry> entries,
                             io::SyncGroup& syncs) {
    const std::string& log = marked.log;
    const JournalPlace& first = entries.front().place;
    const std::string name = log + "/" + offset_file_name(first.segment, kLogSuffix);
    // The name of a new segment may be lost. Retention deletes from the oldest on, so it leaves no older one.
    const bool is_new = first.segment > marked.oldest_segment;
    auto opened =
        files_.open(journal_path(root_, name),
                    is_new && first.position == 0 ? io::OpenMode::kCreate : io::OpenMode::kReadWrite);
    if (!opened && opened.error().kind == io::IoError::Kind::kNotFound) return {};
    TRY_ASSIGN(const auto segment, std::move(opened));
    if (is_new) TRY(syncs.add_directory(journal_path(root_, log)));
    TRY_ASSIGN(int64_t size, segment->size());
    for (const JournalEntry& entry : entries) {
      const int64_t end = entry.place.position + std::ssize(entry.batches);
      if (entry.place.position > size) note_damage(log, name + " lacks the bytes before an entry");
      if (end > size) reached<"journal: records are replayed">();
      TRY(write_journal_entry(entry, *segment));
      size = std::max(size, end);
    }
    return syncs.add(*segment);
  }

  io::FileSystem& files_;
  std::string root_;
  std::list<std::string> journals_;  // the entries point into them
  std::vector<Marked> unresolved_, marked_;
  std::vector<std::string> marks_;
  std::string damage_;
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
