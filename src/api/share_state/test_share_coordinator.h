// A share coordinator for tests of the handlers. It returns the state that each part carries, and fences negative state epochs.
#pragma once
#include "base/java_text.h"
#include "ports/share_coordinator.h"

namespace moldau::api::testing {

struct TestShareCoordinator final : ports::ShareCoordinatorPort {
  PartitionId partition_for(const io::Lane& /*from*/, const TopicImage& topic,
                            std::string_view key) const override {
    return PartitionId(coordinator_partition(key, static_cast<int32_t>(topic.partitions.size())));
  }
  void execute(io::Lane& /*from*/, ShareStateRequest request, Done done) override {
    last = std::move(request);
    std::vector<Result<ShareState>> results(last.parts.size(), fail(ErrorCode::kFencedStateEpoch));
    for (size_t i = 0; i < results.size(); ++i)
      if (last.parts[i].state.state_epoch >= 0) results[i] = last.parts[i].state;
    done(std::move(results));
  }

  ShareStateRequest last;
};

}  // namespace moldau::api::testing
