#include "share/driver/share_host.h"

#include <fmt/format.h>

#include "base/quote.h"

namespace moldau::delivery {

std::string ShareHost::describe(const SharePartitionKey& key) const {
  const TopicImage* topic = image().topic(key.partition.topic_id);
  return fmt::format("share group {} on {}-{}", quote(key.group),
                     topic ? topic->name : key.partition.topic_id.text(), key.partition.partition.value);
}

void RetryPause::begin(io::Lane& lane, io::Task then) {
  constexpr Duration kMin = std::chrono::milliseconds(100), kMax = std::chrono::seconds(2);
  delay_ = std::clamp(2 * delay_, kMin, kMax);
  timer_ = lane.after(delay_, [this, then = std::move(then)]() mutable {
    io::Task task = std::move(then);
    timer_.cancel();
    task();
  });
}

void RetryPause::reset() {
  timer_.cancel();
  delay_ = {};
}

}  // namespace moldau::delivery
