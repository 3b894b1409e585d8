// KeptLogsPort: the logs of deleted topics that this broker keeps. Any lane may call it.
#pragma once
#include <functional>
#include <map>

#include "base/ids.h"
#include "io/lane.h"

namespace moldau::ports {

class KeptLogsPort {
 public:
  using Sizes = std::map<TopicPartition, int64_t>;  // in bytes; -1: not measured yet

  virtual ~KeptLogsPort() = default;
  // `done` runs on `from`.
  virtual void describe(io::Lane& from, std::move_only_function<void(Sizes)> done) = 0;
};

}  // namespace moldau::ports
