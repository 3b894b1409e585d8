// RestoreRun: carries a restore plan out on a cluster. Every step may be repeated, and only the last one opens the topic.
#pragma once
#include <map>

#include "client/topics.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/describe_cluster.h"
#include "tiered/restore/restore_plan.h"

namespace moldau::client {

struct RestoreTarget {
  std::string topic;
  Uuid id;
  int32_t partitions = 0;
  int16_t replication_factor = -1;
  tiered::TopicSettings configs;
  tiered::RestorePlan plan;
};

class RestoreRun {
 public:
  using ProgressOf = std::function<tiered::RestoreProgress(std::string step)>;

  RestoreRun(Cluster& cluster, const RestoreTarget& target, Warn warn, ProgressOf progress,
             std::function<WallMs()> wall_ms)
      : cluster_(cluster),
        target_(target),
        warn_(std::move(warn)),
        progress_of_(std::move(progress)),
        wall_ms_(std::move(wall_ms)) {}

  // Changes nothing. Call it before run().
  Status check();
  bool continues() const { return continues_; }  // an earlier run has created the topic
  Status run();
  // Whether the leaders can read the remote segments with their own settings.
  Status verify();

 private:
  using RestoredLog = protocol::DescribeClusterRequest::RestoredLog;

  protocol::CreateTopicsRequest creation() const;
  Status send(const protocol::CreateTopicsRequest& request);
  Result<TopicInfo> find_topic(const std::string& name);
  Result<TopicInfo> await_topic(const std::string& name);
  Status read_registered(const TopicInfo& catalog);
  tiered::SegmentState state_of(const tiered::RemoteSegment& segment) const;
  Status start_replicas();
  Status start_replicas_on(BrokerId broker, std::span<const RestoredLog> logs);
  Status register_segments();

  Cluster& cluster_;
  const RestoreTarget& target_;
  const Warn warn_;
  const ProgressOf progress_of_;
  const std::function<WallMs()> wall_ms_;
  bool continues_ = false;
  std::map<Uuid, tiered::SegmentState> registered_;  // segments of the topic in __remote_log_metadata
};

}  // namespace moldau::client
