#include "controller/mirroring/mirror_commands.h"

#include <fmt/format.h>

#include <set>

#include "config/value.h"
#include "controller/configs/config_records.h"
#include "controller/configs/topic_configs.h"
#include "controller/under_replicated.h"
#include "metadata/deleted_topics.h"
#include "metadata/topic_names.h"
#include "mirror/continuity.h"
#include "mirror/settings.h"
#include "mirror/topic_mark.h"

namespace moldau::mirror {
namespace {

class MirrorCommand {
 public:
  MirrorCommand(const ControllerView& view, const protocol::AlterMirrorRequest& request)
      : view_(view), request_(request), stored_(read_mirrors(view.image)[std::string(request.name)]) {}

  Result<Plan<protocol::AlterMirrorResponse>> plan() {
    TRY(validate_mirror_name(request_.name));
    TRY(run(request_.action));
    return std::move(plan_);
  }

 private:
  Status run(std::string_view action) {
    if (action == "create") return create();
    if (stored_.values.empty())
      return fail(ErrorCode::kResourceNotFound, fmt::format("Mirror {} does not exist.", request_.name));
    if (action == "start") return start();
    if (action == "pause") return change_topics(State::kPaused);
    if (action == "resume") return change_topics(State::kMirroring);
    if (action == "stop") return change_topics(State::kStopping);
    if (action == "recover") return change_topics(std::nullopt);
    if (action == "delete") return remove();
    return invalid_request("The action is unknown.");
  }

  void set(std::string_view key, std::optional<std::string_view> value) {
    if (!stored_.values.contains(key) || stored_.get(key) != value)
      add_config_record(plan_.records, kSettingsResource, fmt::format("{}/{}", request_.name, key), value);
  }

  Result<Settings> given_settings() const {
    Settings given;
    for (const auto& [key, value] : request_.settings) {
      TRY(validate_setting(key, value));
      given.values[std::string(key)] = value;
    }
    const auto brokers = static_cast<int64_t>(view_.image.brokers().size());
    if (config::parse_integer(given.get(kReplicationFactor)) > brokers &&
        !creates_under_replicated(view_.image, view_.options))
      return fail(ErrorCode::kInvalidReplicationFactor,
                  fmt::format("The replication factor exceeds the {} registered brokers.", brokers));
    return given;
  }

  Status create() {
    TRY_ASSIGN(Settings given, given_settings());
    if (given.is_restore() && !all_nodes_keep_deleted_topics(view_.image))
      return invalid_config("A restore needs this release of Moldau on all nodes.");
    if (given.get(kSourceClusterId).empty() ||
        (given.get(kSourceClusterId) == view_.cluster_id() && !given.is_restore()))
      return invalid_config("The source must be another cluster, with another cluster id.");
    if (view_.image.feature_level(kMirrorFeature) == 0)
      return fail(ErrorCode::kPolicyViolation,
                  fmt::format("A mirror needs the feature {} at level 1.", kMirrorFeature));
    given.values[std::string(kMirrorState)] = state_name(State::kMirroring);
    if (!stored_.values.empty() && stored_ != given)
      return fail(ErrorCode::kDuplicateResource,
                  fmt::format("Mirror {} already exists. `moldau mirror start` changes its settings.",
                              request_.name));
    for (const auto& [key, value] : given.values) set(key, value);
    return {};
  }

  Status start() {
    TRY_ASSIGN(const Settings given, given_settings());
    if (given.values.contains(kSourceClusterId) || given.is_restore())
      return invalid_config("The source of a mirror cannot change.");
    for (const auto& [key, value] : given.values) set(key, value);
    for (const auto& [key, value] : stored_.values)
      if (given.values.contains(kTopicsInclude) && key.starts_with(kStoppedPrefix) &&
          !view_.image.topic(key.substr(kStoppedPrefix.size())))
        set(key, std::nullopt);
    if (stored_.get(kMirrorState) != state_name(State::kPaused))
      set(kMirrorState, state_name(State::kMirroring));
    plan_.atomic = plan_.records.size() < kMaxRecordsPerPlan;
    return {};
  }

  Status remove() {
    std::string running;
    for_each_topic(view_.image, request_.name, [&](const TopicImage& topic, TopicMark mark) {
      if (mark.state != State::kStopped) running = topic.name;
      mark.mirror = "(deleted)";  // no later mirror can have this name
      add_config_record(plan_.records, {ConfigType::kTopic, topic.name}, kMirrorKey, mark.text());
    });
    if (!running.empty())
      return fail(ErrorCode::kPolicyViolation,
                  fmt::format("Topic {} has not stopped. Promote or stop the mirror first.", running));
    for (const auto& [key, value] : stored_.values) set(key, std::nullopt);
    plan_.atomic = plan_.records.size() < kMaxRecordsPerPlan;
    return {};
  }

  // Without a state, it clears their failures.
  Status change_topics(std::optional<State> state) {
    const std::set named(request_.topics.begin(), request_.topics.end());
    for (const std::string_view name : named) {
      const auto mark = TopicMark::read(view_.image, name);
      if (!mark || mark->mirror != request_.name)
        return fail(ErrorCode::kResourceNotFound,
                    fmt::format("Mirror {} has no topic {}.", request_.name, name));
      if (mark->is_ending() && state != State::kStopping)
        return fail(ErrorCode::kPolicyViolation,
                    fmt::format("Topic {} was stopped, and that is final.", name));
    }
    if (stored_.get(kMirrorState) == state_name(State::kStopped) && state != State::kStopping)
      return fail(ErrorCode::kPolicyViolation, "The mirror was stopped, and that is final for its topics.");
    if (named.empty() && state)
      set(kMirrorState, state_name(state == State::kStopping ? State::kStopped : *state));
    for_each_topic(view_.image, request_.name, [&](const TopicImage& topic, const TopicMark& mark) {
      if (!mark.is_ending() && (named.empty() || named.contains(topic.name)))
        change_topic(topic, mark, state);
    });
    plan_.atomic = false;
    return {};
  }

  void change_topic(const TopicImage& topic, TopicMark mark, std::optional<State> state) {
    std::vector<PartitionId> cleared;
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration&) {
      if (!state && !mark.failure(index).empty()) cleared.push_back(index);
    });
    if (state ? state == mark.state : cleared.empty()) return;
    plan_.more = plan_.records.size() >= kMaxRecordsPerPlan / 2;
    if (plan_.more) return;
    mark.state = state.value_or(mark.state);
    ++mark.generation;
    if (mark.is_ending()) set(std::string(kStoppedPrefix) + topic.name, "true");
    add_config_record(plan_.records, {ConfigType::kTopic, topic.name}, kMirrorKey, mark.text());
    for (const PartitionId index : cleared) {
      if (mark.failure(index).ends_with(kDiverged))
        add_config_record(plan_.records, {ConfigType::kTopic, topic.name},
                          key_of(PartitionKey::kDivergence, index), mark.failure(index));
      add_config_record(plan_.records, {ConfigType::kTopic, topic.name},
                        key_of(PartitionKey::kFailure, index), std::nullopt);
    }
  }

  const ControllerView& view_;
  const protocol::AlterMirrorRequest& request_;
  const Settings stored_;
  Plan<protocol::AlterMirrorResponse> plan_;
};

}  // namespace

Result<Plan<protocol::AlterMirrorResponse>> plan_command(const ControllerView& view,
                                                         const protocol::AlterMirrorRequest& request) {
  return MirrorCommand(view, request).plan();
}

// Kafka and older releases ignore seals, so they would take local producers for those of the source.
Status plan_disabling(const ControllerView& view, RecordBuffer& records) {
  if (const auto mirrors = read_mirrors(view.image); !mirrors.empty())
    return fail(ErrorCode::kInvalidUpdateVersion,
                fmt::format("Delete mirror {} first.", mirrors.begin()->first));
  const auto expiration = config::broker_value(*config::find_broker_key("producer.id.expiration.ms"),
                                               broker_values(view.image, view.options));
  Status allowed;
  for_each_topic(view.image, {}, [&](const TopicImage& topic, const TopicMark& mark) {
    if (ms_between(mark.since_ms, view.image.last_timestamp()) <
        config::parse_integer(expiration.value_or("")))
      allowed = fail(ErrorCode::kInvalidUpdateVersion,
                     fmt::format("The mirror of topic {} stopped less than producer.id.expiration.ms ago. "
                                 "Wait, or delete the topic.",
                                 topic.name));
    mark.configs.for_each([&](const std::string& key, const std::string&) {
      if (key.starts_with(kMirrorKey))
        add_config_record(records, {ConfigType::kTopic, topic.name}, key, std::nullopt);
    });
  });
  return allowed;
}

}  // namespace moldau::mirror
