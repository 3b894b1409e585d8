#include "coordinator/group/lag/group_lag.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/assert.h"
#include "coordinator/group/lag/lag_text.h"
#include "coordinator/group/lag/streams_text.h"
#include "metadata/features.h"

namespace moldau {

GroupLag::GroupLag(Parts parts)
    : runtime_(parts.runtime),
      home_(runtime_.control_lane()),
      groups_(parts.groups),
      share_state_(parts.share_state),
      lookup_parts_{home_, parts.partitions, parts.peers, parts.self, std::move(parts.listener)} {}

void GroupLag::add_metrics(metrics::Registry& registry) {
  registry.add_async([this](const metrics::Scrape&, const metrics::Reply& reply) {
    ASSERT(!reply_, "scrapes do not overlap");
    reply_ = reply;
    if (closed_ || !groups_.image()) return finish({});
    sample();
  });
}

void GroupLag::close() {
  ASSERT(home_.inside(), "GroupLag belongs to the control lane");
  closed_ = true;
  finish({});
}

void GroupLag::sample() {
  collection_ = std::make_unique<Collection>();
  collection_->sampling_timer = home_.after(kStepTimeout, [this] { read_share_state(); });
  groups_.sample(collection_->sampling.guard([this](std::vector<GroupSample> groups) {
    std::ranges::move(groups, std::back_inserter(collection_->groups));
  }),
                 collection_->sampling.guard([this] { read_share_state(); }));
}

void GroupLag::read_share_state() {
  collection_->sampling.end();
  collection_->sampling_timer.cancel();
  std::vector<ShareStateCalls::Target> targets = share_partitions(collection_->groups);
  if (targets.empty() || groups_.image()->feature_level(kShareFeature) < 1) return resolve({});
  collection_->share_summaries.emplace(home_, std::move(targets),
                                       ShareStateCalls::read_summaries(home_, share_state_), kStepTimeout,
                                       [this](auto summaries) { resolve(std::move(summaries)); });
}

void GroupLag::resolve(std::vector<ShareStateCalls::Summary> summaries) {
  using Resolved = std::pair<std::vector<GroupSample>, QueriesByLeader>;
  runtime_.pool().call(
      home_,
      [groups = std::move(collection_->groups), summaries = std::move(summaries),
       image = groups_.image()]() mutable {
        add_share_offsets(groups, summaries, *image);
        QueriesByLeader queries = resolve_partitions(groups, *image);
        return Resolved(std::move(groups), std::move(queries));
      },
      collection_->lifetime.guard([this, image = groups_.image()](Resolved resolved) {
        collection_->groups = std::move(resolved.first);
        collection_->lookup.emplace(lookup_parts_, image, resolved.second, kStepTimeout,
                                    [this](HighWatermarks found) { render(std::move(found)); });
      }));
}

void GroupLag::render(HighWatermarks high_watermarks) {
  runtime_.pool().call(
      home_,
      [groups = std::move(collection_->groups), found = std::move(high_watermarks),
       image = groups_.image()]() mutable {
        // ListOffsets uses names. If a topic was deleted meanwhile, the result may be that of a new topic.
        absl::erase_if(found, [&](const auto& entry) { return !image->topic(entry.first.topic_id); });
        return lag_text(groups, found, kMaxTextBytes) + streams_text(groups);
      },
      collection_->lifetime.guard([this](std::string text) { finish(std::move(text)); }));
}

void GroupLag::finish(std::string text) {
  collection_.reset();
  if (const metrics::Reply reply = std::exchange(reply_, nullptr))
    reply([text = std::move(text)](metrics::PrometheusText& out) { out.append(text); });
}

}  // namespace moldau
