#include "replication/driver/local_replicas.h"
#include "metadata/peers.h"

#include <utility>

namespace moldau {

void LocalReplicas::set_image(std::shared_ptr<const ClusterImage> image) {
  if (image != image_) last_options_.reset();
  image_ = std::move(image);
}

const PartitionRegistration* LocalReplicas::assigned(const TopicPartition& id) const {
  const PartitionRegistration* partition = image_->partition(id);
  return partition && partition->replicas.contains(parts_.self) ? partition : nullptr;
}

bool LocalReplicas::depends_on_absent_disk(const TopicPartition& id) const {
  const PartitionRegistration* partition = assigned(id);
  if (!partition || partition->has_leader()) return false;
  const Uuid directory = partition->directory_of(parts_.self);
  return !directory.is_reserved() && !parts_.directories.root_of(directory) &&
         keeps_missing_logs_offline(*image_, *partition);
}

const TopicOptions& LocalReplicas::options_of(const std::string& topic) {
  if (!last_options_ || last_options_->first != topic)
    last_options_.emplace(topic, parts_.options_of(*image_, topic));
  return last_options_->second;
}

// A replica that was offline stays so for its lane until the log is added there.
void LocalReplicas::set(const TopicPartition& id, LogState state, std::optional<HostedLog> log) {
  const LogState before = table_.set(id, state, std::move(log));
  const bool offline = state == LogState::kMissing || state == LogState::kOffline || state == LogState::kLost;
  if (state == before || (!offline && (state != LogState::kAbsent || before == LogState::kHosted))) return;
  PartitionLane& lane = lane_of(id);
  lane.lane().run([&lane, id, offline] { lane.set_offline(id, offline); });
}

void LocalReplicas::release_name(const LogName& name) {
  const auto at = names_.find(name);
  if (--at->second.users == 0) on_name_free_(names_.extract(at).mapped().awaited);
}

void LocalReplicas::await_name(const LogName& name) {
  if (const auto at = names_.find(name); at != names_.end()) at->second.awaited = true;
}

}  // namespace moldau
