#include "sim/damage/stored_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "log/state/segment_names.h"
#include "record/batch_walk.h"

namespace moldau::sim {
namespace {

void add_stored_batches(StoredLog& log, const std::string& path, const PagedBytes& content) {
  std::vector<uint8_t> bytes(static_cast<size_t>(content.size()));
  content.read(0, bytes);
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

}  // namespace

StoredLog read_stored_log(SimFileSystem& disk, const std::string& directory) {
  StoredLog log;
  const auto entries = disk.list(directory);
  if (!entries) return {.flaw = directory + " is missing"};
  std::set<std::string> paths;
  for (const io::DirectoryEntry& entry : *entries)
    if (!entry.is_directory && offset_of_file_name(entry.name)) paths.insert(directory + "/" + entry.name);
  for (const std::string& path : paths) {
    const PagedBytes& content = *disk.content(path);
    if (path.ends_with(kLogSuffix) && log.flaw.empty()) add_stored_batches(log, path, content);
    if ((path.ends_with("index") || path.ends_with(kSnapshotSuffix)) && content.size() > 0)
      log.side_files.push_back(path);
  }
  return log;
}

std::string first_lost_batch(const StoredLog& before, const StoredLog& now, int64_t from, int64_t end) {
  for (const StoredBatch& batch : before.batches) {
    if (batch.last < from || batch.last >= end) continue;
    const auto at = std::ranges::lower_bound(now.batches, batch.base, {}, &StoredBatch::base);
    if (at == now.batches.end() || at->base != batch.base || at->epoch != batch.epoch || at->crc != batch.crc)
      return fmt::format("offsets {} to {} of {} are missing or changed", batch.base, batch.last, batch.path);
  }
  return {};
}

}  // namespace moldau::sim
