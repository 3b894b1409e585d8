#include "controller/status/mirror_operations.h"

#include <fmt/format.h>

#include "controller/status/controller_status.h"
#include "mirror/topic_mark.h"

namespace moldau {

void add_mirror_operations(const ClusterImage& image, json::Array& operations) {
  constexpr size_t kMostWaits = 5;
  const size_t limit = operations.size() + kMostListed;
  mirror::for_each_topic(image, {}, [&](const TopicImage& topic, const mirror::TopicMark& mark) {
    if (mark.state == mirror::State::kStopped || operations.size() >= limit) return;
    json::Array waits;
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration&) {
      const bool is_awaited = mark.is_ending() ? !mark.seal(index) : !mark.failure(index).empty();
      if (is_awaited && waits.size() < kMostWaits)
        waits.emplace_back(mark.is_ending() ? fmt::format("the stop offset of partition {}", index.value)
                                            : fmt::format("the recovery of partition {}: {}", index.value,
                                                          mark.failure(index)));
    });
    operations.push_back(
        json::Object{{"operation", "mirroring"},
                     {"topic", topic.name},
                     {"step", fmt::format("{} in mirror {}", state_name(mark.state), mark.mirror)},
                     {"running_ms", std::max<int64_t>(image.last_timestamp() - mark.since_ms, 0)},
                     {"eta_ms", nullptr},
                     {"waits_for", std::move(waits)}});
  });
}

}  // namespace moldau
