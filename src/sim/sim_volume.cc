// SimFileSystem: one sync for all that lies below a directory.
#include <utility>

#include "sim/sim_file.h"
#include "sim/sim_file_system.h"

namespace moldau::sim {

class SimVolume final : public io::Volume {
 public:
  SimVolume(SimFileSystem& disk, std::string directory)
      : disk_(disk), directory_(std::move(directory)), seen_failures_(disk.failed_write_backs_) {}

  bool contains(const std::string& path) const override { return (path + "/").starts_with(directory_ + "/"); }

  io::IoStatus sync() override {
    const auto verdict = disk_.enter(DiskCall::kSync, directory_);
    const auto top = disk_.find(directory_);
    if (!top) return disk_error(io::IoError::Kind::kNotFound, directory_);
    if (!verdict) {
      if (!disk_.frozen_)
        for (const std::string& path : disk_.files_below(directory_)) disk_.fail_write_back(path);
      return std::unexpected(verdict.error());
    }
    if (*verdict == SimFileSystem::Verdict::kGo)
      each_node(top, [&](SimInode& node) { node.is_directory() ? disk_.names_.commit(&node) : node.sync(); });
    if (std::exchange(seen_failures_, disk_.failed_write_backs_) == disk_.failed_write_backs_) return {};
    return disk_failure(io::IoError::Kind::kFailed, DiskCall::kSync, directory_);
  }

 private:
  SimFileSystem& disk_;
  std::string directory_;
  int64_t seen_failures_;
};

std::unique_ptr<io::Volume> SimFileSystem::open_volume(const std::string& directory, size_t syncs,
                                                       io::Sharing /*sharing*/) {
  if (syncs == 0 || options_.volume_percent == 0 ||
      !cold_prng_.chance(static_cast<uint64_t>(options_.volume_percent)))
    return nullptr;
  return std::make_unique<SimVolume>(*this, directory);
}

}  // namespace moldau::sim
