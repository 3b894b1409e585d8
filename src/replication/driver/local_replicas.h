// LocalReplicas: what the parts of an Assignment share: the image that it applies, each replica's state, and the directory names
// that are in use. Owner: the control lane.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "io/random.h"
#include "io/stall_watch.h"
#include "metadata/cluster_image.h"
#include "replication/driver/assignment_step.h"
#include "replication/driver/replica_fetchers.h"
#include "replication/logs/hosted_logs.h"
#include "replication/logs/log_remover.h"
#include "replication/partition/partitions.h"

namespace moldau {

struct AssignmentParts {
  // How partitions of other brokers are followed.
  struct Following {
    ReplicaFetchers* fetchers = nullptr;  // null: nobody is followed
    std::string listener;                 // where brokers reach each other
  };

  io::Lane& lane;
  io::Logger& logger;
  io::Random& random;
  DataDirectories& directories;
  Partitions& partitions;
  BrokerId self;
  std::function<TopicOptions(const ClusterImage&, std::string_view topic)> options_of;
  // One of the directories, by its index, can't be used any more; the error says why. Its partitions are offline.
  std::function<void(size_t root, const Error&)> on_root_failed;
  Following following{};
  // root_of() or is_lost() of a partition has changed, and not through a step.
  std::function<void(const ClusterImage&, const TopicPartition&)> on_directory_changed{};
  io::StallWatch* stalls = nullptr;
  LogRemover::Unassigned unassigned{};
  std::function<void()> on_late_report{};  // the next heartbeat has news, and not through apply()
};

class LocalReplicas {
 public:
  // `on_name_free`: no work uses some name any more; `awaited` if a replica is offline for it.
  LocalReplicas(AssignmentParts parts, std::function<void(bool awaited)> on_name_free)
      : parts_(std::move(parts)), on_name_free_(std::move(on_name_free)) {}

  const AssignmentParts& parts() const { return parts_; }
  bool has_image() const { return image_ != nullptr; }
  const ClusterImage& image() const { return *image_; }  // of the latest step
  const std::shared_ptr<const ClusterImage>& shared_image() const { return image_; }
  void set_image(std::shared_ptr<const ClusterImage> image);
  // Null unless the image gives the replica to this broker.
  const PartitionRegistration* assigned(const TopicPartition& id) const;
  // The partition has no leader, and the metadata has this replica in a log directory that the broker lacks.
  bool depends_on_absent_disk(const TopicPartition& id) const;
  const TopicOptions& options_of(const std::string& topic);
  PartitionLane& lane_of(const TopicPartition& id) const {
    return parts_.partitions.lane(parts_.partitions.lane_of(id));
  }

  const ReplicaTable& table() const { return table_; }
  // Also lets the partition's lane know whether requests get KAFKA_STORAGE_ERROR.
  void set(const TopicPartition& id, LogState state, std::optional<HostedLog> log = std::nullopt);

  // Work on one name runs in order: no log is opened under a name that is in use.
  void use_name(const LogName& name) { ++names_[name].users; }
  void release_name(const LogName& name);
  bool is_name_in_use(const LogName& name) const { return names_.contains(name); }
  void await_name(const LogName& name);
  bool uses_names() const { return !names_.empty(); }

  StepHold begin_step(Step::Then then) {
    return std::make_shared<Step>(parts_.lane, lifetime_.watch(), std::move(then))->hold();
  }
  bool is_closing() const { return closing_; }
  void begin_closing() { closing_ = true; }
  // Before the parts of the Assignment are destroyed, with the holds that they have.
  void end_steps() { lifetime_.end(); }

 private:
  struct NameUse {
    int users = 0;
    bool awaited = false;
  };

  AssignmentParts parts_;
  std::function<void(bool)> on_name_free_;
  std::shared_ptr<const ClusterImage> image_;
  ReplicaTable table_;
  std::map<LogName, NameUse> names_;
  // Thousands of partitions of one topic come one after the other.
  std::optional<std::pair<std::string, TopicOptions>> last_options_;
  bool closing_ = false;
  io::Lifetime lifetime_;
};

}  // namespace moldau
