// SyncGroup: the syncs for the same step of work on many logs. Where it pays, they share one sync of the whole volume, at the end of
// run(). Otherwise each call syncs at once. So what was added is durable only when run() has returned. Blocking.
#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "io/file_system.h"

namespace moldau::io {

class SyncGroup {
 public:
  static constexpr size_t kThreads = 8;  // a file system serves concurrent syncs together

  // Each call syncs at once, and needs no run().
  explicit SyncGroup(FileSystem& files) : files_(files) {}
  // For about `syncs` syncs of files in `directory`.
  SyncGroup(FileSystem& files, const std::string& directory, size_t syncs,
            Sharing sharing = Sharing::kIfCheaper)
      : files_(files), volume_(files.open_volume(directory, syncs, sharing)) {}

  bool is_shared() const { return volume_ != nullptr; }
  // False for a directory that is linked to another volume.
  bool covers(const std::string& directory) const { return !volume_ || volume_->contains(directory); }

  // Makes the calls 0 to count - 1 in several threads. After an error, nothing that they have added is known to be durable.
  IoStatus run(size_t count, const std::function<void(size_t)>& call);

  // ---- for those calls

  IoStatus add(File& file);
  IoStatus add_directory(const std::string& directory);
  // FileSystem::replace in two steps. With a run() for each, a power loss leaves the old or the new content.
  IoStatus begin_replace(const std::string& path, Bytes content);
  IoStatus end_replace(const std::string& path);

 private:
  FileSystem& files_;
  std::unique_ptr<Volume> volume_;
  std::atomic<bool> is_due_{false};
};

}  // namespace moldau::io
