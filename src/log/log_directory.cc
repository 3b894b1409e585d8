#include "log/log_directory.h"

#include <algorithm>
#include <charconv>

#include "io/overlapped_calls.h"
#include "log/load/unreadable_file.h"
#include "log/node_state/node_state.h"
#include "log/segment/segment.h"
#include "log/state/checkpoint_copy.h"
#include "log/state/segment_names.h"

namespace moldau {
namespace {

constexpr std::string_view kDeleteSuffix = "-delete";
constexpr std::string_view kFutureSuffix = "-future";
constexpr std::string_view kStraySuffix = "-stray";
constexpr std::string_view kRemoteIndexCache =
    "remote-log-index-cache";  // of tiered storage, not a partition
// An empty file that turns a further deletion into -stray. Every broker removes such a name when it loads the log.
constexpr std::string_view kDeletionMark = "/partition.deleted";
// An empty file in a kept log that was closed. The next load removes it.
constexpr std::string_view kClosedMark = "/closed.deleted";
constexpr size_t kLongestName = 255;
constexpr CheckpointKind kCheckpoints[] = {CheckpointKind::kRecoveryPoint, CheckpointKind::kHighWatermark,
                                           CheckpointKind::kLogStart, CheckpointKind::kCleaner};

std::string_view suffix_of(LogDirectoryKind kind) {
  switch (kind) {
    case LogDirectoryKind::kLog: return "";
    case LogDirectoryKind::kFuture: return kFutureSuffix;
    case LogDirectoryKind::kDelete: return kDeleteSuffix;
    case LogDirectoryKind::kStray: return kStraySuffix;
  }
  return "";
}

// A java.util.UUID's digits without the hyphens.
std::string hex(Uuid id) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string out;
  for (const uint64_t half : {id.high, id.low})
    for (int shift = 60; shift >= 0; shift -= 4) out.push_back(kDigits[(half >> shift) & 15]);
  return out;
}

// A clean stop lists every log in the checkpoint, so an operator has added the others, perhaps from the backup of a deleted topic.
void mark_added_logs(const LogDirectory& directory) {
  constexpr CheckpointKind kKind = CheckpointKind::kRecoveryPoint;
  std::vector<std::string> added;
  for (const FoundLog& log : directory.found())
    if (log.parsed.kind == LogDirectoryKind::kLog &&
        !directory.checkpoint(kKind).contains({log.parsed.topic, log.parsed.partition}))
      added.push_back(log.name);
  if (added.empty()) return;
  const auto text = directory.files().read_whole(directory.path_of(std::string(file_name(kKind))));
  if (!text || text->empty()) return;
  const auto listed = parse_offset_checkpoint(*text);
  if (!listed || *listed != directory.checkpoint(kKind)) return;  // damaged
  for (const std::string& name : added)
    (void)directory.files().open(directory.path_of(name).append(kDeletionMark), io::OpenMode::kCreate);
}

}  // namespace

std::optional<PartitionDirectoryName> parse_partition_directory_name(std::string_view name) {
  PartitionDirectoryName out;
  if (name.find_first_of(" \t\r\n") != name.npos) return std::nullopt;
  for (const LogDirectoryKind kind :
       {LogDirectoryKind::kDelete, LogDirectoryKind::kFuture, LogDirectoryKind::kStray}) {
    if (!name.ends_with(suffix_of(kind))) continue;
    out.kind = kind;
    const std::string_view rest = name.substr(0, name.size() - suffix_of(kind).size());
    const size_t dot = rest.rfind('.');
    if (dot == rest.npos || dot + 1 == rest.size()) return std::nullopt;
    // Only a broker's own names are deleted, not an operator's orders-0.do-not-delete.
    if (kind == LogDirectoryKind::kDelete && rest.find_first_not_of("0123456789abcdef", dot + 1) != rest.npos)
      return std::nullopt;
    name = rest.substr(0, dot);
    break;
  }
  const size_t hyphen = name.rfind('-');
  if (hyphen == name.npos || hyphen == 0) return std::nullopt;
  const std::string_view number = name.substr(hyphen + 1);
  const auto [end, error] =
      std::from_chars(number.data(), number.data() + number.size(), out.partition.value);
  if (error != std::errc{} || end != number.data() + number.size()) return std::nullopt;
  out.topic = name.substr(0, hyphen);
  return out;
}

std::string partition_directory_name(std::string_view topic, PartitionId partition) {
  return std::string(topic) + "-" + std::to_string(partition.value);
}

std::string partition_directory_name(std::string_view topic, PartitionId partition, LogDirectoryKind kind,
                                     Uuid id) {
  if (kind == LogDirectoryKind::kLog) return partition_directory_name(topic, partition);
  const std::string tail =
      "-" + std::to_string(partition.value) + "." + hex(id) + std::string(suffix_of(kind));
  const bool may_be_cut = kind != LogDirectoryKind::kFuture;
  return std::string(may_be_cut ? topic.substr(0, kLongestName - tail.size()) : topic) + tail;
}

int64_t bytes_of_log_directory(io::FileSystem& files, const std::string& path) {
  int64_t bytes = 0;
  for (const io::DirectoryEntry& entry : files.list(path).value_or(std::vector<io::DirectoryEntry>()))
    bytes += files.status(path + "/" + entry.name).value_or(io::FileStatus{}).size;
  return bytes;
}

bool FoundLog::is_kept() const {
  return parsed.kind == LogDirectoryKind::kDelete && topic_id &&
         name.ends_with("." + hex(*topic_id) + std::string(kDeleteSuffix));
}

io::IoStatus remove_in_place(io::FileSystem& files, const std::string& directory) {
  // Without a topic id, what a crash leaves of it belongs to no topic.
  for (const std::string_view name : {kManifestFile, kPartitionMetadataFile})
    TRY(files.remove_all(directory + "/" + std::string(name)));
  TRY(files.sync_dir(directory));
  return files.remove_all(directory);
}

LogDirectory::LogDirectory(io::FileSystem& files, io::Logger& logger, const Options& options)
    : files_(files),
      logger_(logger),
      root_(options.root),
      metadata_topic_(options.metadata_topic),
      log_dirs_(options.log_dirs),
      some_are_stalled_(options.some_are_stalled) {}

Error LogDirectory::error_of(const std::string& doing, const io::IoError& error) const {
  return {ErrorCode::kKafkaStorageError, root_ + ": cannot " + doing + ": " + error.message,
          shortage_of(error)};
}

Error LogDirectory::broken(const std::string& doing, const io::IoError& error) {
  shortage_ = shortage_of(error);
  return error_of(doing, error);
}

Result<std::unique_ptr<LogDirectory>> LogDirectory::open(io::FileSystem& files, io::Logger& logger,
                                                         const Options& options) {
  std::unique_ptr<LogDirectory> directory(new LogDirectory(files, logger, options));
  if (const auto opened = directory->open_root(); !opened)
    return std::unexpected(directory->broken("open the directory", opened.error()));
  auto lock = files.lock(directory->path_of(std::string(kLockFile)));
  if (!lock && lock.error().kind == io::IoError::Kind::kBusy)
    return fail(ErrorCode::kInvalidConfig, "log.dirs=" + options.root +
                                               " is in use: " + lock.error().message +
                                               ". Stop that node, or give this one another directory");
  if (!lock) return std::unexpected(directory->broken("lock the directory", lock.error()));
  directory->lock_ = std::move(*lock);
  for (const auto step : {&LogDirectory::read_identity, &LogDirectory::read_clean_marker,
                          &LogDirectory::read_checkpoints, &LogDirectory::list})
    if (const auto done = (directory.get()->*step)(); !done)
      return std::unexpected(directory->broken("read the directory", done.error()));
  return directory;
}

io::IoStatus LogDirectory::open_root() {
  TRY_ASSIGN(const bool exists, files_.exists(root_));
  if (exists) return {};
  TRY(files_.create_directories(root_));
  std::string parent = root_;  // several may be new
  do {
    parent = parent_directory(parent);
    TRY(files_.sync_dir(parent));
  } while (parent != "/" && parent != ".");
  return {};
}

io::IoStatus LogDirectory::read_identity() {
  const auto text = files_.read_whole(path_of(std::string(kMetaPropertiesFile)));
  if (!text)
    return text.error().kind == io::IoError::Kind::kNotFound ? io::IoStatus{} : std::unexpected(text.error());
  if (auto properties = parse_meta_properties(*text)) meta_properties_ = std::move(*properties);
  return {};
}

io::IoStatus LogDirectory::read_clean_marker() {
  const std::string path = path_of(std::string(kCleanShutdownFile));
  const auto text = files_.read_whole(path);
  if (!text && text.error().kind == io::IoError::Kind::kFailed) {
    logger_.error("log", text.error().message + "; the last stop counts as unclean. Replace the disk");
    has_marker_ = true;
    return {};
  }
  if (!text)
    return text.error().kind == io::IoError::Kind::kNotFound ? io::IoStatus{} : std::unexpected(text.error());
  clean_shutdown_ = has_marker_ = true;
  clean_broker_epoch_ = parse_clean_shutdown(*text);
  return {};
}

// D1: a crash while loading is an unclean stop.
Status LogDirectory::remove_clean_marker(const LogOpen& how) {
  const std::lock_guard lock(marker_mutex_);
  if (!has_marker_) return {};
  auto removed = files_.remove(path_of(std::string(kCleanShutdownFile)));
  if (removed || removed.error().kind == io::IoError::Kind::kNotFound) removed = files_.sync_dir(root_);
  has_marker_ = !removed;
  if (removed) return {};
  if (how.shortage) *how.shortage = shortage_of(removed.error());
  return std::unexpected(error_of("remove the clean-shutdown marker", removed.error()));
}

io::IoStatus LogDirectory::read_checkpoints() {
  for (const CheckpointKind kind : kCheckpoints) {
    checkpoints_[kind] = {};
    const std::string path = path_of(std::string(file_name(kind)));
    const auto text = files_.read_whole(path, int64_t{1} << 30);
    if (!text && text.error().kind == io::IoError::Kind::kNotFound) continue;
    const auto copy = files_.read_whole(path + std::string(kCheckpointCopySuffix), int64_t{1} << 30);
    auto corrected = correct_by_copy(text.value_or(""), copy.value_or(""));
    if (!text) {
      if (!corrected || text.error().kind != io::IoError::Kind::kFailed) return std::unexpected(text.error());
      checkpoints_[kind] = std::move(*corrected);
      logger_.error("log", text.error().message + "; its copy is used. Replace the disk");
      continue;
    }
    if (auto offsets = parse_offset_checkpoint(*text))
      checkpoints_[kind] = std::move(*offsets);
    else
      logger_.warn("log", path + " is ignored: " + offsets.error().message);
    if (!corrected) continue;
    checkpoints_[kind] = std::move(*corrected);
    logger_.warn("log",
                 path +
                     " differs from its copy, so only offsets that the copy confirms are used. To edit the "
                     "file by hand, delete the copy, which ends in .tmp");
  }
  return {};
}

io::IoStatus LogDirectory::list() {
  TRY_ASSIGN(const auto entries, files_.list(root_));
  for (const io::DirectoryEntry& entry : entries) {
    if (!entry.is_directory || entry.name == kRemoteIndexCache) continue;
    auto parsed = parse_partition_directory_name(entry.name);
    if (!parsed) {
      rejected_.push_back(
          path_of(entry.name) +
          " is ignored: it isn't named <topic>-<partition>, so it isn't a partition's directory");
      logger_.warn("log", rejected_.back());
      continue;
    }
    if (parsed->topic == metadata_topic_) continue;
    found_.push_back({.name = entry.name, .parsed = std::move(*parsed)});
  }
  constexpr size_t kManyLogs = 200, kThreads = 4;
  const size_t threads = found_.size() < kManyLogs ? 1 : files_.usable_threads(kThreads);
  TRY(io::call_overlapped(found_.size(), threads, [this](size_t i) {
    const auto identify = [&]() -> io::IoStatus {
      TRY(read_topic_id(found_[i]));
      return correct_topic_id(found_[i]);
    };
    const io::IoStatus read = identify();
    return !read && replace_unreadable_file(files_, logger_, path_of(found_[i].name), std::nullopt)
               ? identify()
               : read;
  }));
  if (clean_shutdown_)
    mark_added_logs(*this);
  else
    remove_interrupted_creations();
  TRY(NodeState(files_, root_).replace_older_files());
  const auto is_journal = [](const io::DirectoryEntry& entry) {
    return !entry.is_directory && entry.name.starts_with(kJournalFile);
  };
  const auto has_journal = [this](const std::string& log_dir) {
    return files_.exists(log_dir + "/" + std::string(kJournalFile)).value_or(true);
  };
  if ((!clean_shutdown_ && !found_.empty()) || std::ranges::any_of(entries, is_journal) ||
      some_are_stalled_ || std::ranges::any_of(log_dirs_, has_journal)) {
    TRY_ASSIGN(journal_, replay_journal(files_, logger_, root_, log_dirs_));
  }
  // A killed process may have renamed a directory without the sync. If its files were removed first, a power loss could bring
  // back the old name with a part of them.
  if (std::ranges::any_of(found_,
                          [](const FoundLog& log) { return log.parsed.kind == LogDirectoryKind::kDelete; }))
    return files_.sync_dir(root_);
  return {};
}

io::IoStatus LogDirectory::read_topic_id(FoundLog& found) {
  const std::string path = path_of(found.name) + "/" + std::string(kPartitionMetadataFile);
  const auto text = files_.read_whole(path);
  if (!text)
    return text.error().kind == io::IoError::Kind::kNotFound ? io::IoStatus{} : std::unexpected(text.error());
  if (const auto id = parse_partition_metadata(*text))
    found.topic_id = *id;
  else
    found.topic_id_problem = path + ": " + id.error().message;
  return {};
}

io::IoStatus LogDirectory::correct_topic_id(FoundLog& found) {
  if (found.parsed.kind != LogDirectoryKind::kLog) return {};
  TRY_ASSIGN(const auto id, corrected_topic_id(files_, path_of(found.name), found.topic_id));
  if (!id) return {};
  const std::string path = path_of(found.name) + "/" + std::string(kPartitionMetadataFile);
  logger_.warn("log", path + " is rebuilt: the manifest has the topic id " + id->text());
  found.topic_id = id;
  found.topic_id_problem.clear();
  // An operator may have changed the id to save a deleted topic.
  (void)files_.open(path_of(found.name).append(kDeletionMark), io::OpenMode::kCreate);
  const auto written = files_.replace(path, as_bytes(format_partition_metadata(*id)));
  return written || may_heal(written.error()) ? io::IoStatus() : written;
}

Result<std::unique_ptr<Log>> LogDirectory::load(const FoundLog& which, LogOpen how) {
  TRY(remove_clean_marker(how));
  const std::pair key(which.parsed.topic, which.parsed.partition);
  const auto find = [&](CheckpointKind kind) -> std::optional<Offset> {
    const OffsetCheckpoint& offsets = checkpoint(kind);
    const auto at = offsets.find(key);
    if (which.was_kept || at == offsets.end() || at->second.value < 0) return std::nullopt;
    return at->second;
  };
  how.directory = path_of(which.name);
  how.topic_id = which.topic_id.value_or(Uuid());
  how.log_start = find(CheckpointKind::kLogStart).value_or(Offset(0));
  how.recovery_point = find(CheckpointKind::kRecoveryPoint);
  how.cleaned_to = find(CheckpointKind::kCleaner);
  how.clean_shutdown = which.was_kept
                           ? files_.exists(how.directory + std::string(kClosedMark)).value_or(false)
                           : clean_shutdown_;
  if (const auto end = journal_.ends.find(which.name); end != journal_.ends.end() && !which.was_kept)
    how.journaled_end = end->second.offset;
  auto log = Log::open(files_, logger_, how);
  const bool was_stopped = !log && how.progress && !how.progress({});
  if (log || was_stopped || (how.shortage && *how.shortage != Shortage::kNone)) return log;
  // The blocks of the only copy may be readable again later.
  const auto records_from =
      how.only_copy ? std::nullopt : std::optional(how.recovery_point.value_or(Offset(0)));
  if (!replace_unreadable_file(files_, logger_, how.directory, records_from)) return log;
  how.clean_shutdown = false;
  return Log::open(files_, logger_, how);
}

Result<std::string> LogDirectory::rename(const std::string& name, LogDirectoryKind to, Uuid random_id) {
  const auto parsed = parse_partition_directory_name(name);
  if (!parsed) return fail(ErrorCode::kInvalidRequest, name + " isn't a partition's directory");
  if (to == LogDirectoryKind::kDelete && files_.exists(path_of(name).append(kDeletionMark)).value_or(true))
    to = LogDirectoryKind::kStray;  // an operator has saved it from an earlier deletion
  const std::string renamed = partition_directory_name(parsed->topic, parsed->partition, to, random_id);
  auto done = files_.rename(path_of(name), path_of(renamed));
  if (!done && done.error().kind == io::IoError::Kind::kNoSpace && to == LogDirectoryKind::kDelete)
    done = remove_in_place(files_, path_of(name));
  if (!done) return std::unexpected(broken("rename " + name, done.error()));
  // If there is no descriptor for the sync, a crash may bring the old name back, and the next start sets the directory aside.
  // Creating another one of that name syncs the root.
  if (done = files_.sync_dir(root_); !done && done.error().kind != io::IoError::Kind::kTooMany)
    return std::unexpected(broken("rename " + name, done.error()));
  if (to == LogDirectoryKind::kDelete)
    (void)files_.open(path_of(renamed).append(kDeletionMark), io::OpenMode::kCreate);
  return renamed;
}

Result<std::string> LogDirectory::keep(const std::string& name, Uuid topic_id, bool was_closed) {
  TRY_ASSIGN(std::string kept, rename(name, LogDirectoryKind::kDelete, topic_id));
  if (was_closed) (void)files_.open(path_of(kept).append(kClosedMark), io::OpenMode::kCreate);
  return kept;
}

Status LogDirectory::move_back(const std::string& kept, const std::string& name) {
  (void)files_.remove(path_of(kept).append(kDeletionMark));
  auto done = files_.rename(path_of(kept), path_of(name));
  if (done) done = files_.sync_dir(root_);
  // Without a descriptor for the sync, a crash may bring the old name back, and the next start moves it again.
  if (!done && done.error().kind != io::IoError::Kind::kTooMany)
    return std::unexpected(broken("rename " + kept, done.error()));
  return {};
}

Status LogDirectory::drop_kept(const std::string& kept) {
  const auto done = remove_in_place(files_, path_of(kept));
  if (done || done.error().kind == io::IoError::Kind::kNotFound) return {};
  return std::unexpected(broken("remove " + kept, done.error()));
}

Status LogDirectory::remove_unfinished(const std::string& name, Shortage& shortage) {
  const auto done = files_.remove_all(path_of(name));
  if (done) return {};
  shortage = shortage_of(done.error());
  return std::unexpected(error_of("remove the unfinished " + name, done.error()));
}

Status LogDirectory::remove(const std::string& name) {
  if (const auto done = files_.remove_all(path_of(name)); !done)
    return std::unexpected(broken("remove " + name, done.error()));
  return {};
}

const OffsetCheckpoint& LogDirectory::checkpoint(CheckpointKind kind) const {
  return checkpoints_.at(kind);
}

Status LogDirectory::write_checkpoint(CheckpointKind kind, const OffsetCheckpoint& offsets) {
  const std::string path = path_of(std::string(file_name(kind)));
  std::string text = format_offset_checkpoint(offsets);
  const auto written = files_.replace(path, as_bytes(text));
  if (!written) return std::unexpected(broken("write " + std::string(file_name(kind)), written.error()));
  // A copy that is missing or torn is ignored, so it needs no sync and may fail.
  if (const auto copy = files_.open(path + std::string(kCheckpointCopySuffix), io::OpenMode::kTruncate))
    (void)(*copy)->write_at(0, as_bytes(format_checkpoint_copy(std::move(text))));
  return {};
}

Status LogDirectory::write_clean_shutdown(int64_t broker_epoch) {
  if (const auto removed = remove_journal(files_, root_); !removed)
    return std::unexpected(broken("remove the journal", removed.error()));
  const auto written =
      files_.replace(path_of(std::string(kCleanShutdownFile)), as_bytes(format_clean_shutdown(broker_epoch)));
  if (!written) return std::unexpected(broken("write the clean-shutdown marker", written.error()));
  return {};
}

}  // namespace moldau
