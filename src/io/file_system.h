// FileSystem and File: blocking calls, to be made from a lane only where they can't wait (appending to the
// page cache, reading what is cached), otherwise through BlockingPool. Paths are absolute or relative to the
// working directory.
//
// Durability is POSIX's, no better: bytes survive a power loss after File::sync, names after sync_dir of the
// directory.
#pragma once
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/time.h"
#include "io/io_error.h"

namespace moldau::io {

class File {
 public:
  virtual ~File() = default;  // closes
  virtual const std::string& path() const = 0;
  virtual IoResult<int64_t> size() const = 0;
  // Fills `into` from `position`; returns fewer bytes only at the end of the file.
  virtual IoResult<size_t> read_at(int64_t position, MutableBytes into) const = 0;
  // Like read_at, but leaves the page cache as it was, and reads the device itself unless the file is being written. Only in
  // the pool, and in large blocks: nothing is read ahead.
  virtual IoResult<size_t> read_uncached(int64_t position, MutableBytes into) const {
    return read_at(position, into);
  }
  // Writes all parts one after another from `position`, in one call to the system where it can. After an
  // error any prefix may have been written.
  virtual IoStatus write_at(int64_t position, std::span<const Bytes> parts) = 0;
  // Takes blocks for later writes, where the file system can. The size stays, and a truncation gives them back.
  virtual void allocate(int64_t /*position*/, int64_t /*length*/) {}
  virtual IoStatus truncate(int64_t size) = 0;
  // Makes content and size durable. After an error the file's unsynced content is unknown: never retry and go
  // on.
  virtual IoStatus sync() = 0;
  // Fails as sync() would if an earlier write-back of the file has failed. Writes nothing.
  virtual IoStatus check_write_back() { return sync(); }
  // True if reading the range wouldn't wait for the disk. May be wrong either way, rarely.
  virtual bool cached(int64_t position, int64_t length) const = 0;
  // False if the cached bytes from `position` on may have come from the disk. Only for a file that is appended to.
  virtual bool fresh_from(int64_t /*position*/) const { return true; }
  // True if the range is cached, and still has the bytes that were lately written or verified through this object.
  // Otherwise the caller is expected to read and verify it.
  virtual bool is_trusted(int64_t /*position*/, int64_t /*length*/) const { return false; }
  virtual void note_verified(int64_t /*position*/, int64_t /*length*/) const {}
  // The descriptor for sendfile, or -1 if the file system has none (the simulated one).
  virtual int descriptor() const = 0;

  IoStatus write_at(int64_t position, Bytes part) {
    return write_at(position, std::span<const Bytes>(&part, 1));
  }
};

struct FileRange {  // bytes of a file that are to be sent; keeps the file open, deleted or not
  std::shared_ptr<const File> file;
  int64_t position = 0;
  int64_t length = 0;
  bool seen_cached = false;  // its maker has just asked File::cached, which walks every page

  bool cached() const { return seen_cached || file->cached(position, length); }
};

// Reads the range so that a send finds it in memory. Waits for the disk: only in the pool. What can't be read, the send tells.
void read_into_cache(const FileRange& range);

enum class OpenMode {
  kRead,       // must exist
  kReadWrite,  // must exist
  kCreate,     // read and write; created if it isn't there
  kTruncate,   // read and write; created or emptied
  // Like kReadWrite, but bypasses the page cache where the file system can. Positions, lengths and addresses must be multiples of 4096.
  kDirect,
};

struct DirectoryEntry {
  std::string name;
  bool is_directory = false;
};

struct FileStatus {
  int64_t size = 0;
  WallMs modified_ms = 0;         // of the last write or truncation
  uint64_t change_stamp = 0;      // differs in a copy of the file, and survives a reboot
  int64_t speculative_bytes = 0;  // allocated beyond its end, until another write needs them
};

struct DiskSpace {
  int64_t total_bytes = 0;
  int64_t usable_bytes = 0;  // for this user
  uint64_t volume = 0;       // equal for paths on the same file system
  bool favors_root = false;  // once root has filled the disk, what this user frees goes to root
};

class FileLock {  // held until destroyed, or until the process ends
 public:
  virtual ~FileLock() = default;
};

// A mounted file system, all of which one call makes durable. Use it through SyncGroup.
class Volume {
 public:
  virtual ~Volume() = default;
  virtual bool contains(const std::string& path) const = 0;
  // Fails if the write-back of any file has failed since the volume was opened.
  virtual IoStatus sync() = 0;
};

// When many syncs become one sync of their volume.
enum class Sharing : uint8_t {
  kIfCheaper,  // not if the volume has much else to write
  kAlways,
};

class KeptMemory;

class FileSystem {
 public:
  virtual ~FileSystem() = default;
  virtual IoResult<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) = 0;
  virtual IoResult<bool> exists(const std::string& path) = 0;
  virtual IoResult<FileStatus> status(const std::string& path) = 0;  // needs no descriptor
  virtual IoStatus set_modified(const std::string& path, WallMs modified_ms) = 0;
  virtual IoResult<std::vector<DirectoryEntry>> list(
      const std::string& directory) = 0;                             // sorted by name, without . and ..
  virtual IoStatus create_directories(const std::string& path) = 0;  // fine if already there
  virtual IoStatus rename(const std::string& from, const std::string& to) = 0;  // atomic; replaces a file
  virtual IoStatus remove(const std::string& path) = 0;      // a file or an empty directory
  virtual IoStatus remove_all(const std::string& path) = 0;  // fine if it isn't there
  virtual IoStatus sync_dir(const std::string& directory) = 0;
  virtual IoResult<std::unique_ptr<FileLock>> lock(
      const std::string& path) = 0;  // kBusy names the holder's process id
  virtual IoResult<DiskSpace> space(const std::string& path) = 0;
  // The memory that belongs to this directory, as its last user left it. The caller has locked the directory.
  virtual IoResult<std::shared_ptr<KeptMemory>> kept_memory(const std::string& directory) = 0;
  // Changes when the file is changed or replaced, its file system is mounted again, or the machine is rebooted.
  virtual IoResult<std::string> identity(const std::string& path) = 0;
  // Fails, once, if the kernel knows of a failed write-back that no sync has reported. Writes nothing.
  virtual IoStatus check_write_back(const std::string& path) = 0;
  // The directory's volume. Null if `syncs` single syncs are likely to be quicker, or if its sync might hide an error.
  virtual std::unique_ptr<Volume> open_volume(const std::string& directory, size_t syncs,
                                              Sharing sharing) = 0;
  virtual size_t min_shared_syncs() const = 0;  // fewer get no volume
  // `wanted`, or 1 for a simulated disk.
  virtual size_t usable_threads(size_t wanted) const { return wanted; }

  // Replaces the content of a small file so that a crash leaves either the old or the new one: write to path
  // + ".tmp", sync, rename, sync the directory.
  IoStatus replace(const std::string& path, Bytes content);
  IoResult<std::string> read_whole(const std::string& path, int64_t at_most = 64 << 20);
};

}  // namespace moldau::io
