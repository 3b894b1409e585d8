// ReservingFileSystem: the file system as a node's parts see it. It applies each directory's DiskReserve to the writes below it:
// it counts them, stops copies at their limit, and repeats an urgent call that has found the disk full with space from the
// reserve file. Any thread may call it.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "io/reserve/disk_reserve.h"

namespace moldau::io {

struct WriteRule {
  Urgency urgency = Urgency::kNone;
  int64_t max_urgent_bytes = INT64_MAX;  // a larger write has no urgency
  std::optional<SpaceUse> use = {};      // a write fails unless the reserve admits this use
  bool is_metadata_log = false;
  // These apply where the file system favors root.
  int64_t ahead_bytes = 0;  // at least so many stay allocated behind the last write
  bool takes_spare = false;
};

class ReservingFileSystem final : public FileSystem {
 public:
  using Rules = std::function<WriteRule(std::string_view relative_path)>;

  ReservingFileSystem(FileSystem& inner, const std::vector<std::string>& directories, int64_t reserve_bytes,
                      Rules rules);

  const std::vector<std::shared_ptr<DiskReserve>>& reserves() const { return reserves_; }
  std::shared_ptr<DiskReserve> reserve_of(std::string_view path) const;  // null: outside the directories
  bool admits(std::string_view path, SpaceUse use) const;

  IoResult<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override;
  IoResult<DiskSpace> space(const std::string& path) override;
  IoStatus create_directories(const std::string& path) override;
  IoStatus rename(const std::string& from, const std::string& to) override;
  IoResult<std::unique_ptr<FileLock>> lock(const std::string& path) override;

  IoResult<bool> exists(const std::string& path) override { return inner_.exists(path); }
  IoResult<FileStatus> status(const std::string& path) override { return inner_.status(path); }
  IoStatus set_modified(const std::string& path, WallMs modified_ms) override {
    return inner_.set_modified(path, modified_ms);
  }
  IoResult<std::vector<DirectoryEntry>> list(const std::string& directory) override {
    return inner_.list(directory);
  }
  IoStatus remove(const std::string& path) override { return inner_.remove(path); }
  IoStatus remove_all(const std::string& path) override { return inner_.remove_all(path); }
  IoStatus sync_dir(const std::string& directory) override { return inner_.sync_dir(directory); }
  IoResult<std::shared_ptr<KeptMemory>> kept_memory(const std::string& directory) override {
    return inner_.kept_memory(directory);
  }
  IoResult<std::string> identity(const std::string& path) override { return inner_.identity(path); }
  IoStatus check_write_back(const std::string& path) override { return inner_.check_write_back(path); }
  std::unique_ptr<Volume> open_volume(const std::string& directory, size_t syncs, Sharing sharing) override {
    return inner_.open_volume(directory, syncs, sharing);
  }
  size_t min_shared_syncs() const override { return inner_.min_shared_syncs(); }
  size_t usable_threads(size_t wanted) const override { return inner_.usable_threads(wanted); }

 private:
  WriteRule rule_of(const DiskReserve& reserve, std::string_view path) const;
  template <class Call>
  auto add_name(const std::string& path, const Call& call);

  FileSystem& inner_;
  Rules rules_;
  std::shared_ptr<SpeculativeSpace> speculative_ = std::make_shared<SpeculativeSpace>();
  std::vector<std::shared_ptr<DiskReserve>> reserves_;
};

}  // namespace moldau::io
