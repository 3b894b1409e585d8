#include "mirror_driver/mirror_lane.h"

namespace moldau::mirror {

void MirrorLane::apply(const Change& change) {
  for (const auto& [id, led] : change.topics) {
    if (!led.partitions.empty())
      mirrors_.try_emplace(led.mark->mirror, lane_, files_, led.mark->mirror)
          .first->second.set_topic(id, led);
    else
      for (auto& [name, copies] : mirrors_) copies.set_topic(id, led);
  }
  for (auto& [name, copies] : mirrors_)
    if (const auto rules = change.rules.find(name); rules != change.rules.end())
      copies.set_rules(rules->second);
  if (!timer_) tick();
}

void MirrorLane::tick() {
  timer_.cancel();
  std::erase_if(mirrors_, [](const auto& entry) { return entry.second.empty(); });
  ProgressMap progress;
  for (auto& [name, copies] : mirrors_) copies.tick(progress);
  publish_(std::move(progress));
  if (!mirrors_.empty()) timer_ = lane_.lane().after(std::chrono::milliseconds(250), [this] { tick(); });
}

PartitionCopy* MirrorLane::restored(std::string_view mirror, const TopicPartition& id) {
  const auto copies = mirrors_.find(std::string(mirror));
  return copies == mirrors_.end() ? nullptr : copies->second.restored(id);
}

void MirrorLane::close() {
  timer_.cancel();
  mirrors_.clear();
}

}  // namespace moldau::mirror
