// DeltaRecorder: notes in a delta what records do to an image. Private to ImageReplay.
#pragma once
#include "metadata/cluster_delta.h"
#include "metadata/image_observer.h"

namespace moldau {

class DeltaRecorder final : public ImageObserver {
 public:
  explicit DeltaRecorder(ClusterDelta& delta) : delta_(delta) {}

  void on_topic_created(const TopicImage& topic) override {
    // If it has an entry, it was deleted and has come back with its id. Subscribers still have it.
    const auto kind =
        delta_.topics.contains(topic.id) ? TopicChange::Kind::kChanged : TopicChange::Kind::kCreated;
    delta_.topics[topic.id] = {kind, topic.name, {}};
  }
  void on_topic_deleted(const TopicImage& topic) override {
    const auto entry = delta_.topics.find(topic.id);
    if (entry != delta_.topics.end() && entry->second.kind == TopicChange::Kind::kCreated)
      delta_.topics.erase(entry);
    else
      delta_.topics[topic.id] = {TopicChange::Kind::kDeleted, topic.name, {}};
  }
  void on_partition(const TopicImage& topic, PartitionId partition, const PartitionRegistration*,
                    const PartitionRegistration&) override {
    TopicChange& change = delta_.topics[topic.id];  // a created one has it already
    if (change.kind != TopicChange::Kind::kChanged) return;
    if (change.name.empty()) change.name = topic.name;
    change.partitions.insert(change.partitions.end(), partition);
  }
  void on_broker(BrokerId id, const BrokerRegistration*, const BrokerRegistration*) override {
    delta_.brokers.insert(id);
  }
  void on_controller(BrokerId id) override { delta_.controllers.insert(id); }
  void on_config(const ConfigResource& resource) override { delta_.configs.insert(resource); }
  void on_feature(const std::string& name) override { delta_.features.insert(name); }
  void on_cluster_id() override { delta_.cluster_id = true; }
  void on_client_quotas() override { delta_.client_quotas = true; }
  void on_security() override { delta_.security = true; }
  void on_producer_ids() override { delta_.producer_ids = true; }

 private:
  ClusterDelta& delta_;
};

}  // namespace moldau
