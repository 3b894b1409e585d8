// The directory __cluster_metadata-0 and what is in it beside the log and the snapshots. Blocking.
#pragma once
#include <optional>
#include <string>

#include "io/file_system.h"
#include "raft/election_state.h"

namespace moldau {

std::string raft_directory(const std::string& metadata_log_dir);
// Creates it, with partition.metadata, durably. Fine if it is there.
Status prepare_raft_directory(io::FileSystem& files, const std::string& metadata_log_dir);

// Creates the directory alone, durably.
Status create_raft_directory(io::FileSystem& files, const std::string& metadata_log_dir);
// For a controller whose meta.properties has a cluster id: whether its metadata log may be lost. The directory of an
// intact voter has partition.metadata, or the bootstrap snapshot that formatting leaves. A voter that lost its log
// writes partition.metadata only when it has caught up, so the result holds across restarts.
Result<bool> is_metadata_log_lost(io::FileSystem& files, const std::string& metadata_log_dir);
// Durably removes the partition.metadata that a start without a cluster id has written.
Status mark_metadata_log_lost(io::FileSystem& files, const std::string& metadata_log_dir);

Result<std::optional<ElectionState>> read_election_state(io::FileSystem& files,
                                                         const std::string& metadata_log_dir);
Status write_election_state(io::FileSystem& files, const std::string& metadata_log_dir,
                            const ElectionState& state);  // durable

inline bool lacks_descriptors(const Error& error) {
  return error.shortage == Shortage::kDescriptors;
}
inline bool lacks_disk_space(const Error& error) {
  return error.shortage == Shortage::kDiskSpace;
}
inline bool is_shortage(const Error& error) {
  return lacks_descriptors(error) || lacks_disk_space(error);
}

}  // namespace moldau
