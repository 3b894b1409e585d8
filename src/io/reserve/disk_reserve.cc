#include "io/reserve/disk_reserve.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace moldau::io {
namespace {

constexpr int64_t kDiskBlock = 4096;
constexpr int64_t kMinReserveFile = 256 << 10, kMaxReserveFile = 64 << 20;
constexpr int64_t kReserveFileStep = 64 << 10;
constexpr int64_t kReleaseMargin = 2 * kDiskBlock;  // for the file system's own structures
constexpr int kSpareFiles = 32;
constexpr int64_t kSpareFileBytes = 16 << 10;

int64_t whole_blocks(int64_t bytes) {
  return (bytes + kDiskBlock - 1) / kDiskBlock * kDiskBlock;
}

// Zeros would take no space on a file system that compresses or deduplicates.
IoStatus append_noise(File& file, int64_t position, int64_t bytes) {
  std::vector<uint64_t> words(static_cast<size_t>(bytes) / sizeof(uint64_t) + 1);
  uint64_t state = static_cast<uint64_t>(position) + 0x9e3779b97f4a7c15;
  for (uint64_t& word : words) {
    state ^= state << 13;
    state ^= state >> 7;
    state ^= state << 17;
    word = state;
  }
  return file.write_at(position,
                       Bytes(reinterpret_cast<const uint8_t*>(words.data()), static_cast<size_t>(bytes)));
}

}  // namespace

int64_t automatic_reserve_bytes(int64_t total_bytes) {
  return std::min(total_bytes / 8, std::max<int64_t>(256 << 20, total_bytes / 1000));
}

int64_t reserve_file_bytes(int64_t reserve_bytes, int64_t replicas, int64_t log_bytes) {
  if (reserve_bytes == 0) return 0;
  const int64_t wanted = kMinReserveFile + replicas * 4 * kDiskBlock + log_bytes / 8;
  const int64_t limit = std::clamp(reserve_bytes / 4, kMinReserveFile, kMaxReserveFile);
  return std::min(wanted, limit) / kReserveFileStep * kReserveFileStep;
}

DiskReserve::DiskReserve(FileSystem& files, std::string directory, int64_t configured_bytes,
                         std::shared_ptr<SpeculativeSpace> speculative)
    : files_(files),
      directory_(std::move(directory)),
      file_path_(directory_ + "/" + std::string(kReserveFile)),
      speculative_(std::move(speculative)),
      configured_(configured_bytes) {}

int64_t DiskReserve::reserve_bytes() const {
  const int64_t total = total_, configured = configured_;
  // Some file systems report no size, and so get no reserve.
  return configured == kAutomaticReserve ? automatic_reserve_bytes(total) : std::min(configured, total);
}

IoStatus DiskReserve::measure() {
  unmeasured_bytes_ = 0;
  TRY_ASSIGN(const DiskSpace space, files_.space(directory_));
  // With plenty of space, the count of the last probe is good enough.
  if (space.usable_bytes / 4 < reserve_bytes()) speculative_->count(files_, directory_, space.volume);
  // First, so that the first measurement never looks like a full disk.
  usable_ = std::min(space.usable_bytes + speculative_->bytes_on(space.volume), space.total_bytes);
  total_ = space.total_bytes;
  favors_root_ = space.favors_root;
  return {};
}

void DiskReserve::note_write(const std::string& path, int64_t position, int64_t bytes) {
  const int64_t grown = whole_blocks(position + bytes) - whole_blocks(position);
  if (grown == 0) return;
  const int64_t reserve = reserve_bytes();
  if (reserve <= 0) return;
  speculative_->note_write(directory_, path, position, bytes);
  const int64_t unmeasured = unmeasured_bytes_ += grown;
  if (unmeasured >= reserve / 16) (void)measure();  // BoundedOvershoot
}

bool DiskReserve::release(Urgency urgency, int64_t bytes) {
  if (urgency == Urgency::kNone) return false;
  const std::lock_guard lock(file_mutex_);
  const auto file = files_.open(file_path_, OpenMode::kReadWrite);
  if (!file) return false;
  const int64_t size = (*file)->size().value_or(0);
  full_file_bytes_ = std::max({full_file_bytes_, size, kMinReserveFile});
  int64_t kept = 0;  // LastBytesFreeSpace
  if (urgency == Urgency::kPartition) kept = full_file_bytes_ / 2;
  if (urgency == Urgency::kNode) kept = full_file_bytes_ / 8;
  const int64_t left = size - whole_blocks(bytes);
  return size > kept && left >= kept && (*file)->truncate(std::max(kept, left - kReleaseMargin));
}

std::string DiskReserve::spare_path(int number) const {
  return file_path_ + "." + std::to_string(number);
}

bool DiskReserve::take_spare(const std::string& path) {
  if (!measure() || !favors_root_ || usable_ > 0) return false;
  has_all_spares_ = false;
  for (int i = 0; i < kSpareFiles; ++i)
    if (files_.rename(spare_path(i), path)) return true;
  return false;
}

IoStatus DiskReserve::keep_spares(bool wanted) {
  if (!favors_root_ || has_all_spares_ == wanted || !admits(SpaceUse::kReplication)) return {};
  for (int i = 0; i < kSpareFiles; ++i) {
    if (wanted) {
      TRY_ASSIGN(const auto spare, files_.open(spare_path(i), OpenMode::kCreate));
      spare->allocate(0, kSpareFileBytes);
    } else {
      TRY(files_.remove_all(spare_path(i)));
    }
  }
  has_all_spares_ = wanted;
  return {};
}

IoStatus DiskReserve::resize_file(int64_t bytes) {
  TRY(keep_spares(bytes > 0));
  TRY_ASSIGN(const auto file, files_.open(file_path_, OpenMode::kCreate));
  for (;;) {
    const std::lock_guard lock(file_mutex_);  // for one step at a time: a lane may wait for it
    TRY_ASSIGN(const int64_t size, file->size());
    if (size >= bytes) {
      // On a full disk the space might not come back.
      if (bytes > 0 && (size <= 2 * bytes || is_full())) return {};
      full_file_bytes_ = bytes;
      return size == bytes ? IoStatus() : file->truncate(bytes);
    }
    const int64_t step = std::min(kReserveFileStep, bytes - size);
    TRY(measure());
    if (usable_ - step < reserve_bytes() / 2) return {};
    file->allocate(size, step);  // as an extent of its own: btrfs frees only whole ones
    TRY(append_noise(*file, size, step));
  }
}

IoStatus DiskReserve::probe() {
  TRY_ASSIGN(const DiskSpace space, files_.space(directory_));
  speculative_->count(files_, directory_, space.volume);
  TRY_ASSIGN(const auto file, files_.open(file_path_, OpenMode::kCreate));
  TRY(file->write_at(0, as_bytes(std::string_view("\n"))));
  return watch_sync([&] { return file->sync(); });
}

}  // namespace moldau::io
