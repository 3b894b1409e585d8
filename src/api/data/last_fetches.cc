#include "api/data/last_fetches.h"

#include <utility>

namespace moldau::api {

std::shared_ptr<FetchSession> LastFetches::take(const Connection& connection) {
  const auto at = by_connection_.find(connection.get());
  if (at == by_connection_.end()) return nullptr;
  const uint64_t number = at->second;
  by_connection_.erase(at);
  auto node = by_age_.extract(number);
  cost_ -= node.mapped().cost;
  return std::move(node.mapped().fetch);
}

void LastFetches::keep(const Connection& connection, std::shared_ptr<FetchSession> fetch, size_t partitions,
                       Instant now) {
  const size_t cost = partitions + kOverhead;
  take(connection);
  if (cost > limit_) return;
  while (!by_age_.empty()) {
    const Kept oldest = by_age_.begin()->second;
    if (cost_ + cost <= limit_ && !*oldest.connection && now - oldest.since < kMaxIdle) break;
    take(oldest.connection);
  }
  cost_ += cost;
  by_age_.emplace(++last_number_, Kept{connection, std::move(fetch), cost, now});
  by_connection_.emplace(connection.get(), last_number_);
}

}  // namespace moldau::api
