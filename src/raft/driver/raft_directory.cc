#include "raft/driver/raft_directory.h"

#include "base/cluster_metadata.h"
#include "base/planted_bug.h"
#include "log/state/checkpoint_files.h"
#include "raft/driver/snapshot_store.h"

namespace moldau {
namespace {

Status as_status(io::IoStatus done) {
  if (!done) return std::unexpected(std::move(done).error().to_error());
  return {};
}

}  // namespace

std::string raft_directory(const std::string& metadata_log_dir) {
  return metadata_log_dir + "/__cluster_metadata-0";
}

Status prepare_raft_directory(io::FileSystem& files, const std::string& metadata_log_dir) {
  const std::string directory = raft_directory(metadata_log_dir);
  const std::string metadata = directory + "/" + std::string(kPartitionMetadataFile);
  auto exists = files.exists(metadata);
  if (!exists) return std::unexpected(std::move(exists).error().to_error());
  if (*exists) return {};
  TRY(create_raft_directory(files, metadata_log_dir));
  return as_status(files.replace(metadata, as_bytes(format_partition_metadata(kClusterMetadataTopicId))));
}

Status create_raft_directory(io::FileSystem& files, const std::string& metadata_log_dir) {
  TRY(as_status(files.create_directories(raft_directory(metadata_log_dir))));
  return as_status(files.sync_dir(metadata_log_dir));
}

Result<bool> is_metadata_log_lost(io::FileSystem& files, const std::string& metadata_log_dir) {
  for (const std::string& name : {std::string(kPartitionMetadataFile), snapshot_name(kBootstrapSnapshot)}) {
    auto exists = files.exists(raft_directory(metadata_log_dir) + "/" + name);
    if (!exists) return std::unexpected(std::move(exists).error().to_error());
    if (*exists) return false;
  }
  // Also if Kafka before 4.4 has formatted the directory: its bootstrap.checkpoint outlives a removed log.
  return true;
}

Status mark_metadata_log_lost(io::FileSystem& files, const std::string& metadata_log_dir) {
  const std::string directory = raft_directory(metadata_log_dir);
  auto removed = files.remove(directory + "/" + std::string(kPartitionMetadataFile));
  if (!removed && removed.error().kind == io::IoError::Kind::kNotFound) return {};
  return as_status(removed ? files.sync_dir(directory) : std::move(removed));
}

Result<std::optional<ElectionState>> read_election_state(io::FileSystem& files,
                                                         const std::string& metadata_log_dir) {
  const std::string path = raft_directory(metadata_log_dir) + "/" + std::string(kQuorumStateFile);
  auto text = files.read_whole(path);
  if (!text && text.error().kind == io::IoError::Kind::kNotFound) return std::nullopt;
  if (!text) return std::unexpected(std::move(text).error().to_error());
  auto state = parse_election_state(*text);
  if (!state) return fail(state.error().code, path + ": " + state.error().message);
  return *state;
}

Status write_election_state(io::FileSystem& files, const std::string& metadata_log_dir,
                            const ElectionState& state) {
  if (is_planted(PlantedBug::kVoteNotSynced)) {
    auto file = files.open(raft_directory(metadata_log_dir) + "/" + std::string(kQuorumStateFile),
                           io::OpenMode::kTruncate);
    if (file) (void)(*file)->write_at(0, as_bytes(format_election_state(state)));
    return {};
  }
  return as_status(files.replace(raft_directory(metadata_log_dir) + "/" + std::string(kQuorumStateFile),
                                 as_bytes(format_election_state(state))));
}

}  // namespace moldau
