#include "io/posix/posix_file.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <ctime>

#include "io/posix/system_error.h"
#include "io/watched_call.h"

namespace moldau::io {
namespace {

constexpr size_t kMostParts = 256;  // of one pwritev

// cachestat(2), Linux 6.5: how many pages of a range are in the page cache. Starts no I/O. Newer than our C
// library.
struct CacheRange {
  uint64_t offset, length;
};
struct CacheState {
  uint64_t cached, dirty, writeback, evicted, recently_evicted;
};
constexpr long kCachestat = 451;

constexpr size_t kMaxDirectRead = 1 << 20;
constexpr time_t kQuietSeconds = 60;

size_t cache_page_size() {
  static const auto size = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  return size;
}

size_t whole_pages(size_t bytes) {
  return (bytes + cache_page_size() - 1) / cache_page_size() * cache_page_size();
}

// The flags and the read-ahead of the caller's descriptor must stay as they are.
Descriptor open_again(int descriptor, int flags) {
  return Descriptor(
      ::open(("/proc/self/fd/" + std::to_string(descriptor)).c_str(), O_RDONLY | O_CLOEXEC | flags));
}

// A direct read holds the inode's lock while it waits for the disk, which would stall a lane that appends.
bool is_being_written(int descriptor) {
  struct stat state {};
  return ::fstat(descriptor, &state) != 0 || std::abs(::time(nullptr) - state.st_mtime) < kQuietSeconds;
}

// These two return the number of bytes, or a negated errno.
ssize_t read_direct(int descriptor, size_t position, MutableBytes into) {
  const size_t capacity = std::min(whole_pages(into.size()), kMaxDirectRead) + cache_page_size();
  const std::unique_ptr<void, void (*)(void*)> block(std::aligned_alloc(cache_page_size(), capacity),
                                                     std::free);
  if (!block) return -ENOMEM;
  size_t done = 0;
  while (done < into.size()) {
    const size_t skip = (position + done) % cache_page_size();
    const size_t wanted = std::min(capacity, whole_pages(skip + into.size() - done));
    const ssize_t got = ::pread(descriptor, block.get(), wanted, static_cast<off_t>(position + done - skip));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return -errno;
    if (static_cast<size_t>(got) <= skip) break;
    const size_t used = std::min(static_cast<size_t>(got) - skip, into.size() - done);
    std::memcpy(into.data() + done, static_cast<const uint8_t*>(block.get()) + skip, used);
    done += used;
  }
  return static_cast<ssize_t>(done);
}

ssize_t read_buffered(int descriptor, size_t position, MutableBytes into) {
  size_t done = 0;
  while (done < into.size()) {
    const ssize_t got =
        ::pread(descriptor, into.data() + done, into.size() - done, static_cast<off_t>(position + done));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return -errno;
    if (got == 0) break;
    done += static_cast<size_t>(got);
  }
  return static_cast<ssize_t>(done);
}

// Reads through the page cache, then drops the pages that were not there before.
ssize_t read_and_drop(int descriptor, size_t position, MutableBytes into) {
  const size_t page = cache_page_size(), start = position / page * page;
  const size_t length = whole_pages(position - start + into.size());
  std::vector<unsigned char> resident(length / page, 1);
  if (void* map = ::mmap(nullptr, length, PROT_NONE, MAP_SHARED, descriptor, static_cast<off_t>(start));
      map != MAP_FAILED) {
    ::mincore(map, length, resident.data());
    ::munmap(map, length);
  }
  const ssize_t got = read_buffered(descriptor, position, into);
  for (size_t first = 0; first < resident.size(); ++first) {
    size_t end = first;
    while (end < resident.size() && (resident[end] & 1) == 0) ++end;
    if (end > first)
      ::posix_fadvise(descriptor, static_cast<off_t>(start + first * page),
                      static_cast<off_t>((end - first) * page), POSIX_FADV_DONTNEED);
    first = end;
  }
  return got;
}

timespec time_of(clockid_t clock) {
  timespec now{};
  ::clock_gettime(clock, &now);
  return now;
}

// Wraps around for a time after the year 2262.
int64_t nanoseconds_of(const auto& time) {
  return static_cast<int64_t>((static_cast<uint64_t>(time.tv_sec) * 1'000'000'000) +
                              static_cast<uint64_t>(time.tv_nsec));
}

}  // namespace

PosixFile::PosixFile(std::string path, Descriptor descriptor)
    : path_(std::move(path)),
      descriptor_(std::move(descriptor)),
      accessed_ns_(nanoseconds_of(time_of(CLOCK_REALTIME))),
      modified_ns_(accessed_ns_) {}

IoResult<int64_t> PosixFile::size() const {
  struct stat state;
  if (::fstat(descriptor_.get(), &state) != 0) return system_error(errno, path_);
  return state.st_size;
}

IoResult<size_t> PosixFile::read_at(int64_t position, MutableBytes into) const {
  const WatchedCall watched(path_);
  if (std::unique_lock lock(mutex_); !verified_.empty()) {
    lock.unlock();
    (void)cached(position, std::ssize(into));  // a miss ends the trust in what this read loads
  }
  size_t done = 0;
  while (done < into.size()) {
    const ssize_t n = ::pread(descriptor_.get(), into.data() + done, into.size() - done,
                              position + static_cast<off_t>(done));
    if (n == 0) break;
    if (n > 0)
      done += static_cast<size_t>(n);
    else if (errno != EINTR)
      return system_error(errno, "read " + path_);
  }
  return done;
}

IoResult<size_t> PosixFile::read_uncached(int64_t position, MutableBytes into) const {
  const WatchedCall watched(path_);
  if (into.empty()) return 0;
  const auto read_device = [&]() -> ssize_t {  // a file system without direct reads returns EINVAL
    const Descriptor direct = open_again(descriptor_.get(), O_DIRECT);
    return direct ? read_direct(direct.get(), static_cast<size_t>(position), into) : -EINVAL;
  };
  ssize_t got = is_being_written(descriptor_.get()) ? -EINVAL : read_device();
  if (got == -EINVAL) {
    const Descriptor own = open_again(descriptor_.get(), 0);
    if (own.get() >= 0) {
      ::posix_fadvise(own.get(), 0, 0, POSIX_FADV_RANDOM);  // no read-ahead
      ::posix_fadvise(own.get(), 0, 0, POSIX_FADV_NOREUSE);
    }
    got = read_and_drop(own.get() >= 0 ? own.get() : descriptor_.get(), static_cast<size_t>(position), into);
    // In the page cache, one bad block fails all others of its folio.
    if (const ssize_t direct = got == -EIO ? read_device() : -1; direct >= 0) got = direct;
  }
  if (got < 0) return system_error(static_cast<int>(-got), "read " + path_);
  return static_cast<size_t>(got);
}

IoStatus PosixFile::write_at(int64_t position, std::span<const Bytes> parts) {
  const WatchedCall watched(path_);
  {
    const std::lock_guard lock(mutex_);
    writes_.note(position, time_of(CLOCK_MONOTONIC_COARSE).tv_sec);
    verified_.forget_from(position);
  }
  iovec vectors[kMostParts];
  size_t skip = 0;  // of parts.front()
  for (;;) {
    while (!parts.empty() && skip >= parts.front().size())
      skip -= parts.front().size(), parts = parts.subspan(1);
    if (parts.empty()) return {};
    const size_t count = std::min(parts.size(), kMostParts);
    for (size_t i = 0; i < count; ++i) vectors[i] = {const_cast<uint8_t*>(parts[i].data()), parts[i].size()};
    vectors[0].iov_base = static_cast<uint8_t*>(vectors[0].iov_base) + skip;
    vectors[0].iov_len -= skip;
    modified_ns_.store(INT64_MAX, std::memory_order_release);
    const ssize_t n = ::pwritev(descriptor_.get(), vectors, static_cast<int>(count), position);
    modified_ns_.store(nanoseconds_of(time_of(CLOCK_REALTIME)), std::memory_order_release);
    if (n < 0) {
      if (errno == EINTR) continue;
      return system_error(errno, "write " + path_);
    }
    position += n;
    skip += static_cast<size_t>(n);
  }
}

void PosixFile::allocate(int64_t position, int64_t length) {
  const WatchedCall watched(path_);
  (void)::fallocate(descriptor_.get(), FALLOC_FL_KEEP_SIZE, position, length);
  modified_ns_ = nanoseconds_of(time_of(CLOCK_REALTIME));
}

IoStatus PosixFile::truncate(int64_t size) {
  const WatchedCall watched(path_);
  while (::ftruncate(descriptor_.get(), size) != 0) {
    if (errno != EINTR) return system_error(errno, "truncate " + path_);
  }
  return {};
}

// fdatasync leaves out only times: a changed size is needed to read the content, and is flushed.
IoStatus PosixFile::sync() {
  const WatchedCall watched(path_);
  if (::fdatasync(descriptor_.get()) != 0) return system_error(errno, "sync " + path_);
  return {};
}

IoStatus PosixFile::check_write_back() {
  if (::sync_file_range(descriptor_.get(), 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE) == 0) return {};
  return system_error(errno, "write back " + path_);
}

// Two ways, both without waiting for the disk: cachestat sees every page and starts no I/O; before Linux 6.5,
// a read that may not wait, of one byte at the start, in the middle and at the end (it may start read-ahead,
// which the caller is about to want anyway). mincore would need a mapping, and so three calls and the
// process's memory lock.
bool PosixFile::has_pages(int64_t position, int64_t length) const {
  static std::atomic<bool> has_cachestat{true};
  if (length <= 0) return true;
  if (has_cachestat.load(std::memory_order_relaxed)) {
    CacheRange range{static_cast<uint64_t>(position), static_cast<uint64_t>(length)};
    CacheState state{};
    if (::syscall(kCachestat, descriptor_.get(), &range, &state, 0) == 0) {
      static const int64_t page = ::sysconf(_SC_PAGESIZE);
      const int64_t pages = (position + length + page - 1) / page - position / page;
      return state.cached >= static_cast<uint64_t>(pages);
    }
    if (errno == ENOSYS) has_cachestat = false;  // EOPNOTSUPP: this file system only
  }
  for (const int64_t at : {position + length - 1, position, position + length / 2}) {
    uint8_t byte;
    iovec vector{&byte, 1};
    if (::preadv2(descriptor_.get(), &vector, 1, at, RWF_NOWAIT) < 0 && errno == EAGAIN) return false;
  }
  return true;
}

// The caller of a miss reads the disk next, and the kernel reads ahead of it.
bool PosixFile::cached(int64_t position, int64_t length) const {
  if (has_pages(position, length)) return true;
  const std::lock_guard lock(mutex_);
  verified_.forget_from(position);
  if (writes_.covers(position + length + kMaxReadAheadBytes, time_of(CLOCK_MONOTONIC_COARSE).tv_sec))
    writes_ = {};
  return false;
}

// The kernel does not tell whether a page has left the cache and was read again. So only recent writes and verifications count,
// and only until the file's times show a read or a write through another descriptor: a writable one has O_NOATIME.
std::unique_lock<std::mutex> PosixFile::lock_after_checking_times() const {
  struct statx state {};
  (void)::statx(descriptor_.get(), "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_ATIME | STATX_MTIME, &state);
  const int64_t accessed = nanoseconds_of(state.stx_atime), modified = nanoseconds_of(state.stx_mtime);
  std::unique_lock lock(mutex_);
  const bool was_read = accessed > std::exchange(accessed_ns_, accessed);
  const bool was_written = modified > modified_ns_;
  if (was_written) modified_ns_ = modified;
  if (was_read || was_written) writes_ = {}, verified_ = {};
  return lock;
}

bool PosixFile::fresh_from(int64_t position) const {
  const auto lock = lock_after_checking_times();
  return writes_.covers(position, time_of(CLOCK_MONOTONIC_COARSE).tv_sec);
}

bool PosixFile::is_trusted(int64_t position, int64_t length) const {
  const int64_t now_s = time_of(CLOCK_MONOTONIC_COARSE).tv_sec;
  auto lock = lock_after_checking_times();
  if (!writes_.covers(position, now_s) && !verified_.covers(position, position + length, now_s)) {
    verified_.on_read_of_others(position, position + length);
    return false;
  }
  lock.unlock();
  return cached(position, length);
}

void PosixFile::note_verified(int64_t position, int64_t length) const {
  const auto lock = lock_after_checking_times();  // that read may have set the access time
  verified_.note(position, position + length, time_of(CLOCK_MONOTONIC_COARSE).tv_sec);
}

}  // namespace moldau::io
