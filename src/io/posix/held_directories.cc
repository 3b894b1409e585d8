#include "io/posix/held_directories.h"

#include <sys/stat.h>

namespace moldau::io {

struct HeldDirectories::Held {
  std::string directory;
  dev_t device = 0;
  ino_t inode = 0;

  bool contains(const std::string& path) const {
    return path.starts_with(directory) && (path.size() == directory.size() || path[directory.size()] == '/');
  }
};

std::shared_ptr<const HeldDirectories::Held> HeldDirectories::hold(const std::string& directory) {
  struct stat state {};
  if (::stat(directory.c_str(), &state) != 0) return nullptr;
  auto held = std::make_shared<const Held>(Held{directory, state.st_dev, state.st_ino});
  const std::scoped_lock lock(mutex_);
  std::erase_if(held_, [](const auto& each) { return each.expired(); });
  held_.push_back(held);
  return held;
}

IoStatus HeldDirectories::check(const std::string& path) const {
  std::shared_ptr<const Held> innermost;
  {
    const std::scoped_lock lock(mutex_);
    for (const auto& each : held_)
      if (auto held = each.lock();
          held && held->contains(path) && (!innermost || innermost->contains(held->directory)))
        innermost = std::move(held);
  }
  struct stat state {};
  // If the directory is gone, the caller's own call says so.
  if (!innermost || ::stat(innermost->directory.c_str(), &state) != 0 ||
      (state.st_dev == innermost->device && state.st_ino == innermost->inode))
    return {};
  return std::unexpected(
      IoError{IoError::Kind::kFailed,
              innermost->directory + " was mounted, unmounted or replaced while the node ran"});
}

}  // namespace moldau::io
