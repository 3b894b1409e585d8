#include "share/driver/share_host.h"

#include <fmt/format.h>

#include "base/backoff.h"
#include "base/quote.h"

namespace moldau::delivery {

std::string ShareHost::describe(const SharePartitionKey& key) const {
  const TopicImage* topic = image().topic(key.partition.topic_id);
  return fmt::format("share group {} on {}-{}", quote(key.group),
                     topic ? topic->name : key.partition.topic_id.text(), key.partition.partition.value);
}

void RetryPause::begin(io::Lane& lane, io::Task then) {
  constexpr Backoff kBackoff{std::chrono::milliseconds(100), std::chrono::seconds(2)};
  timer_ =
      lane.after(kBackoff.delay(failures_++, lane.clock().now()), [this, then = std::move(then)]() mutable {
        io::Task task = std::move(then);
        timer_.cancel();
        task();
      });
}

void RetryPause::reset() {
  timer_.cancel();
  failures_ = 0;
}

}  // namespace moldau::delivery
