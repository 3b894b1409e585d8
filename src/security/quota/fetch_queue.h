// FetchQueue: the connections whose fetches a shared quota has refused, in the order of their first refusal. The bytes that a
// connection waits for are kept from the connections behind it. So each gets its turn, whichever returns first.
#pragma once
#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/time.h"

namespace moldau::quota {

class FetchQueue {
 public:
  static constexpr size_t kMaxWaiting =
      1024;  // further connections count as the last, until there is a place

  double bytes_ahead(uint64_t connection, Instant now) {
    std::erase_if(waiting_, [now](const Waiting& each) { return each.expires <= now; });
    double bytes = 0;
    for (const Waiting& each : waiting_) {
      if (each.connection == connection) break;
      bytes += each.bytes;
    }
    return bytes;
  }

  // A connection keeps its place if it returns before `expires`.
  void wait(uint64_t connection, double bytes, Instant expires) {
    if (const auto at = std::ranges::find(waiting_, connection, &Waiting::connection); at != waiting_.end())
      *at = {connection, bytes, expires};
    else if (waiting_.size() < kMaxWaiting)
      waiting_.push_back({connection, bytes, expires});
  }

  void remove(uint64_t connection) {
    std::erase_if(waiting_, [connection](const Waiting& each) { return each.connection == connection; });
  }

 private:
  struct Waiting {
    uint64_t connection;
    double bytes;
    Instant expires;
  };
  std::vector<Waiting> waiting_;
};

}  // namespace moldau::quota
