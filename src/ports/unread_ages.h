// UnreadAgesPort: how old the first record is that a consumer at a given offset has yet to read. Only a partition's leader knows.
#pragma once
#include <functional>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "io/lane.h"

namespace moldau::ports {

struct ConsumerPosition {
  TopicPartition partition;
  Offset offset;
  auto operator<=>(const ConsumerPosition&) const = default;
};

// This broker does not lead the partition, the read failed or was too slow, or the record has no timestamp.
inline constexpr int64_t kUnknownAge = -1;

class UnreadAgesPort {
 public:
  // One age for each position, in milliseconds by this broker's clock. It is 0 only if no record is left to read: a timestamp
  // in the future gives 1.
  using Done = std::move_only_function<void(std::vector<int64_t>)>;

  virtual ~UnreadAgesPort() = default;
  // From any lane; `done` runs on `from`, once, in a later task. After `timeout`, it gets what has been found.
  virtual void find(io::Lane& from, std::vector<ConsumerPosition> positions, Duration timeout, Done done) = 0;
};

}  // namespace moldau::ports
