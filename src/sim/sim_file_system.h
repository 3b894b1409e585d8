// SimFileSystem: a disk in memory that forgets what POSIX allows a disk to forget, and breaks when it is told
// to. It outlives the process that uses it: power_loss() and process_kill() end that process's handles and
// locks, and the next process opens the same disk.
//
//   D1  content and size of a file survive a power loss after File::sync, and only then for certain
//   D2  a name (created, renamed, removed) survives after sync_dir of its directory; a rename after sync_dir
//   of the new
//       name's directory. A rename is never half done.
//   D3  changes that touch the same name survive in their order, changes of different names in any
//   D4  process_kill() loses nothing, but what was unsynced still is. Only power_loss() ends the kept memory
//   D5  a handle from before a crash fails every call and changes nothing
//   D6  equal seeds and equal calls give equal disks
//
// One thread. Not synced means: seeded mixture per sector (sim_inode.h), per name (here).
#pragma once
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "io/file_system.h"
#include "sim/disk_fault.h"
#include "sim/sim_inode.h"
#include "sim/sim_names.h"

namespace moldau::sim {

inline constexpr int kColdBySeed = -1;  // never, sometimes or always

struct SimDiskOptions {
  int64_t capacity_bytes = int64_t{1} << 40;
  int cold_percent = 0;    // how often cached() says no
  int volume_percent = 0;  // how often open_volume() succeeds
  int process_id = 4121;   // whom a busy lock names
};

class SimKeptMemory;

class SimFileSystem final : public io::FileSystem {
 public:
  explicit SimFileSystem(uint64_t seed, SimDiskOptions options = {});
  ~SimFileSystem() override;

  io::IoResult<std::shared_ptr<io::File>> open(const std::string& path, io::OpenMode mode) override;
  io::IoResult<bool> exists(const std::string& path) override;
  io::IoResult<io::FileStatus> status(const std::string& path) override;
  io::IoStatus set_modified(const std::string& path, WallMs modified_ms) override;
  io::IoResult<std::vector<io::DirectoryEntry>> list(const std::string& directory) override;
  io::IoStatus create_directories(const std::string& path) override;
  io::IoStatus rename(const std::string& from, const std::string& to) override;
  io::IoStatus remove(const std::string& path) override;
  io::IoStatus remove_all(const std::string& path) override;
  io::IoStatus sync_dir(const std::string& directory) override;
  io::IoResult<std::unique_ptr<io::FileLock>> lock(const std::string& path) override;
  io::IoResult<io::DiskSpace> space(const std::string& path) override;
  io::IoResult<std::shared_ptr<io::KeptMemory>> kept_memory(const std::string& directory) override;
  io::IoResult<std::string> identity(const std::string& path) override;
  io::IoStatus check_write_back(const std::string& path) override;
  // The volume is that directory alone, so its sync makes as little durable as it may.
  std::unique_ptr<io::Volume> open_volume(const std::string& directory, size_t syncs,
                                          io::Sharing sharing) override;
  size_t min_shared_syncs() const override { return options_.volume_percent > 0 ? 1 : SIZE_MAX; }
  size_t usable_threads(size_t /*wanted*/) const override { return 1; }

  // The source of modification times. Without one they are 0.
  void set_clock(std::function<WallMs()> clock) { clock_ = std::move(clock); }

  // Crashes of the process that uses the disk. Faults that were injected stay.
  void power_loss(Loss loss = Loss::kSeeded);
  void process_kill();
  // The process is as good as dead, its code still runs: every call fails until one of the two above.
  void freeze() { frozen_ = true, detach_kept_memory(); }
  // Changes every identity() and loses nothing: the next process cannot tell that from a power loss.
  void remount() { ++remounts_; }
  // The disk as it is, unsynced changes included, without handles, locks, faults, counts and observers.
  std::unique_ptr<SimFileSystem> clone(uint64_t seed) const;
  // The disk as a power loss at this moment would leave it; this one isn't disturbed.
  std::unique_ptr<SimFileSystem> after_power_loss(uint64_t seed, Loss loss = Loss::kSeeded) const;

  // Faults.
  void inject(DiskFault fault) { faults_.push_back(std::move(fault)); }
  void clear_faults() { faults_.clear(), out_of_descriptors_.reset(); }
  // Calls that need a descriptor fail with kTooMany, except for paths that contain `spared`; nullopt ends that.
  void set_out_of_descriptors(std::optional<std::string> spared) { out_of_descriptors_ = std::move(spared); }
  // The kernel fails to write the file's dirty pages back. See SimInode::fail_write_back.
  void fail_write_back(const std::string& path);
  // The page cache loses the file's clean pages: reads show what the disk holds. The file must not be dirty.
  void drop_cache(const std::string& path);
  void set_capacity(int64_t bytes) { options_.capacity_bytes = bytes; }
  // Damage on the platter, whatever was synced. The file must exist and be that long.
  void flip_bit(const std::string& path, int64_t position, int bit = 0);
  void zero(const std::string& path, int64_t position, int64_t length);
  // What another program does. These calls are durable at once, are not counted, and meet no fault.
  void erase(const std::string& path);  // a file or a whole directory; open handles keep working
  void overwrite(const std::string& path, PagedBytes content);      // in place; creates a missing file
  void make_unreadable(const std::string& path, int64_t position);  // that block, until all of it is written
  void evict(const std::string& path);                              // from now on, the file is never cached
  // Between two processes: mounts the directory as `copy` shows it, with the same inode numbers and times.
  void mount(const std::string& directory, const SimFileSystem& copy);

  // Observation. An observer runs before each counted call takes effect; it may clone or freeze, not crash.
  int64_t calls(DiskCall call) const { return calls_[static_cast<size_t>(call)]; }
  int64_t calls() const;
  using Observer = std::function<void(DiskCall, const std::string& path)>;
  void observe(Observer observer) { observers_.push_back(std::move(observer)); }
  int64_t power_losses() const { return power_losses_; }
  int64_t mounts() const { return power_losses_ + remounts_; }
  int64_t used_bytes() const { return *used_bytes_; }
  // A file's bytes as processes see them, for checks. Not counted; null: there is no such file.
  const PagedBytes* content(const std::string& path) const { return file_content(root_, path); }
  // The paths of all files in the directory and its subdirectories, sorted by directory and name. Not counted.
  std::vector<std::string> files_below(const std::string& directory) const {
    return file_paths_below(root_, directory);
  }
  // One line a file or directory, sorted: "/t-0/00.log 512" or "/t-0/". Not counted.
  std::string tree() const { return tree_listing(root_); }
  // Of all names and contents.
  uint64_t digest() const { return tree_digest(root_); }

 private:
  friend class SimFile;
  friend class SimFileLock;
  friend class SimVolume;
  using Node = std::shared_ptr<SimInode>;
  struct Session {                  // one process's use of the disk
    SimFileSystem* disk = nullptr;  // null: the process is gone
  };
  using Place = NamePlace;
  enum class Verdict { kGo, kPretend };

  io::IoResult<Verdict> enter(DiskCall call, const std::string& path);
  Node find(const std::string& path) const { return find_node(root_, path); }
  Node make_node(bool is_directory);
  void touch(SimInode& node) const { node.modified_ms = clock_ ? clock_() : 0; }
  void end_session();
  void detach_kept_memory();
  io::IoStatus remove_tree(const Place& at, const std::string& path);

  SimDiskOptions options_;
  Prng crash_prng_;
  Prng cold_prng_;
  Prng fault_prng_;
  std::shared_ptr<int64_t> used_bytes_ = std::make_shared<int64_t>(0);
  uint64_t next_inode_ = 1;
  Node root_;
  PendingNames names_;
  std::shared_ptr<Session> session_;
  std::set<uint64_t> locked_;  // inodes
  std::vector<DiskFault> faults_;
  std::optional<std::string> out_of_descriptors_;
  std::function<WallMs()> clock_;
  std::array<int64_t, kDiskCallNames.size()> calls_{};
  std::vector<Observer> observers_;
  int64_t power_losses_ = 0;
  int64_t remounts_ = 0;
  int64_t failed_write_backs_ = 0;
  std::map<std::string, std::shared_ptr<SimKeptMemory>> kept_;  // by directory
  std::set<uint64_t> unreported_write_backs_;                   // inodes
  bool frozen_ = false;
};

}  // namespace moldau::sim
