// DerivedState: what the controller derives from its image, kept up while records are replayed. Pure. Owner: the controller's lane.
#pragma once
#include "controller/state/cluster_index.h"
#include "controller/state/log_end_reports.h"
#include "controller/state/preferred_replicas.h"
#include "metadata/image_observer.h"

namespace moldau {

class DerivedState : public ImageObserver {
 public:
  const ClusterIndex& index() const { return index_; }
  const PreferredReplicas& preferred() const { return preferred_; }

  const LogEndReports& log_ends() const { return log_ends_; }
  LogEndReports& log_ends() { return log_ends_; }

  // The time of all that is told from now on.
  void set_now(Instant now) { now_ = now; }
  Instant now() const { return now_; }
  void rebuild(const ClusterImage& image) {
    index_.rebuild(image);
    preferred_.rebuild(image, now_);
    log_ends_ = {};
  }

  // ImageObserver
  void on_topic_created(const TopicImage& topic) override { index_.add_topic(topic); }
  void on_topic_deleted(const TopicImage& topic) override {
    index_.remove_topic(topic);
    preferred_.forget_topic(topic);
    log_ends_.forget_topic(topic.id);
  }
  void on_partition(const TopicImage& topic, PartitionId partition, const PartitionRegistration* before,
                    const PartitionRegistration& after) override {
    index_.update({topic.id, partition}, before, &after);
    preferred_.note({topic.id, partition}, after, now_);
    log_ends_.note({topic.id, partition}, after);
  }
  void on_replaced(const ClusterImage& image) override { rebuild(image); }

 private:
  ClusterIndex index_;
  PreferredReplicas preferred_;
  LogEndReports log_ends_;
  Instant now_{};
};

}  // namespace moldau
