#include "server/probe/empty_disk.h"
#include "metadata/peers.h"

#include <fmt/format.h>

namespace moldau::server {

Status check_may_join_empty(const ClusterImage& image, BrokerId self, const std::string& directory) {
  int64_t unguarded = 0;
  std::string example;  // of a user's topic, if there is one
  image.topics().for_each([&](const Uuid&, const TopicImage& topic) {
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& partition) {
      if (!partition.replicas.contains(self) || keeps_missing_logs_offline(image, partition)) return;
      if (unguarded++ == 0 || example.starts_with("__"))
        example = fmt::format("{}-{}", topic.name, index.value);
    });
  });
  if (unguarded == 0) return {};
  return fail(
      ErrorCode::kInvalidConfig,
      fmt::format("{} was never formatted, but the cluster expects {} replica(s) on broker {}, such as {}. "
                  "If the disk is not mounted, mount it and start again. Only if its data is lost for good, "
                  "format this node, which then starts with empty replicas",
                  directory, unguarded, self.value, example));
}

}  // namespace moldau::server
