#include "sim/clients/partition_tail.h"

#include <utility>

namespace moldau::sim {

PartitionTail::PartitionTail(const ClientWorld& machine, Destination partition, bool committed_only,
                             Visitor visit, int64_t from)
    : partition_(std::move(partition)),
      committed_only_(committed_only),
      visit_(std::move(visit)),
      client_(machine),
      position_(from) {
  poll();
}

void PartitionTail::poll() {
  protocol::FetchRequest request =
      read_committed_request(partition_.name, partition_.partition, position_, 100'000);
  if (!committed_only_) request.isolation_level = 0;
  client_.send(partition_, request, 12, [this](const protocol::FetchResponse* response) {
    const auto poll_later = [this] { client_.pause(800, [this] { poll(); }); };
    if (!response || response->responses.empty() || response->responses[0].partitions.at(0).error_code != 0)
      return client_.back_off(poll_later);
    const auto& fetched = response->responses[0].partitions[0];
    const int64_t before = position_;
    read_committed(fetched, records_, position_, visit_);
    if (position_ > before && position_ < fetched.last_stable_offset)
      return client_.pause(1, [this] { poll(); });
    poll_later();
  });
}

}  // namespace moldau::sim
