#include "mirror_driver/lane_copies.h"

#include <algorithm>

#include "base/backoff.h"

namespace moldau::mirror {

void LaneCopies::stop_fetching(const TopicPartition& id) {
  for (auto& [broker, fetcher] : fetchers_) fetcher.remove(id);
}

void LaneCopies::set_topic(const Uuid& id, const Led& led) {
  for (auto at = copies_.lower_bound({id, PartitionId(0)});
       at != copies_.end() && at->first.topic_id == id;) {
    const auto epoch = led.partitions.find(at->first.partition);
    const bool stays = epoch != led.partitions.end() && at->second.is_for(epoch->second);
    if (!stays || led.mark->generation != at->second.mark().generation) stop_fetching(at->first);
    at = stays ? std::next(at) : copies_.erase(at);
  }
  for (const auto& [index, epoch] : led.partitions) {
    const PartitionLog::Identity identity{{id, index}, led.topic};
    copies_.try_emplace(identity.id, lane_, identity, epoch, led.mark).first->second.set_mark(led.mark);
  }
}

void LaneCopies::tick(ProgressMap& progress) {
  for (auto& [broker, fetcher] : fetchers_) fetcher.report_contact();
  for (auto at = copies_.begin(); at != copies_.end();) {
    auto& [id, copy] = *at;
    progress.emplace(id, copy.tick());
    if (!copy.wants_records()) stop_fetching(id);
    at = copy.is_finished() ? copies_.erase(at) : std::next(at);
  }
  std::erase_if(fetchers_, [](const auto& entry) { return entry.second.empty(); });
  if (!rules_.is_restore && lane_.lane().clock().now() >= next_lookup_) look_up_leaders();
}

std::vector<PartitionCopy*> LaneCopies::without_fetcher() {
  std::vector<PartitionCopy*> found;
  for (auto& entry : copies_) {
    const auto has_it = [&](const auto& fetcher) { return fetcher.second.has(entry.first); };
    if (entry.second.wants_records() && std::ranges::none_of(fetchers_, has_it))
      found.push_back(&entry.second);
  }
  return found;
}

void LaneCopies::look_up_leaders() {
  std::set<std::string> names;
  for (const PartitionCopy* copy : without_fetcher()) names.insert(copy->identity().topic);
  if (names.empty()) lookups_ = 0;
  if (const Instant now = lane_.lane().clock().now(); now >= next_review_) {
    next_review_ = now + std::chrono::seconds(30);
    for (const auto& [id, copy] : copies_)
      if (copy.wants_records()) names.insert(copy.identity().topic);
  }
  if (names.empty()) return;
  source_.reconnect();
  next_lookup_ = Instant::max();
  source_.describe(std::vector(names.begin(), names.end()),
                   [this](const Result<SourceView>& view) { on_view(view); });
}

void LaneCopies::on_view(const Result<SourceView>& view) {
  constexpr Backoff kLookups{std::chrono::milliseconds(100), std::chrono::seconds(2)};
  const Instant now = lane_.lane().clock().now();
  next_lookup_ = now + kLookups.delay(lookups_++, now);
  for (auto& [broker, fetcher] : fetchers_)
    if (view) fetcher.release_outdated(*view);
  for (PartitionCopy* copy : without_fetcher()) {
    if (!view) copy->interrupt(view.error().message);
    const auto leader = view ? copy->locate(*view, rules_.cluster_id) : std::nullopt;
    if (!leader) continue;
    if (!fetchers_.contains(leader->broker))
      fetchers_.try_emplace(leader->broker, lane_.lane(), rules_, leader->broker,
                            source_.open(view->brokers.at(leader->broker)));
    fetchers_.at(leader->broker).add(*copy);
  }
}

}  // namespace moldau::mirror
