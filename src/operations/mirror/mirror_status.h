// The state of mirrors, put together from all brokers, and the request that changes it.
#pragma once
#include <set>

#include "client/cluster.h"
#include "mirror/description.h"
#include "mirror/settings.h"

namespace moldau::client {

inline bool has_stopped(const mirror::DescribedTopic& topic) {
  return topic.state == mirror::state_name(mirror::State::kStopped);
}

struct MirrorScope {
  std::string name;
  std::vector<std::string> topics;  // empty: all
};

struct MirrorStatus {
  std::string name;
  mirror::Settings settings;
  std::map<std::string, mirror::DescribedTopic> topics;  // with all of their partitions
  std::set<std::string> problems, local_groups;
  std::set<std::string> stopped_topics;  // that were set aside
  bool is_unanimous = true;              // the brokers that responded show the same topics and states
  std::vector<Buffer> frames;            // the topics point into them

  Status check_has_topics() const {
    if (!topics.empty()) return {};
    return fail(ErrorCode::kResourceNotFound,
                "mirror " + name + " has no topics; `moldau mirror describe` shows why");
  }
  void set_stopped_aside() {
    for (const auto& [topic_name, topic] : topics)
      if (has_stopped(topic)) stopped_topics.insert(topic_name);
    for (const std::string& topic_name : stopped_topics) topics.erase(topic_name);
  }
  void for_each_partition(const auto& visit) const {
    for (const auto& [topic_name, topic] : topics)
      for (const mirror::DescribedPartition& partition : topic.partitions) visit(topic, partition);
  }
};

Result<std::map<std::string, MirrorStatus>> all_mirrors(Cluster& cluster);
// `refresh` makes the brokers poll the source soon.
Result<MirrorStatus> mirror_status(Cluster& cluster, const MirrorScope& scope, bool refresh = false);
// The id of the cluster to which the file of that name leads on every broker. Shows the brokers' warnings about that file.
Result<std::string> probe_mirror_source(Cluster& cluster, const std::string& name, const Warn& warn);
Status alter_mirror(Cluster& cluster, const MirrorScope& scope, std::string_view action,
                    const config::Properties& settings = {});

// `awaited` returns what is still missing, or an empty text.
Result<MirrorStatus> await_mirror(Cluster& cluster, const MirrorScope& scope, Duration limit,
                                  const std::function<Result<std::string>(const MirrorStatus&)>& awaited);

}  // namespace moldau::client
