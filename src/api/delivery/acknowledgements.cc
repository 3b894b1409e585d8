#include "api/delivery/acknowledgements.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace moldau::api {
namespace {

// Empty: the batch is well-formed.
std::string_view acknowledgement_flaw(const Acknowledgement& batch, Offset previous_last,
                                      AcknowledgeType highest) {
  if (batch.first.value < 0 || batch.first > batch.last ||
      batch.last.value == std::numeric_limits<int64_t>::max())
    return "is not a range of offsets";
  if (batch.first < previous_last) return "does not follow the previous one";
  if (batch.types.size() != 1 && std::ssize(batch.types) != batch.last.value - batch.first.value + 1)
    return "needs one type, or one for each offset";
  for (const AcknowledgeType type : batch.types) {
    if (type < AcknowledgeType::kGap || type > AcknowledgeType::kRenew) return "has an unknown type";
    if (type > highest) return "renews a lock, but the request does not set IsRenewAck";
  }
  return {};
}

}  // namespace

void join_repeated_partitions(std::vector<ports::ShareAcknowledgements>& parts) {
  if (parts.size() < 2) return;
  std::ranges::stable_sort(parts, {}, &ports::ShareAcknowledgements::partition);
  size_t last = 0;
  for (size_t i = 1; i < parts.size(); ++i) {
    if (parts[i].partition == parts[last].partition)
      std::ranges::move(parts[i].batches, std::back_inserter(parts[last].batches));
    else if (++last != i)
      parts[last] = std::move(parts[i]);
  }
  parts.resize(last + 1);
}

Status validate_acknowledgements(std::span<const Acknowledgement> batches, AcknowledgeType highest) {
  Offset previous_last(-1);
  for (const Acknowledgement& batch : batches) {
    if (const std::string_view flaw = acknowledgement_flaw(batch, previous_last, highest); !flaw.empty())
      return invalid_request(fmt::format("The acknowledgement of offsets {} to {} {}.", batch.first.value,
                                         batch.last.value, flaw));
    // Kafka notices an overlap of one offset only when it applies the second batch, so the code differs.
    if (batch.first == previous_last)
      return fail(ErrorCode::kInvalidRecordState,
                  fmt::format("Offset {} is acknowledged twice.", batch.first.value));
    previous_last = batch.last;
  }
  return {};
}

}  // namespace moldau::api
