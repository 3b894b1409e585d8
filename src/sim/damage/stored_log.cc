#include "sim/damage/stored_log.h"

#include <fmt/format.h>

#include <algorithm>

#include "log/journal/driver/journal_replay.h"
#include "log/journal/journal_format.h"
#include "log/manifest/manifest_format.h"
#include "log/state/checkpoint_files.h"
#include "log/state/segment_names.h"
#include "record/batch_walk.h"

namespace moldau::sim {
namespace {

void add_stored_batches(StoredLog& log, const std::string& path, const PagedBytes& content) {
  const std::vector<uint8_t> bytes = read_bytes(content, 0, content.size());
  for (size_t at = 0; at < bytes.size();) {
    const BatchHeader batch(&bytes[at]);
    const size_t left = bytes.size() - at;
    const bool whole = left >= kBatchHeaderSize && batch.size() >= kBatchHeaderSize && batch.size() <= left &&
                       batch.magic() == kMagic2 && crc_matches(batch.bytes());
    const StoredBatch* previous = log.batches.empty() ? nullptr : &log.batches.back();
    if (!whole || (previous && (batch.base_offset().value <= previous->last ||
                                batch.leader_epoch().value < previous->epoch))) {
      log.flaw = fmt::format("{} is damaged at byte {}", path, at);
      return;
    }
    log.batches.push_back({batch.base_offset().value, batch.last_offset().value, batch.leader_epoch().value,
                           batch.crc(), path, static_cast<int64_t>(at), static_cast<int64_t>(batch.size())});
    at += batch.size();
  }
}

std::optional<Offset> offset_of_path(const std::string& path) {
  return offset_of_file_name(path.substr(path.rfind('/') + 1));
}

}  // namespace

std::vector<uint8_t> read_bytes(const PagedBytes& file, int64_t position, int64_t size) {
  std::vector<uint8_t> bytes(static_cast<size_t>(size));
  bytes.resize(file.read(position, bytes));
  return bytes;
}

StoredLog read_stored_log(const SimFileSystem& disk, const std::string& directory) {
  StoredLog log;
  const std::vector<std::string> paths = disk.files_below(directory);
  if (paths.empty()) return {.flaw = directory + " is missing"};
  for (const std::string& path : paths) {
    if (!offset_of_path(path)) continue;
    const PagedBytes& content = *disk.content(path);
    if (path.ends_with(kSwapSuffix)) log.flaw = path + " is about to replace segments";
    if (path.ends_with(kLogSuffix) && log.flaw.empty()) add_stored_batches(log, path, content);
    if ((path.ends_with("index") || path.ends_with(kSnapshotSuffix)) && content.size() > 0)
      log.side_files.push_back(path);
  }
  return log;
}

int64_t provably_durable_end(const SimFileSystem& disk, const std::string& directory) {
  const std::unique_ptr<SimFileSystem> copy = disk.clone(0);  // whose calls are not the node's
  const std::string root = parent_directory(directory), name = directory.substr(root.size() + 1);
  Offset end(0);
  const auto text = copy->read_whole(fmt::format("{}/{}", root, file_name(CheckpointKind::kRecoveryPoint)));
  for (const auto& [partition, offset] :
       parse_offset_checkpoint(text.value_or("")).value_or(OffsetCheckpoint()))
    if (name == fmt::format("{}-{}", partition.first, partition.second.value)) end = offset;
  if (const auto journaled = read_journal_ends(*copy, root); journaled && journaled->contains(name))
    end = std::max(end, journaled->at(name).offset);
  if (const auto slot =
          parse_manifest_file(copy->read_whole(fmt::format("{}/{}", directory, kManifestFile)).value_or("")))
    end = std::max(end, slot->manifest.end);
  for (const std::string& path : disk.files_below(directory)) {
    if (const auto mark = parse_replayed_mark_name(path.substr(path.rfind('/') + 1)))
      end = std::max(end, mark->end);
    if (path.ends_with(kSnapshotSuffix) && disk.content(path.substr(0, path.rfind('.')).append(kLogSuffix)))
      end = std::max(end, offset_of_path(path).value_or(end));
  }
  return end.value;
}

}  // namespace moldau::sim
