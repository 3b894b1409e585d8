#include "replication/metrics/replica_sampler.h"
#include "replication/partition/lane_walk.h"

namespace moldau::metrics {
namespace {

constexpr int64_t kLateTransactionMarginMs = 300'000;  // as in Kafka

PartitionSample sample_partition(Partition& partition, WallMs late_before) {
  const Log& log = partition.log();
  PartitionSample sample{partition.identity().id,
                         log.log_start(),
                         log.log_end(),
                         partition.high_watermark(),
                         log.size(),
                         partition.traffic(),
                         static_cast<int64_t>(partition.waiting_acks())};
  sample.unstable = partition.high_watermark() - log.last_stable_offset(partition.high_watermark());
  sample.held_removals = partition.held_removals();
  sample.has_late_transaction =
      partition.leads() && log.producers().oldest_transaction_seen_ms().value_or(late_before) < late_before;
  if (!partition.leader() || !partition.leader()->uses_quorum()) return sample;
  for (const FollowerState& follower : partition.leader()->followers())
    if (follower.verified) sample.followers.emplace_back(follower.id, follower.fetched_end);
  return sample;
}

void sample_lane(const ReplicaParts& parts, const Scrape& scrape, size_t lane,
                 std::function<void(LaneSample)> done) {
  FetchCounters& fetched = parts.fetch_counters[lane];
  fetched.keep_only([&](const Uuid& id) { return scrape.image->topic(id) != nullptr; });
  if (!parts.partitions) return done({});
  PartitionLane& partitions = parts.partitions->lane(lane);
  const WallMs late_before =
      partitions.lane().clock().wall_ms() - parts.transaction_max_timeout_ms - kLateTransactionMarginMs;
  const auto sample = std::make_shared<LaneSample>(
      LaneSample{partitions.host()->traffic, fetched.total(), fetched.by_topic()});
  sample->forced_truncations = partitions.host()->forced_truncations;
  sample->isr_shrinks = partitions.host()->isr_shrinks;
  sample->isr_expansions = partitions.host()->isr_expansions;
  sample->partitions.reserve(partitions.size());
  const auto visit = [sample, late_before](Partition& partition, io::Task next) {
    if (partition.has_log()) {
      sample->partitions.push_back(sample_partition(partition, late_before));
      sample->max_follower_lag = std::max(sample->max_follower_lag, partition.follower().lag());
    }
    next();
  };
  LaneWalk::start(partitions, visit, [sample, done = std::move(done)] { done(std::move(*sample)); });
}

}  // namespace

void add_replica_metrics(Registry& registry, const ReplicaParts& parts) {
  registry.add_async([&runtime = registry.runtime(), parts](const Scrape& scrape, const Reply& reply) {
    io::gather<LaneSample>(
        runtime.control_lane(), runtime.lanes(),
        [parts, &scrape](size_t lane, auto done) { sample_lane(parts, scrape, lane, std::move(done)); },
        [parts, &scrape, reply](std::vector<LaneSample> lanes) {
          BrokerSample sample{parts.min_insync_replicas, parts.directories ? parts.directories->offline() : 0,
                              parts.assignment ? parts.assignment->offline() : 0, std::move(lanes)};
          if (parts.assignment) sample.replicas_in_conflict = parts.assignment->roles().defended().size();
          reply([&scrape, sample = std::move(sample)](PrometheusText& out) {
            write_topics(out, scrape, sample);
          });
        });
  });
}

}  // namespace moldau::metrics
