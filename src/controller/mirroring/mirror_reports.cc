#include "controller/mirroring/mirror_reports.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "config/defaults.h"
#include "config/value.h"
#include "controller/configs/config_records.h"
#include "controller/configs/replica_goals.h"
#include "controller/tiering/tiered_configs.h"
#include "controller/topic_assignment.h"
#include "controller/topic_planner.h"
#include "controller/under_replicated.h"
#include "metadata/topic_names.h"
#include "mirror/copied_configs.h"
#include "mirror/settings.h"
#include "mirror/source_view.h"
#include "mirror/topic_mark.h"

namespace moldau::mirror {
namespace {

using Report = protocol::ReportMirrorRequest;

constexpr int32_t kPartitionsAtOnce = 2000;  // a larger topic grows with later reports
constexpr int32_t kMostPartitions = 100'000;
constexpr size_t kRecordsAtOnce = kMaxRecordsPerPlan / 4;
constexpr size_t kLongestFailure = 500;

Result<TopicConfigs> reported_configs(const Report::SourceTopic& topic) {
  TopicConfigs configs;
  for (const auto& [key, value] : topic.configs) configs[std::string(key)] = value;
  configs = copied_configs(std::move(configs));
  for (const auto& [key, value] : configs)
    if (!is_valid_here(key, value))
      return invalid_config(
          fmt::format("The source has {0}={1}, which is not valid here. Replace it with `moldau mirror start "
                      "--config {0}=VALUE`.",
                      key, value));
  return configs;
}

class TopicFollowing {
 public:
  TopicFollowing(const ControllerView& view, const Settings& settings, RandomStream& random,
                 RecordBuffer& records)
      : view_(view), settings_(settings), random_(random), records_(records) {}

  Status create(const Report::SourceTopic& source, TopicMark mark) {
    if (source.leader_epoch > INT32_MAX / 2) return invalid_request("Its leader epoch is too high.");
    TRY_ASSIGN(TopicConfigs configs, reported_configs(source));
    configs.merge(settings_.topic_configs());
    if (!configs.contains("cleanup.policy") || !configs.contains("retention.ms"))
      return invalid_config(
          "The source does not show its configuration. Allow DescribeConfigs there, or give cleanup.policy "
          "and retention.ms with `moldau mirror start --config`.");
    if (configs["cleanup.policy"].contains("compact"))
      std::erase_if(configs, [](const auto& entry) {
        return entry.first.starts_with("remote.") || entry.first.starts_with("local.");
      });
    const int16_t goal = wanted_factor(source);
    keep_durability(source, goal, configs);
    protocol::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = source.name;
    topic.num_partitions = std::min(source.partition_count, kPartitionsAtOnce);
    topic.replication_factor = first_factor(goal);
    for (const auto& [key, value] : configs) topic.configs.push_back({key, value});
    mark.base_epoch = base_epoch_above(source.leader_epoch);
    TRY_ASSIGN(const auto plan, plan_create_topics(view_, request, {}, random_, mark.base_epoch));
    if (const auto& result = plan.response.topics.front(); result.error_code != 0)
      return fail(static_cast<ErrorCode>(result.error_code), std::string(result.error_message.value_or("")));
    for (size_t i = 0; i < plan.records.size(); ++i) records_.add_framed(plan.records[i]);
    add_config_record(records_, {ConfigType::kTopic, source.name}, kMirrorKey, mark.text());
    if (topic.replication_factor < goal)
      set_replica_goal(records_, plan.response.topics.front().topic_id, goal);
    return {};
  }

  Status update(const Report::SourceTopic& source, const TopicMark& mark) {
    TRY(add_partitions(*view_.image.topic(source.name), source.partition_count, mark.base_epoch));
    TRY_ASSIGN(const TopicConfigs copied, reported_configs(source));
    TopicConfigs all = copied;
    mark.configs.for_each([&](const std::string& key, const std::string& value) {
      if (!key.starts_with(kMirrorKey)) all.try_emplace(key, value);
    });
    TRY(validate_topic_configs(all, view_.options));
    TRY(validate_tiered_configs(source.name, all, view_.image, view_.options));
    for (const auto& [key, value] : copied)
      if (const std::string* stored = mark.configs.find(key); !stored || *stored != value)
        add_config_record(records_, {ConfigType::kTopic, source.name}, key, value);
    return {};
  }

 private:
  int16_t wanted_factor(const Report::SourceTopic& source) const {
    const int16_t by_default =
        defaults_in_force(view_.image) != Defaults::kKafka && gets_replica_goal(view_.options, source.name)
            ? kDefaultReplicas
            : view_.options.default_replication_factor;
    return static_cast<int16_t>(config::parse_integer(settings_.get(kReplicationFactor))
                                    .value_or(std::max(source.replication_factor, by_default)));
  }

  // A factor that a user has set is no goal.
  int16_t first_factor(int16_t wanted) const {
    if (!settings_.get(kReplicationFactor).empty()) return wanted;
    const auto active = std::ranges::count(usable_brokers(view_), false, &UsableBroker::fenced);
    const int64_t brokers =
        defaults_in_force(view_.image) == Defaults::kKafka ? std::ssize(view_.image.brokers()) : active;
    return static_cast<int16_t>(
        std::max<int64_t>({std::min<int64_t>(wanted, brokers), view_.options.default_replication_factor, 1}));
  }

  // The operator's values are in `configs` already, and stay.
  void keep_durability(const Report::SourceTopic& source, int16_t factor, TopicConfigs& configs) const {
    const config::BrokerValues here = broker_values(view_.image, view_.options);
    const config::Key& flush = *config::find(config::topic_keys(), "flush.messages");
    const auto flush_here = config::parse_integer(config::resource_value(flush, nullptr, here).value_or(""));
    for (const auto& [key, value] : source.configs) {
      const int64_t number = config::parse_integer(value).value_or(0);
      const bool is_safer = key == kMinIsr
                                ? number > min_isr_for(config::topic_min_isr(nullptr, here), factor)
                                : key == flush.name && number < flush_here;
      if (is_safer && number > 0 && is_valid_here(key, value)) configs.try_emplace(std::string(key), value);
    }
  }

  Status add_partitions(const TopicImage& topic, int32_t wanted, LeaderEpoch epoch) {
    auto index = static_cast<int32_t>(topic.partitions.size());
    if (wanted <= index) return {};
    const int32_t count = std::min(wanted - index, kPartitionsAtOnce);
    TRY(check_replica_total(view_,
                            count * static_cast<int64_t>(topic.partition(PartitionId(0))->replicas.size())));
    TRY_ASSIGN(auto partitions, assign_more_partitions(
                                    view_, topic, {topic.name, index + count, std::nullopt}, count, random_));
    for (PartitionRegistration& partition : partitions) {
      partition.leader_epoch = epoch;
      records_.add(partition.to_record(topic.id, PartitionId(index++)),
                   view_.image.metadata_version().partition_record);
    }
    return {};
  }

  const ControllerView& view_;
  const Settings& settings_;
  RandomStream& random_;
  RecordBuffer& records_;
};

void take_topics(const ControllerView& view, const Report& request, RandomStream& random, WallMs now_ms,
                 Plan<protocol::ReportMirrorResponse>& plan) {
  const Settings settings = read_mirrors(view.image)[std::string(request.name)];
  if (settings.values.empty() || settings.get(kSourceClusterId) != request.source_cluster_id) return;
  const NameFilter filter = settings.topics();
  TopicFollowing following(view, settings, random, plan.records);
  std::set<std::string> seen;
  for (const Report::SourceTopic& topic : request.topics) {
    std::string colliding(topic.name);
    std::ranges::replace(colliding, '.', '_');
    if (plan.records.size() >= kRecordsAtOnce || !seen.insert(colliding).second) continue;
    const auto mark = TopicMark::read(view.image, topic.name);
    Status taken;
    if (topic.partition_count < 1 || topic.partition_count > kMostPartitions)
      taken = invalid_request(fmt::format("It must have 1 to {} partitions.", kMostPartitions));
    else if (!mark && settings.adds_topics() && filter.matches(topic.name))
      taken = following.create(
          topic,
          {.mirror = std::string(request.name), .source_id = topic.source_topic_id, .since_ms = now_ms});
    else if (mark && mark->mirror == request.name && mark->state == State::kMirroring &&
             !is_other_topic(mark->source_id, topic.source_topic_id))
      taken = following.update(topic, *mark);
    if (!taken)
      plan.response.refusals.push_back(
          plan.arena.keep(fmt::format("topic {}: {}", topic.name, taken.error().message)));
  }
}

void take_partition(const Report::Partition& report, std::string_view topic, TopicMark& mark,
                    RecordBuffer& records) {
  const PartitionId index(report.partition_index);
  const auto set = [&](PartitionKey kind, std::string value) {
    const std::string key = key_of(kind, index);
    if (const std::string* stored = mark.configs.find(key); stored && *stored == value) return;
    add_config_record(records, {ConfigType::kTopic, topic}, key, value);
    mark.configs.set(key, std::move(value));
  };
  if (report.generation != mark.generation) return;
  if (mark.is_ending() && report.stop_offset >= 0 && report.seal_offset >= report.stop_offset)
    set(PartitionKey::kSeal,
        Seal{Offset(report.stop_offset), Offset(report.seal_offset), LeaderEpoch(report.seal_epoch)}.text());
  if (report.failure == mirror::kLostStop || (!report.failure.empty() && mark.failure(index).empty()))
    set(PartitionKey::kFailure, std::string(report.failure.substr(0, kLongestFailure)));
  if (report.disproves_divergence && !mark.divergence(index).empty()) set(PartitionKey::kDivergence, "");
  if (report.synced_ms >= 0)
    set(PartitionKey::kSynced,
        fmt::format("{},{},{}", report.synced_ms, report.delete_retention_ms, report.synced_offset));
}

void take_partitions(const ClusterImage& image, const Report& request, WallMs now_ms, RecordBuffer& records) {
  std::map<std::string_view, TopicMark> marks;  // with the changes of this plan
  for (const Report::Partition& report : request.partitions) {
    const PartitionRegistration* partition =
        image.partition({report.topic_id, PartitionId(report.partition_index)});
    if (!partition || partition->leader_epoch.value != report.leader_epoch ||
        records.size() >= kRecordsAtOnce)
      continue;
    const std::string& name = image.topic(report.topic_id)->name;
    if (const auto stored = TopicMark::read(image, name))
      take_partition(report, name, marks.try_emplace(name, *stored).first->second, records);
  }
  for (auto& [name, mark] : marks) {
    bool sealed = mark.state == State::kStopping;
    for (size_t i = 0; sealed && i < image.topic(name)->partitions.size(); ++i)
      sealed = mark.seal(PartitionId(static_cast<int32_t>(i))).has_value();
    if (!sealed) continue;
    mark.state = State::kStopped;
    mark.since_ms = now_ms;
    add_config_record(records, {ConfigType::kTopic, name}, kMirrorKey, mark.text());
  }
}

}  // namespace

Result<Plan<protocol::ReportMirrorResponse>> plan_report(const ControllerView& view, const Report& request,
                                                         RandomStream& random, WallMs now_ms) {
  Plan<protocol::ReportMirrorResponse> plan;
  take_partitions(view.image, request, now_ms, plan.records);
  if (!request.topics.empty()) take_topics(view, request, random, now_ms, plan);
  return plan;
}

}  // namespace moldau::mirror
