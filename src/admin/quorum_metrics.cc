#include "admin/quorum_metrics.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::admin {
namespace {

void write_leaders(metrics::PrometheusText& out, const NodeSample& sample) {
  int64_t waiting = 0;
  out.family("moldau_quorum_acks_replica_lag", "gauge", "records that a follower of a quorum topic lacks");
  for (const LaneSample& lane : sample.lanes) {
    for (const PartitionSample& partition : lane.partitions) {
      waiting += partition.waiting_acks;
      const TopicImage* topic =
          partition.followers.empty() ? nullptr : sample.image->topic(partition.id.topic_id);
      if (!topic) continue;
      for (const auto& [replica, log_end] : partition.followers)
        out.sample_of(fmt::format(R"({{topic="{}",partition="{}",replica="{}"}})", topic->name,
                                  partition.id.partition.value, replica.value),
                      std::max<int64_t>(partition.log_end.value - log_end.value, 0));
    }
  }
  out.family("moldau_produce_waiting_acks", "gauge", "batches that wait for replicas");
  out.sample().value(waiting);
}

void write_elections(metrics::PrometheusText& out, const NodeSample& sample) {
  int64_t leaderless = 0;
  if (sample.quorum_leader == sample.node_id)
    sample.image->topics().for_each([&](const Uuid&, const TopicImage& topic) {
      topic.partitions.for_each([&](PartitionId, const PartitionRegistration& partition) {
        leaderless += partition.awaits_log_ends();
      });
    });
  out.family("moldau_quorum_acks_leaderless_partitions", "gauge",
             "partitions whose election waits for log ends, on the active controller");
  out.sample().value(leaderless);
  out.family("moldau_quorum_acks_elections_total", "counter",
             "elections from log ends since this node became the active controller");
  out.sample_of(R"({kind="clean"})", sample.log_end_elections.clean);
  out.sample_of(R"({kind="unclean"})", sample.log_end_elections.unclean);
}

}  // namespace

void write_quorum_acks(metrics::PrometheusText& out, const NodeSample& sample) {
  write_leaders(out, sample);
  write_elections(out, sample);
}

}  // namespace moldau::admin
