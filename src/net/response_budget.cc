#include "net/response_budget.h"

#include <utility>

namespace moldau::net {

void ResponseBudget::add(int16_t api_key, size_t bytes) {
  if (bytes < kLarge) return;
  apis_[api_key].bytes += bytes;
  used_ += bytes;
}

void ResponseBudget::remove(int16_t api_key, size_t bytes) {
  if (bytes < kLarge) return;
  apis_[api_key].bytes -= bytes;
  used_ -= bytes;
  if (anyone_waits() && !resume_timer_)
    resume_timer_ = lane_.after(Duration::zero(), [this] { resume_waiters(); });
}

bool ResponseBudget::must_wait(int16_t api_key) const {
  if (used_ < limit_) return false;
  const auto api = apis_.find(api_key);
  return api != apis_.end() && api->second.bytes > 0;
}

void ResponseBudget::wait(int16_t api_key, io::Task resume) {
  apis_[api_key].waiting.push_back(std::move(resume));
  ++waiters_;
}

void ResponseBudget::drop_waiters() {
  for (auto& [key, api] : apis_) api.waiting.clear();
  waiters_ = 0;
  resume_timer_.cancel();
}

// The oldest and the newest take turns: no request starves, and a new client doesn't wait behind all clients that never read.
// One request of an API is resumed at a time, because a response from another lane is counted only when it arrives.
void ResponseBudget::resume_waiters() {
  resume_timer_.cancel();
  bool more = false;
  for (auto& [key, api] : apis_) {
    if (api.waiting.empty() || must_wait(key)) continue;
    const bool newest = std::exchange(api.newest_next, !api.newest_next);
    io::Task resume = std::move(newest ? api.waiting.back() : api.waiting.front());
    if (newest)
      api.waiting.pop_back();
    else
      api.waiting.pop_front();
    --waiters_;
    resume();
    more = more || !api.waiting.empty();
  }
  if (more) resume_timer_ = lane_.after(std::chrono::milliseconds(1), [this] { resume_waiters(); });
}

}  // namespace moldau::net
