// DownloadQueue: starts downloads in order, within limits on their number, their memory and their rate (KIP-956).
// Owner: the tier lane.
#pragma once
#include <deque>
#include <map>

#include "config/tier/tier_options.h"
#include "ports/object_store.h"
#include "tiered/read/spare_buffers.h"

namespace moldau::tiered {

class DownloadQueue {
 public:
  using Content = ports::StoreResult<ports::ObjectStore::Content>;
  // The download counts against the limits until `release` has run.
  using Done = std::move_only_function<void(Content, io::Task release)>;

  DownloadQueue(io::Lane& lane, ports::ObjectStore& store, int64_t max_bytes)
      : lane_(lane), store_(store), max_bytes_(max_bytes) {}

  void set_limits(int32_t downloads, int64_t bytes_per_second);
  void use_buffers(SpareBuffers& buffers) { buffers_ = &buffers; }
  void close();

  // `bytes`: what it is expected to occupy in memory.
  void add(ports::ObjectStore::Get request, int64_t bytes, Done done);
  // Whether a download would start at once, and leave a place for another.
  bool has_spare_room(int64_t bytes);
  size_t waiting() const { return waiting_.size(); }
  int64_t running_bytes() const { return running_bytes_; }

 private:
  struct Download {
    ports::ObjectStore::Get request;
    int64_t bytes = 0;
    Done done;
  };

  bool fits(int64_t bytes) const;
  Duration throttle_time();
  void advance();
  void begin(Download download);

  io::Lane& lane_;
  ports::ObjectStore& store_;
  const int64_t max_bytes_;
  SpareBuffers* buffers_ = nullptr;
  int32_t max_downloads_ = config::TierLimits().downloads;
  int64_t bytes_per_second_ = config::TierLimits::kUnlimited;
  std::deque<Download> waiting_;
  std::map<uint64_t, ports::ObjectStore::Call> running_;
  int64_t running_bytes_ = 0;
  uint64_t last_id_ = 0;
  double debt_bytes_ = 0;  // above the quota
  Instant debt_at_{};
  io::Timer throttle_;
  bool closed_ = false;
};

}  // namespace moldau::tiered
