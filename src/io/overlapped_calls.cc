#include "io/overlapped_calls.h"

#include <algorithm>
#include <atomic>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

namespace moldau::io {

IoStatus call_overlapped(size_t count, size_t threads, const std::function<IoStatus(size_t)>& call) {
  std::atomic<size_t> next{0};
  std::atomic<bool> failed{false};
  IoStatus outcome;
  const auto work = [&] {
    for (size_t i = next++; i < count && !failed; i = next++)
      if (IoStatus status = call(i); !status && !failed.exchange(true)) outcome = std::move(status);
  };
  std::vector<std::thread> others;
  while (others.size() + 1 < std::min(threads, count)) {
    try {
      others.emplace_back(work);
    } catch (const std::system_error&) {
      break;  // fewer threads will do
    }
  }
  work();
  for (std::thread& other : others) other.join();
  return outcome;
}

}  // namespace moldau::io
