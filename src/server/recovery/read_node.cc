#include "server/recovery/read_node.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "log/journal/driver/journal_replay.h"
#include "log/parts/manifest_file.h"
#include "log/state/segment_names.h"
#include "metadata/replay/image_replay.h"
#include "metadata/topic_names.h"
#include "raft/driver/batch_contents.h"
#include "raft/driver/control_batches.h"
#include "raft/driver/raft_directory.h"
#include "raft/driver/snapshot_store.h"
#include "record/batch_walk.h"
#include "server/storage.h"

namespace moldau::server {
namespace {

Result<std::vector<io::DirectoryEntry>> list_if_present(io::FileSystem& files, const std::string& directory) {
  auto entries = files.list(directory);
  if (!entries && entries.error().kind == io::IoError::Kind::kNotFound) return {};
  return with_storage_error(std::move(entries));
}

std::vector<Offset> segments_among(const std::vector<io::DirectoryEntry>& entries) {
  std::vector<Offset> bases;
  for (const io::DirectoryEntry& entry : entries)
    if (const auto base = offset_of_file_name(entry.name);
        base && entry.name == offset_file_name(*base, kLogSuffix))
      bases.push_back(*base);
  return bases;
}

// Checksums are left to `visit`.
Status for_each_batch_in(io::FileSystem& files, const std::string& path,
                         const std::function<Status(const NextBatch&)>& visit) {
  TRY_ASSIGN(const auto reader, SnapshotReader::open(files, path));
  for (;;) {
    const auto chunk = reader->next();
    if (!chunk)
      return fail(ErrorCode::kKafkaStorageError, "the rest of the file is incomplete or unreadable");
    if (chunk->empty()) return {};
    BatchWalk walk(*chunk, CrcCheck::kTrust);
    for (NextBatch next = walk.next(); next.whole(); next = walk.next()) TRY(visit(next));
  }
}

// The newest intact snapshot, and the intact batches that follow it.
class IntactMetadataReader {
 public:
  IntactMetadataReader(io::FileSystem& files, const std::string& metadata_log_dir, NodeBackup& into)
      : files_(files), directory_(raft_directory(metadata_log_dir)), backup_(into) {
    if (const auto state = read_election_state(files, metadata_log_dir); state && *state) {
      max_epoch_ = backup_.quorum_epoch = (*state)->epoch;
      backup_.voters = (*state)->voters;
      backup_.dynamic_quorum = (*state)->version > 0;
    }
  }

  Status read() {
    TRY_ASSIGN(const auto entries, list_if_present(files_, directory_));
    for (size_t i = entries.size(); i-- > 0 && end_ == kBootstrapSnapshot;)
      if (const auto id = parse_snapshot_name(entries[i].name); id && *id != kBootstrapSnapshot)
        note(entries[i].name, read_snapshot(*id));
    const std::vector<Offset> segments = segments_among(entries);
    for (size_t i = 0; i < segments.size(); ++i) {
      if (i + 1 < segments.size() && segments[i + 1] <= end_.offset) continue;
      const std::string name = offset_file_name(segments[i], kLogSuffix);
      const Status read = for_each_batch_in(files_, directory_ + "/" + name,
                                            [this](const NextBatch& batch) { return read_batch(batch); });
      note(name, read);
      if (!read) break;
    }
    TRY(replayed_);  // an intact record of a newer release must not pass for the end of the log
    backup_.image = replay_.in_transaction() ? replay_.before_transaction() : replay_.image();
    return check_supported(backup_.image.features());
  }

 private:
  void note(const std::string& file, const Status& read) {
    if (!read) backup_.damage = fmt::format("{}: {}", file, read.error().message);
  }

  Status read_voters(const RecordView& record) {
    TRY_ASSIGN(const auto voters, parse_voters(record));
    if (!voters) return {};
    backup_.voters = voters->ids();
    backup_.dynamic_quorum = true;
    return {};
  }

  Status read_snapshot(const OffsetAndEpoch& id) {
    backup_.quorum_epoch = std::max(backup_.quorum_epoch, id.epoch);
    RecordPosition last{id.offset - int64_t{1}, id.epoch};
    ImageReplay replay;
    bool complete = false;
    BatchVisitor visitor;
    visitor.control = [&](const BatchHeader&, const RecordView& record) {
      last.timestamp = snapshot_timestamp(record).value_or(last.timestamp);
      complete = is_snapshot_footer(record);
      return read_voters(record);
    };
    visitor.data = [&](const BatchHeader&, std::span<const Bytes> records) {
      for (const Bytes record : records)
        if (replayed_) replayed_ = replay.replay(record, last);
      return replayed_;
    };
    replay.begin_snapshot();
    TRY(for_each_batch_in(files_, directory_ + "/" + snapshot_name(id),
                          [&](const NextBatch& batch) -> Status {
                            TRY(visit_batches(batch.bytes, visitor));
                            return {};
                          }));
    if (!complete) return fail(ErrorCode::kKafkaStorageError, "its end is missing");
    replay.end_snapshot(last);
    replay_ = std::move(replay);
    end_ = id;
    return {};
  }

  Status read_batch(const NextBatch& batch) {
    if (batch.what != BatchFound::kBatch) return fail(ErrorCode::kKafkaStorageError, describe(batch));
    const BatchHeader header = batch.header();
    if (!in_log_ && header.base_offset() < end_.offset) return {};  // the snapshot has it
    in_log_ = true;
    // The checksum omits both fields. An epoch begins with a control batch, after quorum-state has recorded it.
    const LeaderEpoch epoch = header.leader_epoch();
    const bool begins_epoch = header.is_control() && epoch > end_.epoch && epoch <= max_epoch_;
    if (header.base_offset() != end_.offset || (epoch != end_.epoch && !begins_epoch))
      return fail(ErrorCode::kKafkaStorageError,
                  fmt::format("no batch continues the log at offset {}", end_.offset.value));
    RecordPosition at{header.base_offset(), epoch, header.max_timestamp()};
    BatchVisitor visitor;
    visitor.control = [this](const BatchHeader&, const RecordView& record) { return read_voters(record); };
    visitor.data = [&](const BatchHeader&, std::span<const Bytes> records) {
      for (const Bytes record : records) {
        if (replayed_) replayed_ = replay_.replay(record, at);
        ++at.offset;
      }
      return replayed_;
    };
    TRY(visit_batches(batch.bytes, visitor));
    replay_.advance({header.last_offset(), epoch, at.timestamp});
    end_ = {header.next_offset(), epoch};
    return {};
  }

  io::FileSystem& files_;
  const std::string directory_;
  NodeBackup& backup_;
  LeaderEpoch max_epoch_{INT32_MAX};
  ImageReplay replay_;
  Status replayed_;
  OffsetAndEpoch end_ = kBootstrapSnapshot;
  bool in_log_ = false;
};

// After a clean stop, the recovery points are the log ends.
OffsetCheckpoint known_log_ends(io::FileSystem& files, const std::string& root) {
  if (!files.exists(fmt::format("{}/{}", root, kCleanShutdownFile)).value_or(false)) return {};
  const auto text = files.read_whole(fmt::format("{}/{}", root, file_name(CheckpointKind::kRecoveryPoint)));
  return parse_offset_checkpoint(text.value_or("")).value_or(OffsetCheckpoint());
}

Result<OffsetAndEpoch> find_log_end(io::FileSystem& files, const std::string& directory,
                                    std::optional<Offset> known) {
  TRY_ASSIGN(const auto entries, with_storage_error(files.list(directory)));
  const std::vector<Offset> segments = segments_among(entries);
  OffsetAndEpoch end{Offset(0), kNoLeaderEpoch};
  if (segments.empty()) return end;
  end.offset = known.value_or(segments.back());
  if (!known)  // a torn tail ends the log, as it will at the next start
    (void)for_each_batch_in(files, directory + "/" + offset_file_name(segments.back(), kLogSuffix),
                            [&](const NextBatch& batch) -> Status {
                              if (!stored_crc_matches(batch.bytes)) return fail(ErrorCode::kCorruptMessage);
                              end.offset = batch.last_offset() + int64_t{1};
                              if (batch.what == BatchFound::kBatch) end.epoch = batch.header().leader_epoch();
                              return {};
                            });
  if (const auto epochs = parse_leader_epochs(
          files.read_whole(fmt::format("{}/{}", directory, kLeaderEpochFile)).value_or("")))
    for (const EpochEntry& entry : *epochs)
      if (entry.start < end.offset) end.epoch = std::max(end.epoch, entry.epoch);
  return end;
}

// A current manifest overrules partition.metadata, as at a start.
Result<std::optional<Uuid>> read_log_topic_id(io::FileSystem& files, const std::string& directory) {
  if (const auto listed = corrected_topic_id(files, directory, std::nullopt); listed && *listed)
    return *listed;
  const std::string id_file = fmt::format("{}/{}", directory, kPartitionMetadataFile);
  if (!files.exists(id_file).value_or(true)) return std::nullopt;
  TRY_ASSIGN(const std::string text, with_storage_error(files.read_whole(id_file)));
  const auto topic_id = parse_partition_metadata(text);
  if (topic_id) return *topic_id;
  return invalid_config(
      fmt::format("{}: {}. Restore the file, or move its directory away", id_file, topic_id.error().message));
}

Status list_partition_logs(io::FileSystem& files, const std::string& root,
                           std::span<const std::string> log_dirs, Uuid directory_id, NodeBackup& into) {
  TRY_ASSIGN(const auto entries, list_if_present(files, root));
  const OffsetCheckpoint ends = known_log_ends(files, root);
  TRY_ASSIGN(const auto journaled, with_storage_error(read_journal_ends(files, root, log_dirs)));
  for (const io::DirectoryEntry& entry : entries) {
    const auto name = entry.is_directory ? parse_partition_directory_name(entry.name) : std::nullopt;
    if (!name || name->kind != LogDirectoryKind::kLog || name->topic == kClusterMetadataTopic ||
        !is_legal_topic_name(name->topic))
      continue;
    const std::string directory = fmt::format("{}/{}", root, entry.name);
    TRY_ASSIGN(const auto topic_id, read_log_topic_id(files, directory));
    if (!topic_id) continue;  // the broker would not load it either
    const auto known = ends.find({name->topic, name->partition});
    TRY_ASSIGN(
        OffsetAndEpoch end,
        find_log_end(files, directory, known == ends.end() ? std::nullopt : std::optional(known->second)));
    if (const auto at = journaled.find(entry.name); at != journaled.end() && at->second.offset > end.offset)
      end = at->second;
    into.logs.push_back({name->topic, {*topic_id, name->partition}, directory_id, end});
  }
  return {};
}

Status read_node_directory(io::FileSystem& files, const NodeOptions& options, const std::string& root,
                           StoppedNode& node) {
  NodeBackup& backup = node.backup;
  // A read-only disk cannot be locked, and no node runs on it.
  if (const std::string path = fmt::format("{}/{}", root, kLockFile); files.exists(path).value_or(false)) {
    if (auto lock = files.lock(path))
      node.locks.push_back(*std::move(lock));
    else if (lock.error().kind == io::IoError::Kind::kBusy)
      return invalid_config(
          fmt::format("node {} is running: {}. Stop it first", options.node_id.value, lock.error().message));
  }
  TRY_ASSIGN(const auto found, load_meta_properties(files, root, configured_identity(options)));
  const MetaProperties properties = found.value_or(MetaProperties{});
  if (properties.node_id.value_or(options.node_id.value) != options.node_id.value)
    return invalid_config(fmt::format("{} belongs to node {}, not to node.id={}", root, *properties.node_id,
                                      options.node_id.value));
  if (backup.cluster_id.empty()) backup.cluster_id = properties.cluster_id;
  if (!properties.cluster_id.empty() && properties.cluster_id != backup.cluster_id)
    return invalid_config(
        fmt::format("{} belongs to cluster {}, another directory of this node to cluster {}", root,
                    properties.cluster_id, backup.cluster_id));
  if (std::ranges::find(options.log_dirs, root) == options.log_dirs.end()) return {};
  if (properties.directory_id) backup.directories.push_back(*properties.directory_id);
  return list_partition_logs(files, root, options.log_dirs,
                             properties.directory_id.value_or(kUnassignedDirectory), backup);
}

}  // namespace

Result<StoppedNode> read_stopped_node(io::FileSystem& files, const NodeOptions& options) {
  StoppedNode node{{.node = options.node_id, .stopped = true}, {}};
  std::set<std::string> roots(options.log_dirs.begin(), options.log_dirs.end());
  roots.insert(options.metadata_log_dir);
  for (const std::string& root : roots) TRY(read_node_directory(files, options, root, node));
  NodeBackup& backup = node.backup;
  TRY(IntactMetadataReader(files, options.metadata_log_dir, backup).read());
  if (const auto& id = backup.image.cluster_id()) {
    if (backup.cluster_id.empty()) backup.cluster_id = *id;
    TRY(check_cluster_id(*id, backup.cluster_id, options.metadata_log_dir));
  }
  return node;
}

}  // namespace moldau::server
