// LastFetches: the last full fetch of each connection that has no fetch session. Clients such as librdkafka repeat nearly the same
// request, which then only has to be compared. Owner: one lane.
#pragma once
#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_map.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "base/time.h"

namespace moldau::api {

class FetchSession;

class LastFetches {
 public:
  using Connection = std::shared_ptr<const std::atomic<bool>>;  // ConnectedClient::gone

  static constexpr size_t kNodeLimit = 100'000;  // partitions
  static constexpr size_t kOverhead = 4;         // of a fetch, in partitions
  static constexpr Duration kMaxIdle = std::chrono::minutes(1);

  explicit LastFetches(size_t limit) : limit_(limit) {}

  // Null if there is none.
  std::shared_ptr<FetchSession> take(const Connection& connection);
  // Also drops the oldest fetches, while they are too many or their connections are closed or idle.
  void keep(const Connection& connection, std::shared_ptr<FetchSession> fetch, size_t partitions,
            Instant now);

 private:
  struct Kept {
    Connection connection;
    std::shared_ptr<FetchSession> fetch;
    size_t cost = 0;
    Instant since;
  };

  size_t limit_;
  size_t cost_ = 0;
  uint64_t last_number_ = 0;
  absl::btree_map<uint64_t, Kept> by_age_;
  absl::flat_hash_map<const void*, uint64_t> by_connection_;
};

}  // namespace moldau::api
