// RestoreRun: carries a restore plan out on a cluster. Every step may be repeated, and only the last one opens the topic.
#pragma once
#include <map>

#include "cli/session.h"
#include "client/topics.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/describe_cluster.h"
#include "tiered/restore/restore_plan.h"

namespace moldau::cli {

struct RestoreTarget {
  std::string topic;
  Uuid id;
  int32_t partitions = 0;
  int16_t replication_factor = -1;
  tiered::TopicSettings configs;
  tiered::RestorePlan plan;
};

// Prints how far a step is, at most once a second and at its end.
tiered::RestoreProgress restore_progress(Session& session, std::string step);

class RestoreRun {
 public:
  RestoreRun(Session& session, const RestoreTarget& target) : session_(session), target_(target) {}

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

  Session& session_;
  Cluster& cluster_ = session_.cluster;
  const RestoreTarget& target_;
  bool continues_ = false;
  std::map<Uuid, tiered::SegmentState> registered_;  // segments of the topic in __remote_log_metadata
};

}  // namespace moldau::cli
