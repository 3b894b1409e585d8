#include "tiered/read/block_cache.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/assert.h"
#include "base/simulation_hooks.h"
#include "log/state/checkpoint_files.h"

namespace moldau::tiered {
namespace {

constexpr int64_t kDefaultCacheBytes = int64_t{10} << 30;
constexpr int64_t kCacheMemoryBytes = 24 << 20;
constexpr size_t kMaxCachedBlocks = 8192;  // on each shelf
constexpr size_t kMaxBlocksPassedOnce = 16;
constexpr Duration kDiskSuspension = std::chrono::seconds(10);
constexpr Duration kReadersPause =
    std::chrono::seconds(1);  // a reader that stays away longer loses its place
constexpr Duration kLongestTurn = std::chrono::seconds(5);
constexpr size_t kMaxTurns = 256;

std::string cache_directory(const std::string& log_directory) {
  return log_directory + "/remote-log-index-cache";
}

void remove_cache_files(io::FileSystem& files, const std::vector<std::string>& paths) {
  for (const std::string& path : paths) (void)files.remove(path);  // the next start removes what is left
}

io::IoStatus write_cache_file(io::FileSystem& files, const std::string& log_directory,
                              const std::string& path, Bytes bytes) {
  auto file = files.open(path, io::OpenMode::kTruncate);
  // A log directory that has vanished must not be created again.
  if (!file && files.exists(fmt::format("{}/{}", log_directory, kMetaPropertiesFile)).value_or(false)) {
    TRY(files.create_directories(cache_directory(log_directory)));
    file = files.open(path, io::OpenMode::kTruncate);
  }
  if (!file) return std::unexpected(file.error());
  auto written = (*file)->write_at(0, bytes);
  if (!written) (void)files.remove(path);
  return written;
}

}  // namespace

void BlockCache::start(std::vector<std::string> log_directories, std::optional<int64_t> limit) {
  using Choice = std::pair<std::string, io::DiskSpace>;
  runtime_.tier_pool().call(
      runtime_.tier_lane(),
      [&files = runtime_.files(), directories = std::move(log_directories)] {
        Choice best{"", {0, -1}};
        for (const std::string& directory : directories) {
          if (!files.remove_all(cache_directory(directory))) continue;
          const auto space = files.space(directory);
          if (space && space->usable_bytes > best.second.usable_bytes) best = {directory, *space};
        }
        return best;
      },
      lifetime_.guard([this, limit](const Choice& best) {
        if (best.first.empty()) return;
        log_directory_ = best.first;
        if (reserves_) reserve_ = reserves_->reserve_of(cache_directory(log_directory_));
        limit_ = limit.value_or(std::min(kDefaultCacheBytes, best.second.total_bytes / 10));
      }));
}

void BlockCache::close() {
  lifetime_.end();
  spare_buffers_.close();
}

// The cache gives way before the logs have to.
int64_t BlockCache::spare_disk_bytes() const {
  if (!reserve_) return limit_;
  const int64_t usable = reserve_->space().usable_bytes;
  return usable - 3 * std::min(reserve_->reserve_bytes(), reserve_->space().total_bytes);
}

bool BlockCache::uses_disk(int64_t bytes) const {
  return bytes <= std::min(limit_, disk_.bytes + spare_disk_bytes()) - transit_bytes_ &&
         runtime_.clock().now() >= suspended_until_;
}

bool BlockCache::has_room_for_prefetch(int64_t bytes) const {
  if (std::ranges::any_of(turns_,
                          [now = runtime_.clock().now()](const Turn& turn) { return turn.expires > now; }))
    return false;
  if (uses_disk(4 * (disk_.unread_bytes + bytes))) return true;
  return disk_.bytes == 0 &&
         2 * (std::max(memory_.unread_bytes, busy_bytes(memory_)) + bytes) <= kCacheMemoryBytes;
}

int64_t BlockCache::busy_bytes(const Shelf& shelf) const {
  const Instant now = runtime_.clock().now();
  int64_t bytes = 0;
  for (const auto& [key, entry] : entries_)
    if (entry.busy_until > now && entry.block->path.empty() == (&shelf == &memory_))
      bytes += entry.block->size;
  return bytes;
}

BlockKey BlockCache::next_victim(const Shelf& shelf) const {
  const Instant now = runtime_.clock().now();
  const auto idle = std::ranges::find_if(
      shelf.order, [&](const BlockKey& key) { return entries_.at(key).busy_until <= now; });
  return idle == shelf.order.end() ? shelf.order.front() : *idle;
}

bool BlockCache::take_turn(const BlockKey& key, int64_t bytes, int64_t loading_bytes) {
  const Instant now = runtime_.clock().now();
  std::erase_if(turns_, [&](const Turn& turn) { return turn.expires <= now && turn.key != key; });
  const bool on_disk = uses_disk(bytes);
  const int64_t room = on_disk ? std::min(limit_, disk_.bytes + spare_disk_bytes()) : kCacheMemoryBytes;
  int64_t taken = loading_bytes + busy_bytes(on_disk ? disk_ : memory_);
  auto own = turns_.begin();
  for (; own != turns_.end() && own->key != key; ++own) taken += own->bytes;
  if (taken == 0 || taken + bytes <= room) {
    if (own != turns_.end()) turns_.erase(own);
    return true;
  }
  if (own != turns_.end())
    own->expires = now + kReadersPause;
  else if (turns_.size() < kMaxTurns)
    turns_.push_back({key, bytes, now + kReadersPause});
  return false;
}

io::BlockingPool& BlockCache::pool_of(const Block& block) const {
  return block.path.empty() ? runtime_.pool() : runtime_.directory_pool(log_directory_);
}

void BlockCache::suspend_disk(std::string_view why) {
  suspended_until_ = runtime_.clock().now() + kDiskSuspension;
  runtime_.logger().limited(io::Level::kWarn, "tiered",
                            fmt::format("remote reads bypass the disk cache for a while: {}", why));
}

std::shared_ptr<const Block> BlockCache::use(const BlockKey& key) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return nullptr;
  Entry& entry = found->second;
  Shelf& shelf = shelf_of(*entry.block);
  shelf.order.splice(shelf.order.end(), shelf.order, entry.place);
  if (std::exchange(entry.unread, false)) shelf.unread_bytes -= entry.block->size;
  entry.busy_until = std::min(runtime_.clock().now() + kReadersPause, entry.added_at + kLongestTurn);
  return entry.block;
}

void BlockCache::put(const BlockKey& key, Block block, io::Task done) {
  if (!uses_disk(block.size)) {
    insert(key, std::move(block));
    return done();
  }
  Victims victims;
  const int64_t room = std::min(limit_, disk_.bytes + spare_disk_bytes());
  while (!disk_.order.empty() && (disk_bytes() + block.size > room || disk_.order.size() >= kMaxCachedBlocks))
    evict(next_victim(disk_), victims);
  const int64_t reserved = std::max(victims.bytes, block.size);
  transit_bytes_ += reserved;
  ASSERT(disk_bytes() <= limit_, "BoundedCache");
  block.path = fmt::format("{}/{}.tmp", cache_directory(log_directory_), ++last_file_);
  const auto shared = std::make_shared<Block>(std::move(block));
  runtime_.tier_pool().call(
      runtime_.tier_lane(),
      [&files = runtime_.files(), directory = log_directory_, shared, paths = std::move(victims.paths)] {
        remove_cache_files(files, paths);
        return write_cache_file(files, directory, shared->path, as_bytes(shared->bytes));
      },
      lifetime_.guard(
          [this, key, shared, reserved, done = std::move(done)](const io::IoStatus& written) mutable {
            transit_bytes_ -= reserved;
            if (written)
              spare_buffers_.keep(runtime_.tier_lane(), std::exchange(shared->bytes, {}));
            else
              shared->path.clear(), suspend_disk(written.error().message);
            insert(key, std::move(*shared));
            done();
          }));
}

void BlockCache::insert(const BlockKey& key, Block block) {
  Victims victims;
  if (contains(key)) evict(key, victims);
  while (block.path.empty() && !memory_.order.empty() &&
         (memory_.bytes + block.size > kCacheMemoryBytes || memory_.order.size() >= kMaxCachedBlocks))
    evict(next_victim(memory_), victims);
  remove_files(std::move(victims));
  Shelf& shelf = shelf_of(block);
  shelf.bytes += block.size;
  shelf.unread_bytes += block.size;
  const Instant now = runtime_.clock().now();
  entries_[key] = {std::make_shared<Block>(std::move(block)), shelf.order.insert(shelf.order.end(), key),
                   true, now, now + kReadersPause};
}

void BlockCache::evict(BlockKey key, Victims& victims) {
  const Entry entry = std::move(entries_.extract(key).mapped());
  const Block& block = *entry.block;
  Shelf& shelf = shelf_of(block);
  shelf.order.erase(entry.place);
  shelf.bytes -= block.size;
  if (entry.unread) shelf.unread_bytes -= block.size;
  if (block.path.empty()) return;
  victims.paths.push_back(block.path);
  victims.bytes += block.size;
}

void BlockCache::remove_files(Victims victims) {
  if (victims.paths.empty()) return;
  transit_bytes_ += victims.bytes;
  runtime_.tier_pool().run(
      runtime_.tier_lane(),
      [&files = runtime_.files(), paths = std::move(victims.paths), reserve = reserve_] {
        remove_cache_files(files, paths);
        if (reserve) (void)reserve->measure();
      },
      lifetime_.guard([this, bytes = victims.bytes] { transit_bytes_ -= bytes; }));
}

void BlockCache::note_passed(const BlockKey& key) {
  if (const auto found = entries_.find(key); found != entries_.end()) found->second.busy_until = {};
  if (passed_.size() >= kMaxCachedBlocks) passed_.clear();
  passed_once_.remove(key);
  if (passed_.insert(key).second) passed_once_.push_back(key);
  if (passed_once_.size() <= internal_limit("tier: blocks passed once", kMaxBlocksPassedOnce)) return;
  Victims victims;
  if (contains(passed_once_.front())) evict(passed_once_.front(), victims);
  passed_once_.pop_front();
  remove_files(std::move(victims));
}

void BlockCache::erase(const Uuid& segment) {
  Victims victims;
  for (auto at = entries_.lower_bound({segment, 0}); at != entries_.end() && at->first.segment == segment;)
    evict((at++)->first, victims);
  remove_files(std::move(victims));
}

void BlockCache::erase_unreadable(const BlockKey& key, const Block& block) {
  const auto found = entries_.find(key);
  if (found == entries_.end() || found->second.block.get() != &block) return;  // evicted during the read
  suspend_disk(block.path + " is unreadable or damaged");
  Victims victims;
  evict(key, victims);
  remove_files(std::move(victims));
}

void BlockCache::shrink() {
  Victims victims;
  while (!disk_.order.empty() && spare_disk_bytes() + victims.bytes < 0) evict(disk_.order.front(), victims);
  remove_files(std::move(victims));
}

}  // namespace moldau::tiered
