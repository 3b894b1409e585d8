// MetadataTopic: creates __remote_log_metadata once a topic is tiered, and finds the leaders of its partitions. In this folder a
// "shard" is one of these partitions, and a "partition" belongs to a tiered topic.
#pragma once
#include <memory>
#include <optional>
#include <vector>

#include "io/lifetime.h"
#include "metadata/cluster_image.h"
#include "net/brokers/broker_link.h"
#include "tiered/catalog/catalog_parts.h"

namespace moldau::tiered {

struct ShardLeader {
  BrokerId id = kNoBroker;
  LeaderEpoch epoch = kNoLeaderEpoch;
  io::Endpoint address;
  bool operator==(const ShardLeader&) const = default;
};

class MetadataTopic {
 public:
  explicit MetadataTopic(const CatalogParts& parts) : parts_(parts), alarm_(parts, [this] { create(); }) {}

  void apply(std::shared_ptr<const ClusterImage> image);
  const ClusterImage& image() const { return *image_; }
  const std::vector<Uuid>& tiered_topics() const { return tiered_; }

  // After a deletion these describe the former topic, without leaders, until there is a new one.
  const Uuid& id() const { return id_; }
  const std::vector<ShardLeader>& leaders() const { return leaders_; }
  std::optional<size_t> shard_of(const TopicPartition& partition) const;

  std::unique_ptr<net::BrokerLink> connect(const ShardLeader& leader, std::string_view role) const;
  // Sends ListOffsets as a consumer.
  void find_offset(net::BrokerLink& peer, size_t shard, int64_t timestamp,
                   std::move_only_function<void(Result<Offset>)> done) const;
  std::string error() const;  // empty if the topic is usable or not needed

 private:
  void find_tiered_topics();
  void create();
  void on_created(const Status& status);

  const CatalogParts& parts_;
  std::shared_ptr<const ClusterImage> image_ = std::make_shared<ClusterImage>();
  std::vector<Uuid> tiered_;
  size_t max_tiered_replicas_ = 0;
  Uuid id_;
  std::vector<ShardLeader> leaders_;
  bool creating_ = false;
  bool too_few_brokers_ = false;
  bool warned_of_replicas_ = false;
  CatalogRetries retries_;
  CatalogAlarm alarm_;
  io::Lifetime lifetime_;
};

inline constexpr Duration kShardRequestTimeout = std::chrono::seconds(15);

// "cannot VERB __remote_log_metadata-SHARD: ERROR"
std::string shard_failure(std::string_view verb, size_t shard, const Error& error);

}  // namespace moldau::tiered
