#include "server/storage_tiered.h"

#include <fmt/format.h>

#include "log/log_directory.h"
#include "log/state/checkpoint_copy.h"
#include "log/state/segment_names.h"

namespace moldau::server {
namespace {

Offset first_local_offset(io::FileSystem& files, const std::string& directory) {
  for (const io::DirectoryEntry& entry : files.list(directory).value_or(std::vector<io::DirectoryEntry>()))
    if (const auto base = offset_of_file_name(entry.name); base && entry.name.ends_with(kLogSuffix))
      return *base;
  return Offset(0);
}

bool belongs_to_any(io::FileSystem& files, const std::string& directory, const std::set<Uuid>& topics) {
  const auto id = parse_partition_metadata(
      files.read_whole(fmt::format("{}/{}", directory, kPartitionMetadataFile)).value_or(""));
  return id && topics.contains(*id);
}

}  // namespace

Status check_no_tiered_logs(io::FileSystem& files, const std::string& root,
                            const std::optional<std::set<Uuid>>& tiered_topics) {
  if (tiered_topics && tiered_topics->empty()) return {};
  const std::string path = fmt::format("{}/{}", root, file_name(CheckpointKind::kLogStart));
  const std::string text = files.read_whole(path).value_or("");
  const std::string copy = files.read_whole(path + std::string(kCheckpointCopySuffix)).value_or("");
  const OffsetCheckpoint starts =
      correct_by_copy(text, copy).value_or(parse_offset_checkpoint(text).value_or(OffsetCheckpoint()));
  for (const io::DirectoryEntry& entry : files.list(root).value_or(std::vector<io::DirectoryEntry>())) {
    const auto log = parse_partition_directory_name(entry.name);
    if (!log || log->kind == LogDirectoryKind::kDelete || log->kind == LogDirectoryKind::kStray) continue;
    const std::string directory = root + "/" + entry.name;
    const auto checkpointed = starts.find({log->topic, log->partition});
    const Offset start = checkpointed == starts.end() ? Offset(0) : checkpointed->second;
    // A start offset below the first segment proves nothing: retention and a crash leave one too. But only a tiered log
    // gets a checkpoint entry of 0.
    const bool is_tiered = tiered_topics ? belongs_to_any(files, directory, *tiered_topics)
                                         : checkpointed != starts.end() && start == Offset(0);
    if (!is_tiered) continue;
    const Offset local = first_local_offset(files, directory);
    if (local <= start) continue;
    return invalid_config(fmt::format(
        "{} has offsets {} to {} only in tiered storage, but this node has no remote store. No file was "
        "changed. Set remote.log.storage.system.enable=true and the store's rsm.config.* keys. Or, if "
        "another replica has the partition, move this directory out of log.dirs",
        directory, start.value, local.value - 1));
  }
  return {};
}

}  // namespace moldau::server
