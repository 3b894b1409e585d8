// TailCache: copies of the small appends that a lane's logs made last, so that a read at the tail makes no system call. It is one ring
// for all logs: new appends overwrite the oldest. Owner: the lane. Memory is allocated with the first append.
//
// CachedTail: one log's part of it. The entries of a log are linked from the newest to the oldest.
//
// Invariants
//   T1  an entry's address counts all bytes that the ring has taken, so it is never used again. The entry is intact as long as
//       the ring has not advanced by more than its capacity since
//   T2  a CachedTail's entries are the bytes from begin_ to end_ of the active segment, without a gap. The log calls
//       on_append() for every append that succeeds, and forget() or leave() before these bytes can change or another segment begins
//   T3  a log copies at most kMaxRange bytes after its last read at the tail
#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>

#include "base/bytes.h"

namespace moldau {

class TailCache {
 public:
  static constexpr size_t kNodeBytes = 4 << 20;  // divided among the data lanes
  // With more bytes than these, the copies cost more than the system calls that they save.
  static constexpr int64_t kMaxAppend = 16 << 10;
  static constexpr int64_t kMaxRange = 32 << 10;

  explicit TailCache(size_t capacity) : capacity_(capacity) {}
  TailCache(const TailCache&) = delete;
  TailCache& operator=(const TailCache&) = delete;

  size_t capacity() const { return capacity_; }
  bool allocated() const { return ring_ != nullptr; }

 private:
  friend class CachedTail;
  struct Header {
    uint64_t previous;  // address
    int64_t size;
  };

  bool accepts(size_t size) const;
  uint64_t add(Bytes bytes, uint64_t previous);  // returns the address
  const uint8_t* find(uint64_t address) const;   // the entry's header; null: overwritten

  size_t capacity_;
  std::unique_ptr<uint8_t[]> ring_;
  uint64_t head_ = 0;  // the address after the newest entry
};

class CachedTail {
 public:
  // A reader is at the tail: the next appends go into `cache`, which must exist until leave().
  void on_read(TailCache& cache);
  // `bytes` were written at `position` of the active segment.
  void on_append(int64_t position, Bytes bytes);
  // A copy of that range of the active segment; empty unless all of it is cached.
  Buffer read(int64_t position, int64_t length) const;
  void forget() { begin_ = end_ = 0; }
  void leave() { *this = {}; }

 private:
  TailCache* cache_ = nullptr;
  uint64_t newest_ = 0;  // address
  int64_t begin_ = 0;
  int64_t end_ = 0;
  int64_t left_to_copy_ = 0;  // T3
};

}  // namespace moldau
