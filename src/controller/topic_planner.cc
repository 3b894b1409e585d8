#include "controller/topic_planner.h"

#include <algorithm>
#include <map>
#include <set>

#include "config/value.h"
#include "controller/configs/quorum_opt_in.h"
#include "controller/configs/replica_goals.h"
#include "controller/configs/topic_configs.h"
#include "controller/configs/validation_keys.h"
#include "controller/tiering/tiered_configs.h"
#include "controller/topic_assignment.h"
#include "controller/under_replicated.h"
#include "metadata/backup/topic_restore.h"
#include "metadata/topic_names.h"
#include "mirror/settings.h"
#include "mirror/topic_mark.h"
#include "protocol/metadata/clear_elr_record.h"
#include "protocol/metadata/config_record.h"
#include "protocol/metadata/producer_ids_record.h"
#include "protocol/metadata/topic_record.h"

namespace moldau {
namespace {

using protocol::CreateTopicsRequest;
using protocol::CreateTopicsResponse;
using CreatableTopicResult = CreateTopicsResponse::CreatableTopicResult;

constexpr int64_t kMaxPartitionsPerRequest = 10'000;

class Creation {
 public:
  Creation(const ControllerView& view, const CreateTopicsRequest& request, const TopicAccess& access,
           RandomStream& random, LeaderEpoch first_epoch)
      : view_(view), request_(request), access_(access), random_(random), first_epoch_(first_epoch) {}

  Result<Plan<CreateTopicsResponse>> plan() {
    sort_out();
    TRY(check_total());
    for (const CreateTopicsRequest::CreatableTopic& topic : request_.topics) {
      if (is_out(topic)) continue;
      if (auto created = create(topic); !created) {
        if (created.error().code == ErrorCode::kPolicyViolation)
          return std::unexpected(std::move(created).error());
        add_error(topic.name, std::move(created).error());
      }
    }
    for (std::string_view name : duplicates_)
      add_error(name, {ErrorCode::kInvalidRequest, "Duplicate topic name."});
    for (auto& [name, error] : refused_) add_error(name, error);
    for (const Uuid& id : growing_) set_replica_goal(plan_.records, id, kDefaultReplicas);
    if (request_.validate_only) plan_.records.clear();
    return std::move(plan_);
  }

 private:
  // Names that come more than once, that are the cluster's own, or that the caller may not create.
  void sort_out() {
    std::set<std::string_view> names;
    for (const CreateTopicsRequest::CreatableTopic& topic : request_.topics)
      if (!names.insert(topic.name).second) duplicates_.insert(topic.name);
    for (std::string_view name : names) {
      if (duplicates_.contains(name)) continue;
      if (name == kClusterMetadataTopic)
        refused_[name] = {ErrorCode::kInvalidRequest,
                          "Creation of internal topic __cluster_metadata is prohibited."};
      else if (!TopicAccess::allows(access_.create, name))
        refused_[name] = {ErrorCode::kTopicAuthorizationFailed, "Authorization failed."};
    }
  }

  bool is_out(const CreateTopicsRequest::CreatableTopic& topic) const {
    return duplicates_.contains(topic.name) || refused_.contains(topic.name);
  }

  // Before anything is placed: a count is a small number in a request, and a lot of work here.
  Status check_total() const {
    int64_t total = 0, replicas = 0;
    for (const CreateTopicsRequest::CreatableTopic& topic : request_.topics) {
      if (is_out(topic)) continue;
      if (!topic.assignments.empty()) {
        total += static_cast<int64_t>(topic.assignments.size());
      } else {
        const int64_t count =
            topic.num_partitions == -1 ? view_.options.default_partitions : std::max(topic.num_partitions, 0);
        const int64_t factor = topic.replication_factor == -1
                                   ? view_.options.default_replication_factor
                                   : std::max<int64_t>(topic.replication_factor, 0);
        total += count;
        replicas += count * factor;
      }
      if (total > kMaxPartitionsPerRequest)
        return fail(ErrorCode::kPolicyViolation, "Excessively large number of partitions per request.");
    }
    return check_replica_total(view_, replicas);
  }

  Status check_name(std::string_view name) const {
    TRY(validate_topic_name(name));
    const std::string_view colliding = view_.index.colliding_topic(name);
    const bool exists = view_.image.topic(name) != nullptr;
    if (exists)
      return fail(ErrorCode::kTopicAlreadyExists, "Topic '" + std::string(name) + "' already exists.");
    if (!colliding.empty())
      return fail(
          ErrorCode::kInvalidTopicException,
          "Topic '" + std::string(name) + "' collides with existing topic: " + std::string(colliding));
    return {};
  }

  Result<TopicConfigs> check_configs(const CreateTopicsRequest::CreatableTopic& topic) const {
    TopicConfigs configs;
    std::string nulls;
    for (const auto& config : topic.configs) {
      // A restore names the key, so that a controller that would ignore the tagged field refuses the topic.
      if (config.name == kRestoringKey && is_restore(topic)) continue;
      if (config.value)
        configs[std::string(config.name)] = std::string(*config.value);
      else
        nulls += (nulls.empty() ? "" : ",") + std::string(config.name);
    }
    if (!nulls.empty())
      return fail(ErrorCode::kInvalidConfig, "Null value not supported for topic configs: " + nulls);
    TRY(validate_topic_configs(configs, view_.options));
    TRY(validate_tiered_configs(topic.name, configs, view_.image, view_.options));
    return configs;
  }

  Status create(const CreateTopicsRequest::CreatableTopic& topic) {
    if (is_restore(topic)) {
      TRY(check_restore(topic));
      if (topic.restore.finish || view_.image.topic(topic.restore.topic_id)) return continue_restore(topic);
    }
    TRY(check_name(topic.name));
    TRY_ASSIGN(const auto mark, mark_of_copy(topic));
    TRY_ASSIGN(const TopicConfigs configs, check_configs(topic));
    if (is_restore(topic) && !is_tiered(configs))
      return invalid_config("A restored topic needs remote.storage.enable=true.");
    TRY_ASSIGN(std::vector<PartitionRegistration> partitions,
               assign_new_topic(view_, topic, configs, random_));
    TRY(validate_quorum_opt_in(view_, {ConfigType::kTopic, topic.name}, configs));
    TRY(check_validation_keys(view_.image, configs));
    TRY(validate_quorum_acks(configs, view_.image, partitions.front().replicas.size()));
    if (plan_.records.size() + (is_restore(topic) ? 4 : 1) + configs.size() + partitions.size() >
        kMaxRecordsPerPlan)
      return too_many_records();
    TRY(access_.charge(partitions.size()));
    const Uuid id = is_restore(topic) ? topic.restore.topic_id : new_topic_id();
    for (PartitionRegistration& partition : partitions)
      partition.leader_epoch = mark                ? mark->base_epoch
                               : is_restore(topic) ? LeaderEpoch(topic.restore.leader_epoch)
                                                   : first_epoch_;
    add_records(topic.name, id, configs, partitions);
    if (mark) add_config_record(plan_.records, {ConfigType::kTopic, topic.name}, kMirrorKey, mark->text());
    if (is_restore(topic)) begin_restore(topic);
    if (has_replica_goal(view_, topic) && std::ssize(partitions.front().replicas) < kDefaultReplicas)
      growing_.push_back(id);
    add_result(topic.name, id, configs, partitions);
    return {};
  }

  // For a topic that a restore from a backup will fill.
  Result<std::optional<mirror::TopicMark>> mark_of_copy(
      const CreateTopicsRequest::CreatableTopic& topic) const {
    if (topic.copy.mirror.empty()) return std::nullopt;
    if (!TopicAccess::allows(access_.restore, topic.name))
      return fail(ErrorCode::kClusterAuthorizationFailed, "A restore needs ALTER on the cluster.");
    const mirror::Settings settings = mirror::read_mirrors(view_.image)[std::string(topic.copy.mirror)];
    if (!settings.is_restore() || !settings.adds_topics())
      return invalid_request("The mirror of the restore does not exist, or has stopped.");
    if (is_restore(topic) || is_internal_topic(topic.name) || topic.copy.leader_epoch > INT32_MAX / 2)
      return invalid_request("This topic cannot be restored from a backup.");
    return mirror::TopicMark{.mirror = std::string(topic.copy.mirror),
                             .source_id = topic.copy.source_topic_id,
                             .base_epoch = mirror::base_epoch_above(topic.copy.leader_epoch),
                             .since_ms = view_.image.last_timestamp()};
  }

  static bool is_restore(const CreateTopicsRequest::CreatableTopic& topic) {
    return !topic.restore.topic_id.is_zero();
  }

  static bool is_tiered(const TopicConfigs& configs) {
    const auto enable = configs.find("remote.storage.enable");
    return enable != configs.end() && config::parse_boolean(enable->second) == true;
  }

  Status check_restore(const CreateTopicsRequest::CreatableTopic& topic) const {
    if (!TopicAccess::allows(access_.restore, topic.name))
      return fail(ErrorCode::kClusterAuthorizationFailed, "A restore needs ALTER on the cluster.");
    if (request_.topics.size() > 1)
      return fail(ErrorCode::kInvalidRequest, "A restore needs a request of its own.");
    if (topic.restore.topic_id.is_reserved() || topic.restore.leader_epoch < 0 ||
        topic.restore.leader_epoch > INT32_MAX / 2 || topic.restore.next_producer_id > INT64_MAX / 2)
      return fail(ErrorCode::kInvalidRequest,
                  "The topic id, leader epoch or producer id to restore is out of range.");
    Status ready;
    view_.image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
      if (!broker.features.contains(kTieredStoreFeature))  // it would lead an empty log
        ready = fail(ErrorCode::kInvalidRequest,
                     "A restore needs Moldau with tiered storage on every broker. Broker " +
                         std::to_string(id.value) + " lacks it.");
    });
    return ready;
  }

  void begin_restore(const CreateTopicsRequest::CreatableTopic& topic) {
    set_restoring(topic.name, "true");
    if (topic.restore.next_producer_id > view_.image.next_producer_id().value_or(0))
      plan_.records.add(
          protocol::ProducerIdsRecord{
              .broker_id = -1, .broker_epoch = -1, .next_producer_id = topic.restore.next_producer_id},
          0);
  }

  // The request that begins a restore and the one that finishes it may both be repeated.
  Status continue_restore(const CreateTopicsRequest::CreatableTopic& topic) {
    const TopicImage* existing = view_.image.topic(topic.restore.topic_id);
    if (!existing) return fail(ErrorCode::kUnknownTopicId, "The topic was deleted during its restore.");
    const bool restoring = is_restoring(view_.image, topic.name);
    if (existing->name != topic.name || (!restoring && !topic.restore.finish))
      return fail(
          ErrorCode::kTopicAlreadyExists,
          "Topic '" + existing->name + "' has this id and is in service. Nothing is left to restore.");
    if (restoring && topic.restore.finish) set_restoring(topic.name, std::nullopt);
    CreatableTopicResult& result = plan_.response.topics.emplace_back();
    result.name = topic.name;
    result.topic_id = existing->id;
    result.error_message = std::nullopt;
    return {};
  }

  void set_restoring(std::string_view topic, std::optional<std::string_view> value) {
    plan_.records.add(protocol::ConfigRecord{.resource_type = static_cast<int8_t>(ConfigType::kTopic),
                                             .resource_name = topic,
                                             .name = kRestoringKey,
                                             .value = value},
                      0);
  }

  Uuid new_topic_id() {
    for (;;)
      if (const Uuid id = random_.uuid(); !view_.image.topic(id)) return id;
  }

  void add_records(std::string_view name, Uuid id, const TopicConfigs& configs,
                   const std::vector<PartitionRegistration>& partitions) {
    plan_.records.add(protocol::TopicRecord{.name = name, .topic_id = id}, 0);
    for (const auto& [key, value] : configs)
      plan_.records.add(protocol::ConfigRecord{.resource_type = static_cast<int8_t>(ConfigType::kTopic),
                                               .resource_name = name,
                                               .name = key,
                                               .value = value},
                        0);
    // As after any change of it: eligible leaders were counted by the former value.
    if (configs.contains("min.insync.replicas") &&
        view_.image.feature_level(kEligibleLeaderReplicasFeature) > 0)
      plan_.records.add(protocol::ClearElrRecord{.topic_name = name}, 0);
    const int16_t version = view_.image.metadata_version().partition_record;
    for (size_t i = 0; i < partitions.size(); ++i)
      plan_.records.add(partitions[i].to_record(id, PartitionId(static_cast<int32_t>(i))), version);
  }

  void add_result(std::string_view name, Uuid id, const TopicConfigs& configs,
                  const std::vector<PartitionRegistration>& partitions) {
    CreatableTopicResult& result = plan_.response.topics.emplace_back();
    result.name = name;
    result.topic_id = id;
    result.error_message = std::nullopt;
    if (!TopicAccess::allows(access_.describe_configs, name)) {
      result.topic_config_error_code = static_cast<int16_t>(ErrorCode::kTopicAuthorizationFailed);
      return;
    }
    result.num_partitions = static_cast<int32_t>(partitions.size());
    result.replication_factor = static_cast<int16_t>(partitions.front().replicas.size());
    for (config::TopicSetting& config :
         settings_in_force(configs, partitions.front(), view_.image, view_.options)) {
      auto& out = result.configs->emplace_back();
      out.name = config.key;
      out.value = std::nullopt;
      if (config.value) out.value = plan_.arena.keep(std::move(*config.value));
      out.config_source = static_cast<int8_t>(config.source);
    }
  }

  void add_error(std::string_view name, Error error) {
    CreatableTopicResult& result = plan_.response.topics.emplace_back();
    result.name = name;
    result.error_code = static_cast<int16_t>(error.code);
    result.error_message = plan_.arena.keep(std::move(error.message));
  }

  const ControllerView& view_;
  const CreateTopicsRequest& request_;
  const TopicAccess& access_;
  RandomStream& random_;
  const LeaderEpoch first_epoch_;
  std::set<std::string_view> duplicates_;
  std::map<std::string_view, Error> refused_;
  std::vector<Uuid> growing_;  // their records come last, and do not count towards the request's limit
  Plan<CreateTopicsResponse> plan_;
};

}  // namespace

Result<Plan<CreateTopicsResponse>> plan_create_topics(const ControllerView& view,
                                                      const CreateTopicsRequest& request,
                                                      const TopicAccess& access, RandomStream& random,
                                                      LeaderEpoch first_epoch) {
  return Creation(view, request, access, random, first_epoch).plan();
}

}  // namespace moldau
