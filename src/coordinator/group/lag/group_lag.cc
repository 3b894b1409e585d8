#include "coordinator/group/lag/group_lag.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "base/assert.h"
#include "coordinator/group/lag/lag_text.h"
#include "coordinator/group/lag/streams_text.h"
#include "metadata/features.h"

namespace moldau {
namespace {

// Calls visit(partition, start) for each known position.
template <class Visit>
void each_position(std::vector<GroupSample>& groups, Visit visit) {
  for (GroupSample& group : groups) {
    for (GroupSample::Topic& topic : group.topics)
      for (GroupSample::Committed& start : topic.offsets)
        if (start.offset.value >= 0) visit(TopicPartition{topic.id, start.partition}, start);
  }
}

// For the partitions in which a group lags. `image` has them all.
QueriesByLeader log_start_queries(std::vector<GroupSample>& groups, const HighWatermarks& ends,
                                  const ClusterImage& image) {
  std::set<TopicPartition> lagging;
  each_position(groups, [&](const TopicPartition& id, const GroupSample::Committed& start) {
    if (const auto end = ends.find(id); end != ends.end() && start.offset < end->second) lagging.insert(id);
  });
  QueriesByLeader queries;
  for (const TopicPartition& id : lagging) {
    const PartitionRegistration& partition = *image.partition(id);
    ports::OffsetQuery query{.partition = id, .current_leader_epoch = partition.leader_epoch};
    query.timestamp = ports::kEarliest;
    queries[partition.leader].push_back(query);
  }
  return queries;
}

// A stored offset follows retention only with the next fetch. A share group's summary does not say which records are finished, so
// this takes them for deleted ones: the lag is never too low.
void skip_deleted_records(std::vector<GroupSample>& groups, const HighWatermarks& log_starts) {
  each_position(groups, [&](const TopicPartition& id, GroupSample::Committed& start) {
    const auto first = log_starts.find(id);
    if (first == log_starts.end() || first->second <= start.offset) return;
    const int64_t deleted = first->second.value - std::exchange(start.offset, first->second).value;
    start.missed = deleted;
    if (start.finished > 0)
      start.finished = static_cast<int32_t>(std::max<int64_t>(start.finished - deleted, 0));
  });
}

}  // namespace

GroupLag::GroupLag(Parts parts)
    : runtime_(parts.runtime),
      home_(runtime_.control_lane()),
      groups_(parts.groups),
      share_state_(parts.share_state),
      unread_ages_(parts.unread_ages),
      lookup_parts_{home_, parts.partitions, parts.peers, parts.self, std::move(parts.listener)} {}

void GroupLag::add_metrics(metrics::Registry& registry) {
  registry.add_async([this](const metrics::Scrape&, const metrics::Reply& reply) {
    collect(Detail::kAges, [reply](std::optional<Collected> result) {
      if (!result) return reply(nullptr);
      reply([found = *std::move(result)](metrics::PrometheusText& out) {
        out.append(lag_text(found.groups, found.high_watermarks, found.ages, kMaxTextBytes) +
                   group_states_text(found.groups) + streams_text(found.groups));
      });
    });
  });
}

void GroupLag::collect(Detail detail, Done done) {
  ASSERT(!done_, "collections do not overlap");
  done_ = std::move(done);
  if (closed_ || !groups_.image()) return finish({});
  sample(detail);
}

void GroupLag::close() {
  ASSERT(home_.inside(), "GroupLag belongs to the control lane");
  closed_ = true;
  finish({});
}

void GroupLag::sample(Detail detail) {
  collection_ = std::make_unique<Collection>();
  collection_->detail = detail;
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
  for (ShareStateCalls::Summary& summary : summaries) summary.restart_if_lost();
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
        const auto read_log_starts = [this, image](HighWatermarks found) {
          const QueriesByLeader queries = log_start_queries(collection_->groups, found, *image);
          if (queries.empty()) return drop_deleted_topics(std::move(found));
          collection_->lookup.emplace(lookup_parts_, image, queries, kStepTimeout,
                                      [this, ends = std::move(found)](const auto& log_starts) mutable {
                                        skip_deleted_records(collection_->groups, log_starts);
                                        drop_deleted_topics(std::move(ends));
                                      });
        };
        collection_->lookup.emplace(lookup_parts_, image, resolved.second, kStepTimeout, read_log_starts);
      }));
}

void GroupLag::drop_deleted_topics(HighWatermarks high_watermarks) {
  runtime_.pool().call(
      home_,
      [groups = std::move(collection_->groups), found = std::move(high_watermarks),
       image = groups_.image()]() mutable {
        // ListOffsets uses names. If a topic was deleted meanwhile, the result may be that of a new topic.
        absl::erase_if(found, [&](const auto& entry) { return !image->topic(entry.first.topic_id); });
        return Collected{std::move(groups), std::move(found)};
      },
      collection_->lifetime.guard([this](Collected result) { read_ages(std::move(result)); }));
}

void GroupLag::read_ages(Collected result) {
  // The plots need ages only to tell a few transaction markers from records.
  constexpr int64_t kMaxMarkers = 8;
  const int64_t max_lag = collection_->detail == Detail::kAges ? INT64_MAX : kMaxMarkers;
  const auto collected = std::make_shared<Collected>(std::move(result));
  const auto image = groups_.image();
  const auto on_ages = [this, collected](AgesByPosition ages) {
    collected->ages = std::move(ages);
    finish(std::move(*collected));
  };
  runtime_.pool().call(
      home_,
      [collected, image, max_lag] {
        return lagging_positions(collected->groups, collected->high_watermarks, *image, max_lag);
      },
      collection_->lifetime.guard([this, image, on_ages](PositionsByLeader positions) {
        collection_->ages.emplace(AgeLookup::Parts{lookup_parts_, unread_ages_, image}, std::move(positions),
                                  kStepTimeout, on_ages);
      }));
}

void GroupLag::finish(std::optional<Collected> result) {
  collection_.reset();
  if (const Done done = std::exchange(done_, nullptr)) done(std::move(result));
}

}  // namespace moldau
