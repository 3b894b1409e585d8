#include "sim/damage/partition_damager.h"

#include <fmt/format.h>

#include <algorithm>

#include "record/batch_header.h"
#include "sim/compaction/keyed_producer.h"
#include "sim/invariants/allowances.h"

namespace moldau::sim {
namespace {

// Bit by bit, so that unsynced bytes of the file stay unsynced.
void change_bytes(SimFileSystem& disk, const std::string& path, int64_t position, Bytes from, Bytes to) {
  for (size_t i = 0; i < from.size(); ++i)
    for (int bit = 0; bit < 8; ++bit)
      if (((from[i] ^ to[i]) >> bit & 1) != 0) disk.flip_bit(path, position + static_cast<int64_t>(i), bit);
}

}  // namespace

std::string find_log_directory(ClusterWorld& cluster, BrokerId broker, const PartitionLedger& ledger) {
  for (const std::string& root : cluster.plan().log_dirs())
    if (std::string directory = root + "/" + ledger.name();
        !cluster.by_id(broker.value)->machine->disk().files_below(directory).empty())
      return directory;
  return {};
}

bool is_present(const Harm& harm, const SimFileSystem& disk, const std::string& directory) {
  const PagedBytes* file = disk.content(directory + "/" + harm.file);
  return file && !harm.after.empty() &&
         read_bytes(*file, harm.position, std::ssize(harm.after)) == harm.after;
}

bool undo(const Harm& harm, SimFileSystem& disk, const std::string& directory) {
  const std::string path = directory + "/" + harm.file;
  const PagedBytes* file = disk.content(path);
  if (!file && harm.after.empty()) {
    PagedBytes content;
    content.write(0, harm.before);
    disk.overwrite(path, std::move(content));
    return true;
  }
  if (!is_present(harm, disk, directory)) return false;
  change_bytes(disk, path, harm.position, harm.after, harm.before);
  return true;
}

PartitionDamager::PartitionDamager(ClusterWorld& cluster, const PartitionLedger& ledger)
    : cluster_(cluster), ledger_(ledger), dice_(cluster.world().faults()), end_(ledger.committed_end()) {
  if (!ledger.registration() || ledger.registration()->is_reassigning() || ledger.has_lost_records()) return;
  std::vector<Replica> replicas;
  for (const int32_t id : ledger.registration()->replicas.raw()) {
    const auto at = ledger.replicas().find(BrokerId(id));
    if (at == ledger.replicas().end()) return;
    const ReplicaSight& sight = at->second;
    if (sight.outdated || sight.may_be_deleted || sight.detached || sight.fenced) return;
    const ClusterWorld::Node& node = *cluster.by_id(id);
    if (node.running() && !node.process().is_running())
      return;  // Allowance::kTornWrite is decided at a start
    SimFileSystem& disk = node.machine->disk();
    replicas.push_back({at->first, &disk, read_stored_log(disk, sight.directory)});
    if (!replicas.back().log.flaw.empty()) return;
    start_ = std::max(start_, sight.local_start);
    end_ = std::min({end_, sight.high_watermark,
                     cluster.plan().peril == DiskPeril::kFlushed ? sight.synced_end : sight.log_end});
  }
  replicas_ = std::move(replicas);
}

bool PartitionDamager::leaves_intact_copy(const Harm& harm) {
  const auto intact = std::ranges::count_if(replicas_, [&](const Replica& replica) {
    return replica.broker != harm.broker && std::ranges::none_of(harms_, [&](const Harm& other) {
             return other.broker == replica.broker && other.first <= harm.last && harm.first <= other.last;
           });
  });
  if (intact == 0) return false;
  // An unclean election can discard the other copy of two.
  const bool may_discard = cluster_.plan().topic_configs.contains("unclean.leader.election.enable");
  if (may_discard ? intact > 1 : !cluster_.plan().removes_replicas() || intact + 1 == std::ssize(replicas_))
    return true;
  allow(cluster_.rare(), Allowance::kUnnoticedDamage);
  return false;
}

void PartitionDamager::change(const Replica& replica, const std::string& path, int64_t position,
                              int64_t length, std::vector<uint8_t> after, std::string_view kind) {
  const auto& batches = replica.log.batches;
  const auto is_hit = [&](const StoredBatch& batch) {
    return batch.path == path && batch.position < position + length && position < batch.position + batch.size;
  };
  const auto first = std::ranges::find_if(batches, is_hit),
             behind = std::find_if_not(first, batches.end(), is_hit);
  // With a batch, a compacted log also loses the proof that the gaps around it are empty.
  Harm harm{.broker = replica.broker,
            .first = first == batches.begin() ? std::min(first->base, start_) : std::prev(first)->last + 1,
            .last = behind == batches.end() ? std::prev(behind)->last : behind->base - 1,
            .file = path.substr(path.rfind('/') + 1),
            .position = position,
            .before = read_bytes(*replica.disk->content(path), position, length),
            .after = std::move(after)};
  if (harm.first < start_ || harm.last >= end_ || harm.before == harm.after || !leaves_intact_copy(harm))
    return;
  harm.unflushed = harm.last >= ledger_.replicas().at(replica.broker).recovery_point;
  if (path == batches.back().path) allow(cluster_.rare(), Allowance::kHotTail);
  replica.disk->evict(path);
  if (harm.after.empty())
    replica.disk->erase(path);
  else
    change_bytes(*replica.disk, path, position, harm.before, harm.after);
  cluster_.note(fmt::format("damage: {}", kind),
                fmt::format("node{} {} at byte {}, offsets {} to {}", replica.broker.value, path, position,
                            harm.first, harm.last));
  harms_.push_back(std::move(harm));
}

void PartitionDamager::strike_side_file(const Replica& replica) {
  const auto& files = replica.log.side_files;
  if (files.empty()) return;
  const std::string& path = files[dice_.below(files.size())];
  const PagedBytes* content = replica.disk->content(path);
  if (!content) return;
  const std::string place = fmt::format("node{} {}", replica.broker.value, path);
  if (dice_.chance(40)) {
    replica.disk->erase(path);
    return cluster_.note("damage: an index or snapshot removed", place);
  }
  const int64_t position = dice_.between(0, std::min<int64_t>(content->size(), 100) - 1);
  replica.disk->flip_bit(path, position, static_cast<int>(dice_.below(8)));
  cluster_.note("damage: a bit of an index or snapshot", fmt::format("{} at byte {}", place, position));
}

void PartitionDamager::flip_bit(const Replica& replica, const StoredBatch& batch) {
  const bool unchecked = dice_.chance(50);
  const int64_t within = dice_.between(0, unchecked ? int64_t{kMagicOffset} : batch.size - 1);
  std::vector<uint8_t> bytes = read_bytes(*replica.disk->content(batch.path), batch.position, batch.size);
  bytes[static_cast<size_t>(within)] ^= static_cast<uint8_t>(1 << dice_.below(8));
  const auto& batches = replica.log.batches;
  const int64_t base = BatchHeader(bytes.data()).base_offset().value;
  const bool follows = &batch == &batches.front() ? base >= 0 : base > (&batch - 1)->last;
  // After a crash, the last batch of a compacted log may follow a gap of any size.
  const bool is_compacted = ledger_.name().starts_with('_') || ledger_.name().starts_with(kKeyedTopic);
  const int64_t end = is_compacted ? INT64_MAX : ledger_.replicas().at(replica.broker).log_end;
  const int64_t next = &batch == &batches.back() ? end : (&batch + 1)->base;
  if (base != batch.base && follows && base < next - (batch.last - batch.base))
    return allow(cluster_.rare(), Allowance::kMovedOffset);
  change(replica, batch.path, batch.position + within, 1, {bytes[static_cast<size_t>(within)]},
         unchecked ? "a bit outside the checksum" : "a bit of a batch");
}

void PartitionDamager::strike() {
  if (replicas_.empty()) return;
  const Replica& replica = replicas_[dice_.below(replicas_.size())];
  if (dice_.chance(15)) return strike_side_file(replica);
  const auto& batches = replica.log.batches;
  if (batches.empty()) return;
  const StoredBatch& batch = batches[dice_.below(batches.size())];
  const PagedBytes* file = replica.disk->content(batch.path);
  if (!file) return;
  if (dice_.chance(15)) {
    // Appends to a removed file would be hidden from the ledger. The victim loses any file.
    if (batch.path != batches.back().path)
      change(replica, batch.path, 0, file->size(), {}, "a segment removed");
  } else if (dice_.chance(20)) {
    const int64_t sector = batch.position / kSectorBytes * kSectorBytes;
    const int64_t length = std::min(kSectorBytes, file->size() - sector);
    change(replica, batch.path, sector, length, std::vector<uint8_t>(static_cast<size_t>(length)),
           "a sector zeroed");
  } else {
    flip_bit(replica, batch);
  }
}

}  // namespace moldau::sim
