#include "tiered/read/download_queue.h"

#include <algorithm>
#include <utility>

namespace moldau::tiered {

void DownloadQueue::set_limits(int32_t downloads, int64_t bytes_per_second) {
  throttle_time();  // settles the debt at the old rate
  max_downloads_ = downloads;
  bytes_per_second_ = std::max<int64_t>(bytes_per_second, 1);
  advance();
}

void DownloadQueue::close() {
  closed_ = true;
  throttle_.cancel();
  waiting_.clear();
  running_.clear();
}

void DownloadQueue::add(ports::ObjectStore::Get request, int64_t bytes, Done done) {
  if (closed_) return;
  waiting_.push_back({std::move(request), bytes, std::move(done)});
  advance();
}

bool DownloadQueue::fits(int64_t bytes) const {
  return running_.empty() || (std::ssize(running_) < max_downloads_ && running_bytes_ + bytes <= max_bytes_);
}

bool DownloadQueue::has_spare_room(int64_t bytes) {
  return waiting_.empty() && std::ssize(running_) + 1 < max_downloads_ && fits(bytes) &&
         throttle_time() <= Duration();
}

// Allows a burst of one second.
Duration DownloadQueue::throttle_time() {
  const Instant now = lane_.clock().now();
  const double seconds = static_cast<double>((now - std::exchange(debt_at_, now)).count()) / 1e9;
  const auto rate = static_cast<double>(bytes_per_second_);
  debt_bytes_ = std::max(debt_bytes_ - seconds * rate, 0.0);
  return from_seconds(debt_bytes_ / rate - 1);
}

void DownloadQueue::advance() {
  while (!waiting_.empty() && fits(waiting_.front().bytes)) {
    if (const Duration wait = throttle_time(); wait > Duration()) {
      throttle_ = lane_.after(wait, [this] { advance(); });
      return;
    }
    Download next = std::move(waiting_.front());
    waiting_.pop_front();
    begin(std::move(next));
  }
}

void DownloadQueue::begin(Download download) {
  const uint64_t id = ++last_id_;
  const int64_t charged = std::min(download.bytes, download.request.length);
  running_bytes_ += download.bytes;
  debt_bytes_ += static_cast<double>(charged);
  if (buffers_) download.request.buffer = buffers_->take(static_cast<size_t>(charged));
  running_[id] = store_.get(
      std::move(download.request),
      [this, id, charged, bytes = download.bytes, done = std::move(download.done)](Content content) mutable {
        debt_bytes_ += static_cast<double>((content ? std::ssize(content->bytes) : 0) - charged);
        std::exchange(done, nullptr)(std::move(content), [this, id, bytes] {
          running_.erase(id);
          running_bytes_ -= bytes;
          advance();
        });
      });
}

}  // namespace moldau::tiered
