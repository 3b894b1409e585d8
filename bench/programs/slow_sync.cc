// A library for LD_PRELOAD that makes the disk of one process behave like a network volume.
//
//   SLOW_SYNC_US     added to each fsync, fdatasync and syncfs; 2000 by default
//   SLOW_SYNC_IOPS   operations a second, for all threads together; no limit by default
//   SLOW_SYNC_MBPS   MB a second, likewise
//
// bench/README.md describes the model of the limits, and what it leaves out.
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <mutex>
#include <utility>

namespace {

constexpr int64_t kOperationBytes = 256 << 10;
constexpr int64_t kBurstUs = 5000;  // of saved budget, so that a thread that wakes late loses none

int64_t setting(const char* name, int64_t otherwise) {
  const char* text = std::getenv(name);
  return text ? std::strtoll(text, nullptr, 10) : otherwise;
}

const int64_t kLatencyUs = setting("SLOW_SYNC_US", 2000);
const int64_t kOperationsPerSecond = setting("SLOW_SYNC_IOPS", 0);
const int64_t kBytesPerUs = setting("SLOW_SYNC_MBPS", 0);
const bool kLimited = kOperationsPerSecond > 0 || kBytesPerUs > 0;

void sleep_us(int64_t us) {
  if (us > 0) ::usleep(static_cast<useconds_t>(us));
}

class Volume {
 public:
  void write(int descriptor, int64_t bytes) {
    struct stat file {};
    if (::fstat(descriptor, &file) != 0 || !S_ISREG(file.st_mode)) return;
    if ((::fcntl(descriptor, F_GETFL) & O_DIRECT) != 0) return transfer(bytes);
    const std::lock_guard lock(mutex_);
    dirty_bytes_[{file.st_dev, file.st_ino}] += bytes;
  }

  void sync_file(int descriptor) {
    struct stat file {};
    if (::fstat(descriptor, &file) == 0) transfer(take_dirty_bytes(file));
    operate(0);
  }

  void sync_all() {
    std::unique_lock lock(mutex_);
    const auto files = std::exchange(dirty_bytes_, {});
    lock.unlock();
    for (const auto& [file, bytes] : files) transfer(bytes);
    operate(0);
  }

  // Otherwise the next file with that inode would pay for this one.
  void forget(int directory, const char* path) {
    struct stat file {};
    if (::fstatat(directory, path, &file, AT_SYMLINK_NOFOLLOW) == 0 && file.st_nlink == 1)
      take_dirty_bytes(file);
  }

 private:
  int64_t take_dirty_bytes(const struct stat& file) {
    const std::lock_guard lock(mutex_);
    const auto entry = dirty_bytes_.extract({file.st_dev, file.st_ino});
    return entry ? entry.mapped() : 0;
  }

  // One operation at a time, so that other threads' operations get in between.
  void transfer(int64_t bytes) {
    for (; bytes > 0; bytes -= kOperationBytes) operate(std::min(bytes, kOperationBytes));
  }

  void operate(int64_t bytes) {
    const int64_t cost_us = std::max(kOperationsPerSecond > 0 ? 1'000'000 / kOperationsPerSecond : 0,
                                     kBytesPerUs > 0 ? bytes / kBytesPerUs : 0);
    const int64_t now_us = std::chrono::steady_clock::now().time_since_epoch() / std::chrono::microseconds(1);
    std::unique_lock lock(mutex_);
    busy_until_us_ = std::max(busy_until_us_, now_us - kBurstUs) + cost_us;
    const int64_t wait_us = busy_until_us_ - now_us;
    lock.unlock();
    sleep_us(wait_us);
  }

  std::mutex mutex_;
  std::map<std::pair<dev_t, ino_t>, int64_t> dirty_bytes_;
  int64_t busy_until_us_ = 0;
};

Volume& volume() {
  static auto* const instance = new Volume;  // never destroyed: threads write while the process exits
  return *instance;
}

ssize_t count_written(int descriptor, ssize_t bytes) {
  if (kLimited && bytes > 0) volume().write(descriptor, bytes);
  return bytes;
}

int sync_late(long call, int descriptor) {
  if (kLimited) call == SYS_syncfs ? volume().sync_all() : volume().sync_file(descriptor);
  sleep_us(kLatencyUs);
  return static_cast<int>(::syscall(call, descriptor));
}

}  // namespace

extern "C" {

int fsync(int descriptor) {
  return sync_late(SYS_fsync, descriptor);
}
int fdatasync(int descriptor) {
  return sync_late(SYS_fdatasync, descriptor);
}
int syncfs(int descriptor) noexcept {
  return sync_late(SYS_syncfs, descriptor);
}

ssize_t write(int descriptor, const void* data, size_t bytes) {
  return count_written(descriptor, ::syscall(SYS_write, descriptor, data, bytes));
}
ssize_t pwrite(int descriptor, const void* data, size_t bytes, off_t position) {
  return count_written(descriptor, ::syscall(SYS_pwrite64, descriptor, data, bytes, position));
}
ssize_t pwritev(int descriptor, const iovec* parts, int count, off_t position) {
  return count_written(descriptor, ::syscall(SYS_pwritev, descriptor, parts, count, position, 0L));
}

int unlinkat(int directory, const char* path, int flags) noexcept {
  if (kLimited) volume().forget(directory, path);
  return static_cast<int>(::syscall(SYS_unlinkat, directory, path, flags));
}
int unlink(const char* path) noexcept {
  return unlinkat(AT_FDCWD, path, 0);
}
int remove(const char* path) noexcept {
  struct stat file {};
  return ::lstat(path, &file) == 0 && S_ISDIR(file.st_mode) ? ::rmdir(path) : unlink(path);
}

}  // extern "C"
