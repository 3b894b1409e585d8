#include "io/sync_group.h"

#include <algorithm>
#include <thread>

#include "io/overlapped_calls.h"

namespace moldau::io {

IoStatus SyncGroup::run(size_t count, const std::function<void(size_t)>& call) {
  // Calls that do not wait for the disk gain nothing from more threads than cores.
  const size_t threads = volume_ ? std::min<size_t>(kThreads, std::thread::hardware_concurrency()) : kThreads;
  TRY(call_overlapped(count, files_.usable_threads(threads), [&](size_t index) {
    call(index);
    return IoStatus();
  }));
  return is_due_.exchange(false) ? volume_->sync() : IoStatus();
}

IoStatus SyncGroup::add(File& file) {
  if (!volume_) return file.sync();
  is_due_ = true;
  return file.check_write_back();  // it may have failed before the volume was opened
}

IoStatus SyncGroup::add_directory(const std::string& directory) {
  if (!volume_) return files_.sync_dir(directory);
  is_due_ = true;
  return {};
}

IoStatus SyncGroup::begin_replace(const std::string& path, Bytes content) {
  if (!volume_) return files_.replace(path, content);
  is_due_ = true;
  TRY_ASSIGN(const auto file, files_.open(path + ".tmp", OpenMode::kTruncate));
  return file->write_at(0, content);
}

IoStatus SyncGroup::end_replace(const std::string& path) {
  if (!volume_) return {};
  is_due_ = true;
  return files_.rename(path + ".tmp", path);
}

}  // namespace moldau::io
