#include "admin/compaction_metrics.h"

namespace moldau::admin {

void write_compaction(metrics::PrometheusText& out, const NodeSample& sample) {
  out.family("moldau_compaction_held_removals", "gauge",
             "expired tombstones and markers that the last compaction kept for other replicas; absent if 0");
  for (const LaneSample& lane : sample.lanes) {
    for (const PartitionSample& partition : lane.partitions) {
      if (partition.held_removals == 0) continue;
      if (const TopicImage* topic = sample.image->topic(partition.id.topic_id))
        out.sample()
            .label("topic", topic->name)
            .label("partition", int64_t{partition.id.partition.value})
            .value(partition.held_removals);
    }
  }
}

}  // namespace moldau::admin
