// DiskReserve: the free space of one directory of a node, and what may still use it (docs/internals/disk-space.md).
//
// The reserve is free space that the node's own bulk writes leave alone. The reserve file holds space that other processes
// cannot take; it shrinks when a write that the node depends on finds the disk full.
// Where freed blocks may go to root instead, the directory also has spare files: empty, but with blocks.
//
// Invariants
//   BoundedOvershoot  the space is measured again before the node has written another sixteenth of the reserve
//   LastBytesFreeSpace  a write of a lower Urgency leaves a part of the reserve file to the higher ones
//
// Any thread may call it.
#pragma once
#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "io/file_system.h"
#include "io/reserve/speculative_space.h"

namespace moldau::io {

inline constexpr std::string_view kReserveFile = ".moldau.reserve";
inline constexpr int64_t kAutomaticReserve = -1;

// Each stops at half of the free space at which the one before stops.
enum class SpaceUse : uint8_t { kNewData, kReplication, kCompaction };

enum class Urgency : uint8_t {
  kNone,       // never gets space of the reserve file
  kPartition,  // offset commits, transaction markers, and the small files of a partition
  kNode,       // the metadata log and checkpoints
  kRetention,  // the producer snapshot without which no segment may be deleted
};

int64_t automatic_reserve_bytes(int64_t total_bytes);
int64_t reserve_file_bytes(int64_t reserve_bytes, int64_t replicas, int64_t log_bytes);

class DiskReserve {
 public:
  DiskReserve(FileSystem& files, std::string directory, int64_t configured_bytes,
              std::shared_ptr<SpeculativeSpace> speculative);

  const std::string& directory() const { return directory_; }
  void configure(int64_t bytes) { configured_ = bytes; }  // or kAutomaticReserve

  // As last measured; zeros before that.
  DiskSpace space() const { return {total_, usable_}; }
  int64_t reserve_bytes() const;
  bool admits(SpaceUse use) const { return usable_ >= reserve_bytes() >> static_cast<int>(use); }
  bool is_full() const { return !admits(SpaceUse::kNewData); }
  bool favors_root() const { return favors_root_; }
  // Whether the latest write to the metadata log has found no space, not even in the reserve file.
  bool blocks_metadata() const { return blocks_metadata_; }
  void set_blocks_metadata(bool blocks) { blocks_metadata_ = blocks; }

  // Runs a call that waits for the device. While one is open and no sync ends, the disk is stalled.
  IoStatus watch(const auto& call) {
    ++open_calls_;
    IoStatus done = call();
    --open_calls_;
    return done;
  }
  IoStatus watch_sync(const auto& call) {
    IoStatus done = watch(call);
    ++ended_syncs_;
    return done;
  }
  bool has_open_call() const { return open_calls_ > 0; }
  int64_t ended_syncs() const { return ended_syncs_; }

  // ---- these call the file system

  IoStatus measure();
  void note_write(const std::string& path, int64_t position, int64_t bytes);
  // Shrinks the reserve file for a write of `bytes`. False: it has nothing left for this urgency.
  bool release(Urgency urgency, int64_t bytes);
  // The file grows only while half of the reserve stays free.
  IoStatus resize_file(int64_t bytes);
  // If no block is free, renames a spare file to `path`, which is to be created or emptied.
  bool take_spare(const std::string& path);
  // Writes to the device, which a directory without traffic would otherwise never do.
  IoStatus probe();

 private:
  std::string spare_path(int number) const;
  IoStatus keep_spares(bool wanted);

  FileSystem& files_;
  const std::string directory_;
  const std::string file_path_;
  const std::shared_ptr<SpeculativeSpace> speculative_;  // of all directories of the node
  std::atomic<int64_t> configured_, total_{0}, usable_{0};
  std::atomic<bool> blocks_metadata_{false}, favors_root_{false};
  std::atomic<bool> has_all_spares_{false};
  std::atomic<uint32_t> open_calls_{0}, ended_syncs_{0};
  alignas(64) std::atomic<int64_t> unmeasured_bytes_{0};  // apart from what each append reads
  std::mutex file_mutex_;
  int64_t full_file_bytes_ = 0;  // before release() has shrunk the file
};

}  // namespace moldau::io
