// PosixFileSystem: the calls that tell a process crash from a reboot, a remount or a restored copy.
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <random>

#include "base/assert.h"
#include "io/kept_memory.h"
#include "io/posix/descriptor.h"
#include "io/posix/kept_file.h"
#include "io/posix/posix_file_system.h"
#include "io/posix/system_error.h"

namespace moldau::io {
namespace {

constexpr const char* kKeptDirectory = "/dev/shm/";
constexpr size_t kKeptPageBytes = sizeof(KeptMemory::Page);
constexpr size_t kMaxKeptBytes = size_t{64} << 20;  // of address space; only added pages take memory
constexpr size_t kKeptFilesBeforeCleanup = 64;
constexpr size_t kKeptFilesChecked = 8;           // in one start, which adds at most one
constexpr unsigned kStatxUniqueMountId = 0x4000;  // Linux 6.8; newer than our C library

// The file's first page holds the path of the directory that it belongs to.
class PosixKeptMemory final : public KeptMemory {
 public:
  PosixKeptMemory(std::string path, Descriptor file, void* mapping, size_t pages)
      : path_(std::move(path)),
        file_(std::move(file)),
        mapping_(static_cast<Page*>(mapping)),
        pages_(pages) {}
  ~PosixKeptMemory() override { ::munmap(mapping_, kMaxKeptBytes); }

  size_t pages() const override { return pages_; }
  Page& page(size_t index) override {
    ASSERT(index < pages_, "a page is added before it is used");
    return mapping_[index + 1];
  }
  // A store to a hole would raise SIGBUS if /dev/shm were full, so the page is allocated here.
  IoStatus add_page() override {
    const size_t position = (pages_ + 1) * kKeptPageBytes;
    int error = position < kMaxKeptBytes ? EINTR : EFBIG;
    while (error == EINTR)
      error = ::posix_fallocate(file_.get(), static_cast<off_t>(position), kKeptPageBytes);
    if (error != 0) return system_error(error, "extend " + path_);
    ++pages_;
    return {};
  }
  void discard() override { ::unlink(path_.c_str()); }

 private:
  std::string path_;
  Descriptor file_;
  Page* mapping_;
  size_t pages_;
};

// Every user can create files in /dev/shm, so only a private file of this user counts.
IoResult<Descriptor> lock_kept_file(const std::string& path, int flags) {
  Descriptor file(::open(path.c_str(), flags | O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600));
  struct stat state {};
  if (!file || ::fstat(file.get(), &state) != 0) return system_error(errno, path);
  if (!S_ISREG(state.st_mode) || state.st_uid != ::geteuid() || state.st_nlink != 1 ||
      (state.st_mode & 077) != 0)
    return system_error(EACCES, path + " is not a private file of this user");
  if (::flock(file.get(), LOCK_EX | LOCK_NB) != 0) return system_error(errno, "lock " + path);
  return file;
}

std::string kept_file_prefix() {
  return fmt::format("moldau-witness-{}-", ::geteuid());
}

IoResult<std::string> kept_file_of(const char* directory) {
  struct stat state {};
  if (::stat(directory, &state) != 0) return system_error(errno, directory);
  return fmt::format("{}{}{}-{}", kKeptDirectory, kept_file_prefix(), state.st_dev, state.st_ino);
}

// Removes the files of killed processes whose directories are gone. While there are few, they stay: containers that share
// /dev/shm cannot see each other's directories. A random sample keeps the start quick.
void remove_abandoned_kept_files(FileSystem& files) {
  auto entries = files.list(kKeptDirectory);
  if (!entries) return;
  std::erase_if(*entries,
                [prefix = kept_file_prefix()](const auto& e) { return !e.name.starts_with(prefix); });
  if (entries->size() < kKeptFilesBeforeCleanup) return;
  const auto seed = static_cast<uint32_t>(std::chrono::steady_clock::now().time_since_epoch().count());
  std::ranges::shuffle(*entries, std::minstd_rand(seed));
  entries->resize(kKeptFilesChecked);
  for (const DirectoryEntry& entry : *entries) {
    const std::string path = kKeptDirectory + entry.name;
    std::array<char, kKeptPageBytes + 1> directory{};
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    if (!file || ::pread(file.get(), directory.data(), kKeptPageBytes, 0) <= 0) continue;
    if (kept_file_of(directory.data()).value_or("") != path && lock_kept_file(path, 0))
      ::unlink(path.c_str());
  }
}

// A container or a systemd unit gets new mount ids at each start, although the file system stays mounted. The entry of ext4
// or XFS in sysfs lasts until the last unmount, and then returns with another inode number.
IoResult<std::string> mount_identity(const struct statx& file) {
  std::error_code error;
  const auto device = std::filesystem::read_symlink(
      fmt::format("/sys/dev/block/{}:{}", file.stx_dev_major, file.stx_dev_minor), error);
  for (const char* type : {"ext4", "xfs"}) {
    struct stat entry {};
    if (!error && ::stat(fmt::format("/sys/fs/{}/{}", type, device.filename().string()).c_str(), &entry) == 0)
      return fmt::format("{} {}", type, entry.st_ino);
  }
  // The older kind of mount id is reused at once, and proves nothing.
  if ((file.stx_mask & kStatxUniqueMountId) == 0) return system_error(EOPNOTSUPP, "identify the mount");
  return fmt::format("mount {}", file.stx_mnt_id);
}

}  // namespace

IoResult<std::shared_ptr<KeptMemory>> PosixFileSystem::kept_memory(const std::string& directory) {
  remove_abandoned_kept_files(*this);
  TRY_ASSIGN(std::string path, kept_file_of(directory.c_str()));
  TRY_ASSIGN(Descriptor file, lock_kept_file(path, O_CREAT));
  std::error_code ignored;
  std::string owner = std::filesystem::absolute(directory, ignored).string();
  owner.resize(kKeptPageBytes);
  struct stat state {};
  if (::pwrite(file.get(), owner.data(), owner.size(), 0) != std::ssize(owner) ||
      ::fstat(file.get(), &state) != 0)
    return system_error(errno, "write " + path);
  void* mapping = ::mmap(nullptr, kMaxKeptBytes, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0);
  if (mapping == MAP_FAILED) return system_error(errno, "map " + path);
  const size_t pages = std::min(static_cast<size_t>(state.st_size), kMaxKeptBytes) / kKeptPageBytes - 1;
  return std::make_shared<PosixKeptMemory>(std::move(path), std::move(file), mapping, pages);
}

IoResult<std::string> PosixFileSystem::identity(const std::string& path) {
  std::array<uint8_t, 36> boot{};
  TRY_ASSIGN(const auto boot_file, open("/proc/sys/kernel/random/boot_id", OpenMode::kRead));
  TRY(boot_file->read_at(0, boot));
  struct statx file {};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_INO | STATX_CTIME | kStatxUniqueMountId, &file) != 0)
    return system_error(errno, path);
  TRY_ASSIGN(const std::string mount, mount_identity(file));
  return fmt::format("{} {} {}:{} {} {}.{}", as_text(Bytes(boot)), mount, file.stx_dev_major,
                     file.stx_dev_minor, file.stx_ino, file.stx_ctime.tv_sec, file.stx_ctime.tv_nsec);
}

IoStatus PosixFileSystem::check_write_back(const std::string& path) {
  TRY_ASSIGN(const auto file, open(path, OpenMode::kRead));
  return file->check_write_back();
}

void remove_kept_file(const std::string& directory) {
  if (const auto path = kept_file_of(directory.c_str())) ::unlink(path->c_str());
}

}  // namespace moldau::io
