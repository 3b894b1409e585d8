// ImageObserver: told what each record does to an image, while it is replayed. For whoever keeps something beside an image that
// nobody else sees: with an observer in the place of ClusterDelta::before no former image has to be kept, so a change is made in
// place, and costs no copies. Called in the order of the records, within a transaction at once, in the midst of
// the change: the image and a topic's partitions are not to be looked at, and what is given is valid during the call only.
#pragma once
#include <string>

#include "metadata/cluster_image.h"

namespace moldau {

class ImageObserver {
 public:
  virtual ~ImageObserver() = default;

  virtual void on_topic_created(const TopicImage&) {}  // it has no partitions yet
  // With its partitions: they are not told one by one.
  virtual void on_topic_deleted(const TopicImage&) {}
  // null: there is none.
  virtual void on_partition(const TopicImage&, PartitionId, const PartitionRegistration* /*before*/,
                            const PartitionRegistration& /*after*/) {}
  virtual void on_broker(BrokerId, const BrokerRegistration* /*before*/,
                         const BrokerRegistration* /*after*/) {}
  virtual void on_controller(BrokerId) {}
  virtual void on_config(const ConfigResource&) {}
  virtual void on_feature(const std::string&) {}
  virtual void on_cluster_id() {}
  virtual void on_client_quotas() {}
  virtual void on_security() {}
  virtual void on_producer_ids() {}
  // Everything may be another one: a transaction was aborted.
  virtual void on_replaced(const ClusterImage&) {}
};

}  // namespace moldau
