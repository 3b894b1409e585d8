#include "replication/logs/crash_witness.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/assert.h"
#include "base/planted_bug.h"
#include "log/state/segment_names.h"

namespace moldau {
namespace {

// Slot 0 is the header. Its epoch is stored plus one, so that zeros mean "not armed".
constexpr size_t kWitnessEpochWord = 0, kWitnessFingerprintWord = 1;
constexpr size_t kWitnessSlotsPerPage = std::tuple_size_v<io::KeptMemory::Page> / WitnessSlot::kWords;
constexpr std::string_view kWitnessLayout = "layout 2";  // part of the fingerprint

std::unexpected<io::IoError> no_claim(std::string why) {
  return std::unexpected(io::IoError{io::IoError::Kind::kFailed, std::move(why)});
}

// The size of a log's segments. Fails if the kernel could not write one of them to the disk.
io::IoResult<int64_t> written_segment_bytes(io::FileSystem& files, const std::string& directory) {
  const std::string swapped = fmt::format("{}{}", kLogSuffix, kSwapSuffix);
  TRY_ASSIGN(const auto entries, files.list(directory));
  int64_t bytes = 0;
  for (const io::DirectoryEntry& entry : entries) {
    if (!entry.name.ends_with(kLogSuffix) && !entry.name.ends_with(swapped)) continue;
    const std::string path = fmt::format("{}/{}", directory, entry.name);
    TRY(files.check_write_back(path));
    TRY_ASSIGN(const io::FileStatus status, files.status(path));
    bytes += status.size;
  }
  return bytes;
}

std::string difference_from(const LogExtent& had, const Log& log) {
  if (log.log_end() < had.end || log.size() < had.bytes)
    return fmt::format("{} had {} bytes up to offset {}, and now has {} up to offset {}", log.directory(),
                       had.bytes, had.end.value, log.size(), log.log_end().value);
  const auto epoch = log.leader_epochs().epoch_for_offset(had.end - 1);
  if (epoch && had.last_epoch != kNoLeaderEpoch && *epoch != had.last_epoch)
    return fmt::format("{} has another record at offset {}", log.directory(), had.end.value - 1);
  return {};
}

}  // namespace

CrashWitness::CrashWitness(const Directories& directories, io::Logger& logger) : logger_(&logger) {
  const auto open = [&]() -> io::IoStatus {
    TRY_ASSIGN(memory_, directories.front()->files().kept_memory(directories.front()->root()));
    return memory_->pages() == 0 ? memory_->add_page() : io::IoStatus();
  };
  if (const auto opened = open(); !opened) {
    disable(opened.error());
    return;
  }
  if (!std::ranges::all_of(directories, [](const auto& each) { return each->clean_shutdown(); })) {
    const auto claim = read_claim(directories);
    if (claim) return;
    if (std::ranges::any_of(directories, [](const auto& each) { return !each->found().empty(); }))
      logger.info("log", "the last stop counts as unclean: " + claim.error().message);
  }
  if (!follows_process_crash_) expected_.clear();
  take_over();  // now, because the kernel reports a write-back error only once
}

io::IoResult<int64_t> CrashWitness::fingerprint(io::FileSystem& files,
                                                const std::vector<std::string>& roots) {
  std::string text(kWitnessLayout);
  for (const std::string& root : roots) {
    TRY_ASSIGN(const std::string identity, files.identity(fmt::format("{}/{}", root, kMetaPropertiesFile)));
    text += "\n" + identity;
  }
  return static_cast<int64_t>(std::hash<std::string>()(text));
}

io::IoStatus CrashWitness::read_claim(const Directories& directories) {
  const io::KeptMemory::Page& header = memory_->page(0);
  if (header[kWitnessEpochWord] <= 0)
    return no_claim(
        "the machine or container was restarted, the directory is a copy, or the last process was still "
        "starting or had a disk error");
  io::FileSystem& files = directories.front()->files();
  std::vector<std::string> roots;
  roots.reserve(directories.size());
  std::map<TopicPartition, std::string> paths;
  for (const auto& directory : directories) {
    roots.push_back(directory->root());
    for (const FoundLog& log : directory->found())
      if (log.topic_id && log.parsed.kind == LogDirectoryKind::kLog)
        paths[{*log.topic_id, log.parsed.partition}] = directory->path_of(log.name);
  }
  TRY_ASSIGN(const int64_t now, fingerprint(files, roots));
  if (now != header[kWitnessFingerprintWord])
    return no_claim("a log directory was remounted, restored, added or removed");

  std::string loss;
  for (size_t i = 1; i < memory_->pages() * kWitnessSlotsPerPage; ++i) {
    const WitnessSlot slot = slot_at(i);
    if (slot.has_failed()) return no_claim("the last process had a disk error");
    const TopicPartition id{slot.topic_id(), slot.partition()};
    const LogExtent extent = slot.extent();
    if (extent.end == Offset(0) || is_planted(PlantedBug::kWitnessExpectsNoLog)) continue;
    expected_[id] = {extent, slot.high_watermark()};
    const auto path = paths.find(id);
    if (path == paths.end()) {
      loss = fmt::format("partition {} of the topic with id {} is missing", id.partition.value,
                         id.topic_id.text());
      continue;
    }
    TRY_ASSIGN(const int64_t bytes, written_segment_bytes(files, path->second));
    if (bytes < extent.bytes)
      loss = fmt::format("{} has only {} of {} bytes", path->second, bytes, extent.bytes);
  }
  follows_process_crash_ = true;
  if (!loss.empty()) return no_claim(std::move(loss));
  claimed_ = BrokerEpoch(header[kWitnessEpochWord] - 1);
  return {};
}

LogExtent CrashWitness::extent_before_crash(const TopicPartition& id) const {
  const auto entry = expected_.find(id);
  if (entry == expected_.end()) return {};
  const auto& [extent, high_watermark] = entry->second;
  return extent;
}

std::string CrashWitness::testify(const TopicPartition& id, const Log* log, ReplicaEvidence& evidence) {
  const auto entry = expected_.extract(id);
  if (!entry) return {};
  const auto& [had, high_watermark] = entry.mapped();
  evidence.witnessed_end = had.end;
  evidence.witnessed_high_watermark = high_watermark;
  std::string difference = log ? difference_from(had, *log) : "";
  evidence.differs_from_witness = !difference.empty();
  return difference;
}

WitnessSlot CrashWitness::slot_for(const std::string& name, const TopicPartition& id) {
  take_over();
  if (!memory_) return {};
  if (!slots_.contains(name)) {
    if (free_slots_.empty()) free_slots_.push_back(slots_.size() + 1);
    slots_[name] = free_slots_.back();
    free_slots_.pop_back();
  }
  const size_t index = slots_.at(name);
  if (index / kWitnessSlotsPerPage == memory_->pages()) {
    if (const auto added = memory_->add_page(); !added) {
      disable(added.error());
      return {};
    }
  }
  WitnessSlot slot = slot_at(index);
  slot.assign(id.topic_id, id.partition);
  return slot;
}

void CrashWitness::forget(const std::string& name) {
  const auto entry = slots_.extract(name);
  if (!entry || !memory_) return;
  slot_at(entry.mapped()).note({});
  free_slots_.push_back(entry.mapped());
}

void CrashWitness::set_fingerprint(const io::IoResult<int64_t>& fingerprint) {
  take_over();
  if (!memory_) return;
  if (!fingerprint) return disable(fingerprint.error());
  memory_->page(0)[kWitnessFingerprintWord] = *fingerprint;
}

void CrashWitness::arm(BrokerEpoch epoch) {
  if (!memory_) return;
  ASSERT(taken_over_, "armed means complete");
  store_epoch(epoch);
}

void CrashWitness::spoil(const std::string& why) {
  why_spoiled_ = why;
  taken_over_ = true;
  close();
}

void CrashWitness::close() {
  if (!memory_ || !taken_over_) return;
  if (memory_->pages() > 0) store_epoch(BrokerEpoch(-1));
  std::exchange(memory_, nullptr)->discard();
}

void CrashWitness::take_over() {
  if (std::exchange(taken_over_, true) || !memory_) return;
  store_epoch(BrokerEpoch(-1));
  for (size_t i = 0; i < memory_->pages(); ++i) memory_->page(i).fill(0);
}

void CrashWitness::disable(const io::IoError& error) {
  logger_->info("log", "a crash of this process will count as unclean: " + error.message);
  taken_over_ = true;
  close();
}

void CrashWitness::store_epoch(BrokerEpoch epoch) {
  volatile int64_t& word = memory_->page(0)[kWitnessEpochWord];
  word = epoch.value + 1;
}

WitnessSlot CrashWitness::slot_at(size_t index) const {
  io::KeptMemory::Page& page = memory_->page(index / kWitnessSlotsPerPage);
  return WitnessSlot(
      std::shared_ptr<int64_t>(memory_, &page[index % kWitnessSlotsPerPage * WitnessSlot::kWords]));
}

}  // namespace moldau
