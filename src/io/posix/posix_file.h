// PosixFile: a file by its descriptor. Any thread may call it.
#pragma once
#include <atomic>
#include <mutex>

#include "io/file_system.h"
#include "io/posix/descriptor.h"
#include "io/recent_writes.h"
#include "io/verified_ranges.h"

namespace moldau::io {

class PosixFile final : public File {
 public:
  PosixFile(std::string path, Descriptor descriptor);
  const std::string& path() const override { return path_; }
  IoResult<int64_t> size() const override;
  IoResult<size_t> read_at(int64_t position, MutableBytes into) const override;
  IoResult<size_t> read_uncached(int64_t position, MutableBytes into) const override;
  using File::write_at;
  IoStatus write_at(int64_t position, std::span<const Bytes> parts) override;
  void allocate(int64_t position, int64_t length) override;
  IoStatus truncate(int64_t size) override;
  IoStatus sync() override;
  IoStatus check_write_back() override;
  bool cached(int64_t position, int64_t length) const override;
  bool fresh_from(int64_t position) const override;
  bool is_trusted(int64_t position, int64_t length) const override;
  void note_verified(int64_t position, int64_t length) const override;
  int descriptor() const override { return descriptor_.get(); }

 private:
  bool has_pages(int64_t position, int64_t length) const;
  std::unique_lock<std::mutex> lock_after_checking_times() const;

  const std::string path_;
  const Descriptor descriptor_;
  mutable std::mutex mutex_;  // for the rest
  mutable RecentWrites writes_;
  mutable VerifiedRanges verified_;
  // Nanoseconds of the wall clock. No later read or write is known.
  mutable int64_t accessed_ns_;
  mutable std::atomic<int64_t> modified_ns_;
};

}  // namespace moldau::io
