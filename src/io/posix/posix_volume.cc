// PosixFileSystem: syncfs(2) in place of many single syncs. docs/internals/storage.md says when, and why that is safe.
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/utsname.h>

#include <cerrno>
#include <charconv>
#include <optional>
#include <string_view>
#include <utility>

#include "io/posix/descriptor.h"
#include "io/posix/posix_file_system.h"
#include "io/posix/system_error.h"

namespace moldau::io {
namespace {

constexpr int64_t kKibPerSync =
    64;  // a disk writes about so much in the time that one of several concurrent syncs adds

class PosixVolume final : public Volume {
 public:
  PosixVolume(std::string directory, Descriptor descriptor, dev_t device)
      : directory_(std::move(directory)), descriptor_(std::move(descriptor)), device_(device) {}

  bool contains(const std::string& path) const override {
    struct stat state {};
    return ::stat(path.c_str(), &state) == 0 && state.st_dev == device_;
  }
  // Without a journal, ext4 writes the last inodes after syncfs has flushed the disk's cache. The fsync flushes it again.
  IoStatus sync() override {
    if (::syncfs(descriptor_.get()) == 0 && ::fsync(descriptor_.get()) == 0) return {};
    return system_error(errno, "sync the file system of " + directory_);
  }

 private:
  std::string directory_;
  Descriptor descriptor_;
  dev_t device_;
};

// syncfs reports a failed write-back since Linux 5.8, and a failed commit of the journal since 5.17. Layered and remote file systems
// need not pass these errors on.
bool syncfs_reports_errors(int descriptor) {
  struct statfs volume {};
  utsname system{};
  if (::fstatfs(descriptor, &volume) != 0 || ::uname(&system) != 0) return false;
  const std::string_view release(system.release);
  std::pair<int, int> version;
  const char* dot = std::from_chars(release.begin(), release.end(), version.first).ptr;
  if (dot != release.end()) std::from_chars(dot + 1, release.end(), version.second);
  return version >= std::pair(5, 17) &&
         (volume.f_type == EXT4_SUPER_MAGIC || volume.f_type == XFS_SUPER_MAGIC);
}

// Of all file systems, because the kernel does not count them for each.
std::optional<int64_t> dirty_kib(FileSystem& files) {
  std::array<uint8_t, 4096> buffer{};
  const auto file = files.open("/proc/meminfo", OpenMode::kRead);
  const size_t length = file ? (*file)->read_at(0, buffer).value_or(0) : 0;
  const std::string_view text = as_text(Bytes(buffer).first(length));
  const size_t digits = text.find_first_of("0123456789", text.find("\nDirty:"));
  if (digits == std::string_view::npos) return std::nullopt;
  int64_t kib = 0;
  std::from_chars(text.begin() + digits, text.end(), kib);
  return kib;
}

}  // namespace

std::unique_ptr<Volume> PosixFileSystem::open_volume(const std::string& directory, size_t syncs,
                                                     Sharing sharing) {
  if (syncs < min_shared_syncs()) return nullptr;
  // On a busy broker, syncfs would first write gigabytes of other logs' records.
  if (sharing == Sharing::kIfCheaper &&
      dirty_kib(*this).value_or(INT64_MAX) > static_cast<int64_t>(syncs) * kKibPerSync)
    return nullptr;
  Descriptor descriptor(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  struct stat state {};
  if (!descriptor || ::fstat(descriptor.get(), &state) != 0 || !syncfs_reports_errors(descriptor.get()))
    return nullptr;
  // The first call also reports any file's error since the mount. Single syncs then show whether it concerns the caller.
  if (::syncfs(descriptor.get()) != 0) return nullptr;
  return std::make_unique<PosixVolume>(directory, std::move(descriptor), state.st_dev);
}

}  // namespace moldau::io
