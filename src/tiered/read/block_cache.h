// BlockCache: downloaded blocks, as files in one log directory. While that disk is nearly full or failing, a few stay in memory.
// Kafka and older releases ignore the cache's directory, and Kafka deletes the files because they end in .tmp.
//
// Invariants
//   BoundedCache  the files, with those being written or removed, never exceed the limit
// Owner: the tier lane.
#pragma once
#include <list>
#include <map>
#include <set>

#include "io/lifetime.h"
#include "io/reserve/reserving_file_system.h"
#include "io/runtime.h"
#include "tiered/read/block.h"
#include "tiered/read/spare_buffers.h"

namespace moldau::tiered {

struct BlockKey {
  Uuid segment;
  int64_t position = 0;
  auto operator<=>(const BlockKey&) const = default;
};

class BlockCache {
 public:
  BlockCache(io::Runtime& runtime, const io::ReservingFileSystem* reserves)
      : runtime_(runtime), reserves_(reserves) {}

  // Deletes the files of an earlier run, and chooses the directory with the most free space.
  void start(std::vector<std::string> log_directories, std::optional<int64_t> limit);
  void close();
  SpareBuffers& spare_buffers() { return spare_buffers_; }

  bool contains(const BlockKey& key) const { return entries_.contains(key); }
  std::shared_ptr<const Block> use(const BlockKey& key);  // or null
  // The block is in the cache when `done` runs, which may be at once.
  void put(const BlockKey& key, Block block, io::Task done);
  // A reader has reached the block's end. Unless that happens twice, the block soon goes, usually before it reaches the device.
  void note_passed(const BlockKey& key);
  void erase(const Uuid& segment);
  void erase_unreadable(const BlockKey& key, const Block& block);
  // Gives space back to a disk that nears its reserve.
  void shrink();

  // False if that many more unread bytes might be evicted before they are read.
  bool has_room_for_prefetch(int64_t bytes) const;
  // Whether a block may be downloaded beside `loading_bytes` of others, without evicting one that is being read. If not, ask again
  // soon: blocks take turns in the order of their first call.
  bool take_turn(const BlockKey& key, int64_t bytes, int64_t loading_bytes);
  io::BlockingPool& pool_of(const Block& block) const;
  int64_t disk_bytes() const { return disk_.bytes + transit_bytes_; }
  int64_t limit() const { return limit_; }

 private:
  struct Shelf {
    std::list<BlockKey> order;  // least recently used first
    int64_t bytes = 0;
    int64_t unread_bytes = 0;
  };
  struct Entry {
    std::shared_ptr<const Block> block;
    std::list<BlockKey>::iterator place;
    bool unread = true;
    Instant added_at{};
    Instant busy_until{};  // a reader is expected to return for the rest
  };
  struct Turn {
    BlockKey key;
    int64_t bytes = 0;
    Instant expires;
  };
  struct Victims {
    std::vector<std::string> paths;
    int64_t bytes = 0;
  };

  Shelf& shelf_of(const Block& block) { return block.path.empty() ? memory_ : disk_; }
  int64_t spare_disk_bytes() const;
  bool uses_disk(int64_t bytes) const;
  int64_t busy_bytes(const Shelf& shelf) const;
  BlockKey next_victim(const Shelf& shelf) const;
  void suspend_disk(std::string_view why);
  void insert(const BlockKey& key, Block block);
  void evict(BlockKey key, Victims& victims);
  void remove_files(Victims victims);

  io::Runtime& runtime_;
  const io::ReservingFileSystem* reserves_;
  std::string log_directory_;
  std::shared_ptr<io::DiskReserve> reserve_;
  int64_t limit_ = 0;
  std::map<BlockKey, Entry> entries_;
  Shelf disk_, memory_;
  std::list<Turn> turns_;
  std::set<BlockKey> passed_;        // also blocks that have gone
  std::list<BlockKey> passed_once_;  // oldest first
  int64_t transit_bytes_ = 0;        // of files that are being written or removed
  uint64_t last_file_ = 0;
  Instant suspended_until_{};
  SpareBuffers spare_buffers_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::tiered
