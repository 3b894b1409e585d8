// The acknowledgements of ShareFetch and ShareAcknowledge requests, and the checks that need no delivery state.
#pragma once
#include <span>
#include <vector>

#include "ports/shares.h"

namespace moldau::api {

// Sorts by partition. The batches of a repeated partition are joined, so that its one result covers all of them.
void join_repeated_partitions(std::vector<ports::ShareAcknowledgements>& parts);

// Each partition that the request names, once and in ascending order, with or without batches.
template <class Request>
std::vector<ports::ShareAcknowledgements> acknowledgements_of(const Request& request) {
  std::vector<ports::ShareAcknowledgements> parts;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      auto& part = parts.emplace_back();
      part.partition = {topic.topic_id, PartitionId(partition.partition_index)};
      part.batches.reserve(partition.acknowledgement_batches.size());
      for (const auto& batch : partition.acknowledgement_batches) {
        part.batches.push_back({Offset(batch.first_offset), Offset(batch.last_offset), {}});
        auto& types = part.batches.back().types;
        types.reserve(batch.acknowledge_types.size());
        for (const int8_t type : batch.acknowledge_types) types.push_back(static_cast<AcknowledgeType>(type));
      }
    }
  }
  join_repeated_partitions(parts);
  return parts;
}

// `highest` is kRenew if the request has announced renewals, and otherwise kReject.
Status validate_acknowledgements(std::span<const Acknowledgement> batches, AcknowledgeType highest);

}  // namespace moldau::api
