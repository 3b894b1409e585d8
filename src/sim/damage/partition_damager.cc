#include "sim/damage/partition_damager.h"

#include <fmt/format.h>

#include <algorithm>

#include "log/state/segment_names.h"
#include "record/batch_header.h"

namespace moldau::sim {
namespace {

void remove_durably(SimFileSystem& disk, const std::string& path) {
  if (!disk.content(path)) return;
  disk.remove(path).value();
  disk.sync_dir(parent_directory(path)).value();
}

std::optional<PartitionDamager::Strike> strike_side_file(const PartitionDamager::Replica& replica,
                                                         Prng& dice) {
  const auto& files = replica.log.side_files;
  if (files.empty()) return std::nullopt;
  const std::string& path = files[dice.below(files.size())];
  const PagedBytes* content = replica.disk->content(path);
  if (!content) return std::nullopt;
  const std::string place = fmt::format("node{} {}", replica.node, path);
  if (dice.chance(40)) {
    remove_durably(*replica.disk, path);
    return {{"an index or snapshot removed", place}};
  }
  const int64_t position = dice.between(0, std::min<int64_t>(content->size(), 100) - 1);
  replica.disk->flip_bit(path, position, static_cast<int>(dice.below(8)));
  return {{"a bit of an index or snapshot", fmt::format("{} at byte {}", place, position)}};
}

}  // namespace

bool PartitionDamager::sacrifice(Replica& replica, const std::string& path, int64_t position,
                                 int64_t length) {
  int64_t first = INT64_MAX, last = -1;
  for (const StoredBatch& batch : replica.log.batches)
    if (batch.path == path && batch.position < position + length && position < batch.position + batch.size) {
      first = std::min(first, batch.base);
      last = batch.last;
    }
  // With a batch, a compacted log also loses the proof that the gaps around it are empty.
  const auto& batches = replica.log.batches;
  const auto before = std::ranges::lower_bound(batches, first, {}, &StoredBatch::base);
  const auto after = std::ranges::upper_bound(batches, last, {}, &StoredBatch::base);
  first = before == batches.begin() ? std::min(first, start_) : std::prev(before)->last + 1;
  if (after != batches.end()) last = after->base - 1;
  const auto overlaps = [&](const auto& range) { return range.first <= last && first <= range.second; };
  const auto has_them = [&](const Replica& other) {
    return &other != &replica && std::ranges::none_of(other.damaged, overlaps);
  };
  if (first < start_ || last >= end_ || std::ranges::none_of(replicas_, has_them)) return false;
  replica.damaged.emplace_back(first, last);
  return true;
}

std::optional<PartitionDamager::Strike> PartitionDamager::strike(Prng& dice) {
  Replica& replica = replicas_[dice.below(replicas_.size())];
  if (dice.chance(15)) return strike_side_file(replica, dice);
  if (replica.log.batches.empty()) return std::nullopt;
  const StoredBatch& batch = replica.log.batches[dice.below(replica.log.batches.size())];
  const std::string& path = batch.path;
  SimFileSystem& disk = *replica.disk;
  if (!disk.content(path)) return std::nullopt;
  const int64_t file_size = disk.content(path)->size();
  const std::string place = fmt::format("node{} {}", replica.node, path);

  if (dice.chance(15)) {
    if (!sacrifice(replica, path, 0, file_size)) return std::nullopt;
    remove_durably(disk, path);
    return {{"a segment removed", place}};
  }
  if (dice.chance(20)) {
    const int64_t sector = batch.position / kSectorBytes * kSectorBytes;
    const int64_t length = std::min(kSectorBytes, file_size - sector);
    if (!sacrifice(replica, path, sector, length)) return std::nullopt;
    disk.zero(path, sector, length);
    return {{"a sector zeroed", fmt::format("{} at byte {}", place, sector)}};
  }
  const bool unchecked = dice.chance(50);
  const int64_t within = dice.between(0, (unchecked ? int64_t{kMagicOffset} : batch.size - 1));
  const int bit = static_cast<int>(dice.below(8));
  if (!sacrifice(replica, path, batch.position + within, 1)) return std::nullopt;
  disk.flip_bit(path, batch.position + within, bit);
  return {{unchecked ? "a bit outside the checksum" : "a bit of a batch",
           fmt::format("{} at byte {}+{}, bit {}, offsets {} to {}", place, batch.position, within, bit,
                       batch.base, batch.last)}};
}

}  // namespace moldau::sim
