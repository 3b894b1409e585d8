// LedPartitions: keeps a LedPartition for each partition that this broker leads and that is tiered or still has remote segments.
// Owner: the tier lane.
#pragma once
#include <map>

#include "metadata/cluster_delta.h"
#include "tiered/upload/driver/upload_context.h"

namespace moldau {
class Partitions;
}

namespace moldau::tiered {

class LedPartition;

class LedPartitions {
 public:
  struct Parts {  // all outlive it
    io::Runtime& runtime;
    Partitions& partitions;
    ports::ObjectStore& store;
    Catalog& catalog;
    const config::TierOptions& options;
    BrokerId self;
    std::string cluster_id;
  };
  explicit LedPartitions(const Parts& parts);
  ~LedPartitions();

  void set_cleanup_paused(bool paused) { cleanup_paused_ = paused; }
  void set_limits(const config::TierLimits& limits);  // nothing is transferred before the first call
  void apply(std::shared_ptr<const ClusterImage> image, const ClusterDelta& delta);
  void wake(const TopicPartition& id);
  // The partitions and the upload counters. The partitions of a stalled lane are left out.
  void describe(std::function<void(ports::TierStatus)> done);

 private:
  struct Survey {
    std::function<void(ports::TierStatus)> done;
    ports::TierStatus status;
    size_t missing = 0;
    io::Timer deadline;
  };
  void wake_topic(const TopicImage* topic);
  bool has_remote_part(const TopicImage& topic, const TopicPartition& id) const;
  void end_survey(uint64_t number);

  Partitions& partitions_;
  UploadContext context_;
  std::map<TopicPartition, std::unique_ptr<LedPartition>> led_;
  std::map<uint64_t, Survey> surveys_;
  uint64_t last_survey_ = 0;
  bool cleanup_paused_ = false;
  io::Lifetime lifetime_;
};

}  // namespace moldau::tiered
