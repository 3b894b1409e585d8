#include "sim/clients/partition_tail.h"

#include <utility>

namespace moldau::sim {

PartitionTail::PartitionTail(const ClientWorld& machine, Destination partition, bool committed_only,
                             Visitor visit)
    : partition_(std::move(partition)),
      committed_only_(committed_only),
      visit_(std::move(visit)),
      client_(machine) {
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
    read_committed(response->responses[0].partitions[0], records_, position_, visit_);
    poll_later();
  });
}

}  // namespace moldau::sim
