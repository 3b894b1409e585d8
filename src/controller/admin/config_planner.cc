#include "controller/admin/config_planner.h"

#include <algorithm>
#include <set>

#include "config/alteration.h"
#include "config/cluster_keys.h"
#include "config/resolution.h"
#include "config/value.h"
#include "controller/admin/config_validation.h"
#include "controller/admin/min_isr_changes.h"
#include "controller/admin/schemas_topic_rules.h"
#include "controller/configs/config_records.h"
#include "controller/configs/quorum_opt_in.h"
#include "controller/configs/topic_configs.h"
#include "metadata/quorum_acks.h"
#include "metadata/topic_names.h"
#include "mirror/topic_mark.h"
#include "protocol/metadata/config_record.h"

namespace moldau {
namespace {

using Change = std::pair<std::string, std::optional<std::string>>;  // a key and what it has then
using Changes = std::vector<Change>;

// What a request writes.
struct Records {
  RecordBuffer configs;
  MinIsrChanges min_isr;
  size_t size() const { return configs.size() + min_isr.clears(); }
};

const config::Key* find_key(ConfigType type, std::string_view name) {
  switch (type) {
    case ConfigType::kTopic: return config::find(config::topic_keys(), name);
    case ConfigType::kBroker: return config::find_broker_key(name);
    case ConfigType::kGroup:  // of these, Kafka's controller doesn't know that they have lists
    case ConfigType::kClientMetrics:
    case ConfigType::kBrokerLogger: break;
  }
  return nullptr;
}

// Whether this release would refuse an entry that is stored: Kafka 4.0 removed keys and narrowed ranges. Brokers
// check their own entries.
bool is_obsolete(ConfigType type, std::string_view name, std::string_view value) {
  std::span<const config::Key> keys;
  switch (type) {
    case ConfigType::kTopic: keys = config::topic_keys(); break;
    case ConfigType::kGroup: keys = config::group_keys(); break;
    case ConfigType::kClientMetrics: keys = config::client_metrics_keys(); break;
    case ConfigType::kBroker:
    case ConfigType::kBrokerLogger: return false;
  }
  const config::Key* key = config::find(keys, name);
  return !key || !config::validate(*key, value);
}

bool lists_replicas(std::string_view key) {
  return key == "leader.replication.throttled.replicas" || key == "follower.replication.throttled.replicas";
}

// kafka-reassign-partitions --throttle names all replicas that a partition has, vacancies too ("0:1,0:2,0:-1"). What no broker
// ever has can't be throttled, and Apache Kafka's brokers don't start with a list that has it.
std::string without_placeholders(std::string list) {
  if (list.find(":-") == list.npos) return list;
  std::string out;
  for (const std::string_view pair : config::split_list(list)) {
    const size_t colon = pair.find(':');
    const auto number = [&](std::string_view part) { return config::parse_integer(part); };
    if (colon != pair.npos && number(pair.substr(0, colon)) && number(pair.substr(colon + 1)).value_or(0) < 0)
      continue;
    out += (out.empty() ? "" : ",") + std::string(pair);
  }
  return out;
}

// One resource's present and future.
class Resource {
 public:
  Resource(const ControllerView& view, ConfigResourceView which)
      : view_(view), which_(which), now_(view.image.configs(which.type, which.name)) {
    if (!now_) return;
    now_->for_each([&](const std::string& key, const std::string& value) {
      if (!is_obsolete(which.type, key, value)) after_[key] = value;
    });
  }

  const std::string* now(std::string_view key) const { return now_ ? now_->find(key) : nullptr; }

  void change(std::string_view key, std::optional<std::string> value) {
    if (value && which_.type == ConfigType::kTopic && lists_replicas(key))
      value = without_placeholders(*std::move(value));
    if (key == kMinIsr) sets_min_isr_1_ = value && config::parse_integer(*value) == 1;
    if (key == kQuorumRequiredAcks) names_quorum_acks_ = true;
    const std::string* have = now(key);
    const bool same = have ? value && *value == *have : !value;
    if (value)
      after_.insert_or_assign(std::string(key), *value);
    else if (const auto at = after_.find(key); at != after_.end())
      after_.erase(at);
    if (!same || which_.type == ConfigType::kBroker)  // G2
      changes_.emplace_back(key, std::move(value));
  }

  void delete_all_but(const std::set<std::string_view>& kept) {
    if (!now_) return;
    now_->for_each([&](const std::string& key, const std::string&) {
      if (kept.contains(key) || key.starts_with(kMirrorKey)) return;
      after_.erase(key);
      changes_.emplace_back(key, std::nullopt);
    });
  }

  Status finish(Records& records) const {
    const bool elr = view_.image.feature_level(kEligibleLeaderReplicasFeature) > 0;
    if (elr) TRY(check_min_isr());
    TRY(check_sizes());
    for (const auto& [key, value] : changes_)
      if (which_.type == ConfigType::kTopic && key.starts_with(kMirrorKey))
        return invalid_config("Only `moldau mirror` changes " + key + ".");
    TRY(validate_configs(view_, which_, after_));
    TRY(check_mirror_compaction());
    if (which_.type == ConfigType::kTopic) TRY(check_schemas_configs(view_.image, which_.name, after_));
    TRY(check_quorum_acks());
    TRY(check_cluster_keys());
    if (changes(kQuorumAcksOptIn)) TRY(validate_quorum_opt_in(view_, which_, after_));
    const auto changes_min_isr = [this](const Change& c) {
      return c.first == kMinIsr || (c.first == kQuorumRequiredAcks && lowers_min_isr(c.second));
    };
    const auto clears = elr ? static_cast<size_t>(std::ranges::count_if(changes_, changes_min_isr)) : 0;
    if (records.size() + changes_.size() + clears > kMaxRecordsPerPlan) return too_many_records();
    RecordBuffer configs;
    for (const auto& [key, value] : changes_)
      configs.add(protocol::ConfigRecord{.resource_type = static_cast<int8_t>(which_.type),
                                         .resource_name = which_.name,
                                         .name = key,
                                         .value = value},
                  0);
    if (elr && (changes(kMinIsr) || changes(kQuorumRequiredAcks)))
      TRY(records.min_isr.add({.topic = which_.type == ConfigType::kTopic ? which_.name : std::string_view{},
                               .clears = clears,
                               .changes_min_insync = changes(kMinIsr),
                               .accepts_one_copy = sets_min_isr_1_ && names_quorum_acks_},
                              configs));
    for (size_t i = 0; i < configs.size(); ++i) records.configs.add_framed(configs[i]);
    note_chosen_min_isr(records.configs);
    return {};
  }

 private:
  bool changes(std::string_view key) const {
    return std::ranges::find(changes_, key, &Change::first) != changes_.end();
  }

  // Otherwise a 1 would be taken for the one that Apache Kafka stores unasked (defaults_planner.h).
  void note_chosen_min_isr(RecordBuffer& records) const {
    if (which_ != ConfigResourceView{ConfigType::kBroker, ""} || !changes(kMinIsr)) return;
    if (sets_min_isr_1_ && view_.options.defaults.accepts_moldau)
      add_config_record(records, kDefaultsResource, kChosenMinIsrKey, "true");
    else if (view_.image.config(kDefaultsResource.type, kDefaultsResource.name, kChosenMinIsrKey))
      add_config_record(records, kDefaultsResource, kChosenMinIsrKey, std::nullopt);
  }

  // Whether this quorum.required.acks may let a leader commit with a smaller ISR. Otherwise the ELR stays true, and it may
  // hold the only complete log.
  bool lowers_min_isr(const std::optional<std::string>& acks) const {
    if (which_.type == ConfigType::kTopic)
      return min_isr_in_force(which_.name, after_, view_.image, view_.options) <
             min_isr_in_force(view_.image, which_.name, view_.options);
    const std::string* before = now(kQuorumRequiredAcks);
    return before && config::parse_integer(acks.value_or("-1")) < config::parse_integer(*before);
  }

  Status check_mirror_compaction() const {
    constexpr std::string_view kPolicy = "cleanup.policy";
    if (which_.type != ConfigType::kTopic || !changes(kPolicy)) return {};
    const auto mark = mirror::TopicMark::read(view_.image, which_.name);
    if (!mark || mark->state == mirror::State::kStopped) return {};
    const std::string inherited(config::broker_value(*config::find_broker_key("log.cleanup.policy"),
                                                     broker_values(view_.image, view_.options))
                                    .value_or(""));
    const std::string* before = now(kPolicy);
    const auto after = after_.find(kPolicy);
    if ((before ? *before : inherited).contains("compact") ||
        !(after == after_.end() ? inherited : after->second).contains("compact"))
      return {};
    return invalid_config("Compaction would remove records that the source of mirror " + mark->mirror +
                          " keeps. Change cleanup.policy in the source, or promote the topic first.");
  }

  // APPEND can make a value longer than a record's string.
  Status check_sizes() const {
    for (const auto& [key, value] : changes_)
      if (value && value->size() > kMaxRecordStringBytes)
        return fail(ErrorCode::kInvalidConfig, "The value of " + key + " would have " +
                                                   std::to_string(value->size()) + " bytes. The maximum is " +
                                                   std::to_string(kMaxRecordStringBytes) + " bytes.");
    return {};
  }

  // Only a new value is checked: a reassignment may have lowered the replication factor since the old one was set.
  Status check_quorum_acks() const {
    const auto is_set = [](const Change& c) { return c.first == kQuorumRequiredAcks && c.second; };
    if (std::ranges::none_of(changes_, is_set)) return {};
    if (which_.type == ConfigType::kTopic) {
      const PartitionRegistration* first = view_.image.topic(which_.name)->partition(PartitionId(0));
      return validate_quorum_acks(after_, view_.image,
                                  first ? first->replicas.size() - first->removing_replicas.size() : 0);
    }
    if (!which_.name.empty())
      return invalid_config(
          "quorum.required.acks can't be set for one broker. Set it on a topic or as the cluster's default.");
    return validate_quorum_acks(after_, view_.image, INT16_MAX);
  }

  Status check_cluster_keys() const {
    for (const auto& [key, value] : changes_) {
      if (which_.type != ConfigType::kBroker || !value || !(is_cluster_key(key) || key == kDefaultsKey))
        continue;
      if (!which_.name.empty())
        return invalid_config(key + " can't be set for one broker. Set it as the cluster's default.");
      // A broker of another release forwards the value unchecked.
      if (const config::Key* known = config::find_broker_key(key)) TRY(config::validate(*known, *value));
      if (key != kAutoHealExcludedBrokers && key != kDemotedBrokers) continue;
      for (const std::string_view id : config::split_list(*value))
        if (config::parse_integer(id).value_or(-1) < 0)
          return invalid_config(key + " must be a list of broker ids, as in 4,5.");
    }
    return {};
  }

  // One value for the whole cluster, so that all count alike who is eligible.
  Status check_min_isr() const {
    for (const auto& [key, value] : changes_) {
      if (key != kMinIsr || which_.type != ConfigType::kBroker) continue;
      if (!which_.name.empty())
        return fail(ErrorCode::kInvalidConfig,
                    "Broker-level min.insync.replicas cannot be altered while ELR is enabled.");
      if (!value && defaults_in_force(view_.image) != Defaults::kMoldau)
        return fail(ErrorCode::kInvalidConfig,
                    "Cluster-level min.insync.replicas cannot be removed while ELR is enabled.");
    }
    return {};
  }

  const ControllerView& view_;
  const ConfigResourceView which_;
  const ConfigValues* now_;
  TopicConfigs after_;  // to validate: without obsolete entries that the request leaves alone
  Changes changes_;
  // What the request says, even if that is no change. AlterConfigs also deletes the keys that it does not name.
  bool sets_min_isr_1_ = false;
  bool names_quorum_acks_ = false;
};

template <class Response, class Request, class Alter>
Result<Plan<Response>> plan(const ControllerView& view, const Request& request, Alter&& alter) {
  Plan<Response> plan;
  Records records{.min_isr = MinIsrChanges(view)};
  for (const auto& resource : request.resources) {
    const Status altered = alter(resource, records);
    if (!altered && (altered.error().code == ErrorCode::kPolicyViolation ||
                     altered.error().code == ErrorCode::kUnknownServerError))
      return std::unexpected(altered.error());
    auto& answer = plan.response.responses.emplace_back();
    answer.resource_type = resource.resource_type;
    answer.resource_name = resource.resource_name;
    answer.error_message = std::nullopt;
    if (altered) continue;
    answer.error_code = static_cast<int16_t>(altered.error().code);
    answer.error_message = plan.arena.keep(altered.error().message);
  }
  TRY(records.min_isr.add_records(records.configs));
  if (!request.validate_only) plan.records = std::move(records.configs);
  return plan;
}

template <class AlterConfigsResource>
ConfigResourceView which(const AlterConfigsResource& resource) {
  return {static_cast<ConfigType>(resource.resource_type), resource.resource_name};
}

}  // namespace

Result<Plan<protocol::IncrementalAlterConfigsResponse>> plan_incremental_alter_configs(
    const ControllerView& view, const protocol::IncrementalAlterConfigsRequest& request) {
  return plan<protocol::IncrementalAlterConfigsResponse>(
      view, request, [&](const auto& wish, Records& records) -> Status {
        Resource resource(view, which(wish));
        for (const auto& c : wish.configs) {
          if (!config::is_operation(c.config_operation)) return fail(ErrorCode::kUnknownServerError);
          const auto operation = static_cast<config::Operation>(c.config_operation);
          TRY_ASSIGN(auto value,
                     config::altered(find_key(which(wish).type, c.name), c.name, resource.now(c.name),
                                     operation, c.value.value_or(std::string_view{})));
          resource.change(c.name, std::move(value));
        }
        return resource.finish(records);
      });
}

Result<Plan<protocol::AlterConfigsResponse>> plan_alter_configs(
    const ControllerView& view, const protocol::AlterConfigsRequest& request) {
  return plan<protocol::AlterConfigsResponse>(
      view, request, [&](const auto& wish, Records& records) -> Status {
        Resource resource(view, which(wish));
        std::set<std::string_view> kept;
        for (const auto& c : wish.configs) {
          resource.change(c.name, std::string(c.value.value_or(std::string_view{})));
          kept.insert(c.name);
        }
        resource.delete_all_but(kept);
        return resource.finish(records);
      });
}

}  // namespace moldau
