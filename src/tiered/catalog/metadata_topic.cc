#include "tiered/catalog/metadata_topic.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/value.h"
#include "metadata/defaults.h"
#include "metadata/topic_names.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/list_offsets.h"
#include "tiered/segment_records.h"

namespace moldau::tiered {
namespace {

size_t replicas_of_first_partition(const TopicImage& topic) {
  const PartitionRegistration* first = topic.partition(PartitionId(0));
  return first ? first->replicas.size() - first->removing_replicas.size() : 0;
}

}  // namespace

std::string shard_failure(std::string_view verb, size_t shard, const Error& error) {
  return fmt::format("cannot {} {}-{}: {}{}{}", verb, kRemoteLogMetadataTopic, shard, error_name(error.code),
                     error.message.empty() ? "" : ": ", error.message);
}

void MetadataTopic::apply(std::shared_ptr<const ClusterImage> image) {
  const auto before = std::exchange(image_, std::move(image));
  if (!before->configs().same_as(image_->configs()) || !before->topic_ids().same_as(image_->topic_ids()))
    find_tiered_topics();
  const TopicImage* topic = image_->topic(kRemoteLogMetadataTopic);
  if (!topic || topic->partitions.empty()) {
    leaders_.assign(leaders_.size(), {});
    if (!tiered_.empty()) alarm_.at(std::max(retries_.next, parts_.now()));
    return;
  }
  retries_ = {};
  id_ = topic->id;
  leaders_.clear();
  topic->partitions.for_each([&](PartitionId, const PartitionRegistration& partition) {
    const BrokerRegistration* broker = image_->broker(partition.leader);
    const RegisteredListener* listener = broker ? broker->listener(parts_.listener) : nullptr;
    leaders_.push_back(
        listener ? ShardLeader{partition.leader, partition.leader_epoch, {listener->host, listener->port}}
                 : ShardLeader{});
  });
  const size_t replicas = replicas_of_first_partition(*topic);
  if (replicas < std::min<size_t>(max_tiered_replicas_, 3) && !std::exchange(warned_of_replicas_, true))
    parts_.runtime.logger().warn(
        "tiered", fmt::format("{} has replication factor {}, but a tiered topic has {}. Remote records are "
                              "only as available as this topic: add replicas with `moldau reassign`",
                              kRemoteLogMetadataTopic, replicas, max_tiered_replicas_));
}

void MetadataTopic::find_tiered_topics() {
  tiered_.clear();
  max_tiered_replicas_ = 0;
  image_->topics().for_each([&](const Uuid& id, const TopicImage& topic) {
    const std::string* enabled = image_->config(ConfigType::kTopic, topic.name, "remote.storage.enable");
    if (!enabled || !config::parse_boolean(*enabled).value_or(false)) return;
    tiered_.push_back(id);
    max_tiered_replicas_ = std::max(max_tiered_replicas_, replicas_of_first_partition(topic));
  });
}

std::optional<size_t> MetadataTopic::shard_of(const TopicPartition& partition) const {
  if (leaders_.empty()) return std::nullopt;
  return static_cast<size_t>(catalog_partition_for(partition, static_cast<int32_t>(leaders_.size())).value);
}

void MetadataTopic::create() {
  if (creating_ || tiered_.empty() || image_->topic(kRemoteLogMetadataTopic) ||
      !image_->is_active(parts_.self))
    return;
  config::TierMetadataOptions wanted = parts_.options.metadata;
  // A cluster that is smaller than the default gets what it can hold. Registered brokers count even while they are down.
  const size_t brokers = image_->brokers().size();
  const auto standard = static_cast<size_t>(config::TierMetadataOptions{}.replication_factor);
  if (too_few_brokers_ && std::cmp_equal(wanted.replication_factor, standard) && brokers < standard) {
    wanted.replication_factor = static_cast<int16_t>(std::clamp(max_tiered_replicas_, brokers, standard));
    wanted.min_isr = 1;
  }
  ports::Kept<protocol::CreateTopicsRequest> request;
  request.message.timeout_ms = static_cast<int32_t>(to_ms(kShardRequestTimeout));
  auto& topic = request.message.topics.emplace_back();
  topic.name = kRemoteLogMetadataTopic;
  topic.num_partitions = wanted.partitions;
  topic.replication_factor = wanted.replication_factor;
  topic.configs = {{"cleanup.policy", "delete"},     {"retention.ms", "-1"},
                   {"retention.bytes", "-1"},        {"flush.messages", "1"},
                   {"max.message.bytes", "1048588"}, {"unclean.leader.election.enable", "false"}};
  const bool follows_brokers =
      std::cmp_equal(wanted.replication_factor, standard) && defaults_in_force(*image_) != Defaults::kKafka;
  if (follows_brokers) topic.replication_factor = -1;
  if (!follows_brokers || wanted.min_isr != config::TierMetadataOptions{}.min_isr ||
      !min_isr_follows_replicas(*image_))
    topic.configs.push_back(
        {kMinIsr, request.arena.keep(std::to_string(std::min(wanted.min_isr, wanted.replication_factor)))});
  creating_ = true;
  parts_.controller.submit(
      {.lane = &parts_.runtime.tier_lane(), .version = protocol::CreateTopicsRequest::kVersions.last},
      std::move(request),
      lifetime_.guard([this](const Result<ports::Kept<protocol::CreateTopicsResponse>>& reply) {
        if (!reply) return on_created(std::unexpected(reply.error()));
        for (const auto& result : reply->message.topics)
          if (result.error_code != 0)
            return on_created(fail(static_cast<ErrorCode>(result.error_code),
                                   std::string(result.error_message.value_or(""))));
        on_created({});
      }));
}

void MetadataTopic::on_created(const Status& status) {
  creating_ = false;
  if (status || status.error().code == ErrorCode::kTopicAlreadyExists)
    return alarm_.after(std::chrono::seconds(1));
  const bool was_lasting = retries_.is_lasting();
  too_few_brokers_ = status.error().code == ErrorCode::kInvalidReplicationFactor;
  retries_.failed(
      parts_.now(),
      fmt::format(
          "cannot create {}: {}: {}{}", kRemoteLogMetadataTopic, error_name(status.error().code),
          status.error().message,
          too_few_brokers_
              ? " Start more brokers, or lower rlmm.config.remote.log.metadata.topic.replication.factor."
              : ""));
  if (retries_.is_lasting() && !was_lasting) parts_.runtime.logger().warn("tiered", retries_.cause);
  alarm_.at(retries_.next);
}

std::unique_ptr<net::BrokerLink> MetadataTopic::connect(const ShardLeader& leader,
                                                        std::string_view role) const {
  return std::make_unique<net::BrokerLink>(
      net::BrokerLink::Parts{
          parts_.runtime.tier_lane(), parts_.peers, [this] { return image_.get(); }, parts_.listener,
          fmt::format("{}_client_{}_{}", kRemoteLogMetadataTopic, parts_.self.value, role)},
      leader.id);
}

void MetadataTopic::find_offset(net::BrokerLink& peer, size_t shard, int64_t timestamp,
                                std::move_only_function<void(Result<Offset>)> done) const {
  ports::Kept<protocol::ListOffsetsRequest> request;
  request.message.replica_id = -1;
  request.message.topics.push_back(
      {kRemoteLogMetadataTopic, {{static_cast<int32_t>(shard), leaders_[shard].epoch.value, timestamp}}});
  ports::ask<protocol::ListOffsetsRequest>(
      peer, std::move(request), kShardRequestTimeout, [done = std::move(done)](const auto& reply) mutable {
        if (!reply) return done(std::unexpected(reply.error()));
        const auto& topics = reply->message.topics;
        if (topics.size() != 1 || topics.front().partitions.size() != 1)
          return done(fail(ErrorCode::kCorruptMessage, "the response does not match the request"));
        const auto& result = topics.front().partitions.front();
        if (result.error_code != 0) return done(fail(static_cast<ErrorCode>(result.error_code)));
        done(Offset(result.offset));
      });
}

std::string MetadataTopic::error() const {
  if (tiered_.empty()) return {};
  if (!image_->topic(kRemoteLogMetadataTopic)) return retries_.is_lasting() ? retries_.cause : "";
  const auto offline = std::ranges::find(leaders_, kNoBroker, &ShardLeader::id);
  if (offline == leaders_.end()) return {};
  return fmt::format("{}-{} has no leader on the listener {}", kRemoteLogMetadataTopic,
                     offline - leaders_.begin(), parts_.listener);
}

}  // namespace moldau::tiered
