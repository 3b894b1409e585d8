#include "controller/admin/feature_planner.h"

#include <algorithm>
#include <set>

#include "controller/admin/elr_clearing.h"
#include "controller/admin/schemas_topic_rules.h"
#include "controller/configs/eligible_leader_configs.h"
#include "controller/mirroring/mirror_commands.h"
#include "metadata/quorum_acks.h"
#include "protocol/metadata/cluster_id_record.h"
#include "protocol/metadata/feature_level_record.h"
#include "protocol/metadata/no_op_record.h"

namespace moldau {
namespace {

using protocol::UpdateFeaturesRequest;
using protocol::UpdateFeaturesResponse;

constexpr std::string_view kRefused =
    "The update failed for all features since the following feature had an error: ";

std::unexpected<Error> invalid(std::string why) {
  return fail(ErrorCode::kInvalidUpdateVersion, std::move(why));
}

// Kafka's sentences throughout: tools show them.
Status check_range(std::string_view who, const FeatureRange& range, int16_t level) {
  if (range.contains(level)) return {};
  const std::string name(who);
  if (range.max_level == 0) return invalid(name + " does not support this feature.");
  return invalid(name + " only supports versions " + std::to_string(range.min_level) +
                 (range.min_level == range.max_level ? "" : "-" + std::to_string(range.max_level)));
}

FeatureRange range_of(const FeatureRanges& features, std::string_view name) {
  const auto at = features.find(name);
  return at == features.end() ? FeatureRange{} : at->second;
}

Status check_own_range(std::string_view who, std::string_view name, int16_t level) {
  if (name == kMetadataVersionFeature) {
    if (find_metadata_version(level)) return {};
    return invalid(std::string(who) + " only supports versions " + known_metadata_versions());
  }
  for (const SupportedFeature& f : supported_features())
    if (f.name == name) return check_range(who, {f.min_level, f.max_level}, level);
  return check_range(who, {}, level);
}

// Of another node, by what it has registered with.
Status check_registered(std::string_view who, const FeatureRanges& features, std::string_view name,
                        int16_t level) {
  const FeatureLevel needed = registered_as(name, level);
  if (needed.name == name) return check_range(who, range_of(features, name), level);
  if (range_of(features, needed.name).contains(needed.level)) return {};
  return invalid(std::string(who) + " does not support it: it has not registered with " +
                 std::string(needed.name) + " " + std::to_string(needed.level) +
                 ", which nodes of Apache Kafka never do.");
}

// F1
Status check_supported_by_all(const ControllerView& view, std::string_view name, int16_t level) {
  const BrokerId self = view.options.node_id;
  TRY(check_own_range("Local controller " + std::to_string(self.value), name, level));
  Status supported;
  view.image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    if (supported)
      supported = check_registered("Broker " + std::to_string(id.value), broker.features, name, level);
  });
  TRY(supported);
  const std::vector<BrokerId>& voters = view.voters.empty() ? view.options.quorum : view.voters;
  if (!view.image.metadata_version().controller_registration) {
    // Nobody knows what the other controllers support: Apache Kafka's would stop at the first record of a level of ours.
    if (registered_as(name, level).name == name ||
        std::ranges::all_of(voters, [&](BrokerId id) { return id == self; }))
      return {};
    return invalid(
        "the other controllers have not registered, and may not support it. Raise metadata.version to "
        "4.4-IV2 first.");
  }
  std::set<BrokerId> registered{self};
  view.image.controllers().for_each([&](BrokerId id, const ControllerRegistration& controller) {
    if (supported && id != self)
      supported =
          check_registered("Controller " + std::to_string(id.value), controller.features, name, level);
    registered.insert(id);
  });
  TRY(supported);
  for (const BrokerId id : voters)
    if (!registered.contains(id))
      return invalid("controller " + std::to_string(id.value) +
                     " has not registered, and may not support this feature");
  return {};
}

// F3
Status check_metadata_version(int16_t now, int16_t then, UpgradeType type) {
  if (then >= now || same_metadata(now, then)) return {};
  return invalid("Unsupported metadata.version downgrade from " + std::to_string(now) + " to " +
                 std::to_string(then) + ". " +
                 (type == UpgradeType::kUnsafeDowngrade
                      ? "Unsafe metadata downgrade is not supported in this version."
                      : "Refusing to perform the requested downgrade because it might delete metadata "
                        "information."));
}

// The quorum's own records have it; whether its voters support it, its leader knows.
Status check_kraft_version(int16_t now, int16_t then) {
  if (then < now) return invalid("Can't downgrade the version of this feature.");
  return {};
}

int16_t level_of(const ControllerView& view, std::string_view name) {
  if (name == kKraftFeature) return view.kraft_version;
  const int16_t* known = view.image.features().find(std::string(name));
  return known ? *known : int16_t{0};
}

// F5
Status add_cluster_id(const ControllerView& view, int16_t level, RecordBuffer& records) {
  if (!find_metadata_version(level)->cluster_id || view.image.cluster_id()) return {};
  if (view.cluster_id().empty())
    return invalid("This level stores the cluster id, which controller " +
                   std::to_string(view.options.node_id.value) + " does not know.");
  records.add(protocol::ClusterIdRecord{.cluster_id = view.cluster_id()}, 0);
  return {};
}

using Levels = std::map<std::string, int16_t, std::less<>>;

Status check_dependency(std::string_view name, int16_t level, const Levels& then) {
  if (!is_feature(name)) return invalid("Feature " + std::string(name) + " not found.");
  const auto needed = feature_dependency(name, level);
  if (!needed) return {};
  const auto at = then.find(needed->name);
  if (at != then.end() && satisfies(*needed, at->second)) return {};
  return invalid(std::string(name) + " could not be set to " + std::to_string(level) +
                 " because it depends on " + std::string(needed->name) + " level " +
                 std::to_string(needed->level));
}

// Releases without the feature would elect a replica that lacks committed records.
Status check_quorum_acks_unused(const ClusterImage& image) {
  std::string user;
  image.configs().for_each([&](const ConfigResource& resource, const ConfigValues& values) {
    if (values.contains(kQuorumRequiredAcks))
      user = resource.name.empty() ? "the cluster's default" : "topic " + resource.name;
  });
  if (!user.empty()) return invalid("Delete quorum.required.acks from " + user + " first.");
  image.topics().for_each([&](const Uuid&, const TopicImage& topic) {
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& p) {
      if (p.slack > 0) user = topic.name + "-" + std::to_string(index.value);
    });
  });
  if (user.empty()) return {};
  return invalid(user +
                 " still uses quorum elections. Retry when it has a leader and enough replicas in sync.");
}

Status check_update(const ControllerView& view, const UpdateFeaturesRequest::FeatureUpdateKey& update,
                    const Levels& then) {
  const std::string_view name = update.feature;
  const int16_t level = update.max_version_level;
  const auto type = static_cast<UpgradeType>(update.upgrade_type);
  if (type < UpgradeType::kUpgrade || type > UpgradeType::kUnsafeDowngrade)
    return invalid("The controller does not support the given upgrade type.");
  if (level < 0) return invalid("A feature version cannot be less than 0.");
  TRY(check_supported_by_all(view, name, level));
  const int16_t now = level_of(view, name);
  if (level < now && type == UpgradeType::kUpgrade)
    return invalid(
        "Can't downgrade the version of this feature without setting the upgrade type to either safe or "
        "unsafe "
        "downgrade.");
  if (level > now && type != UpgradeType::kUpgrade) return invalid("Can't downgrade to a newer version.");
  if (name == kKraftFeature) return check_kraft_version(now, level);
  if (name == kMetadataVersionFeature) return check_metadata_version(now, level, type);
  if (name == kQuorumAcksFeature && level < now) TRY(check_quorum_acks_unused(view.image));
  if (const auto quorum = then.find(kQuorumAcksFeature);
      name == kEligibleLeaderReplicasFeature && quorum != then.end())
    TRY(check_dependency(quorum->first, quorum->second, then));
  return check_dependency(name, level, then);
}

// Kafka says what it was about, except of a downgrade that would lose something.
std::string sentence(const UpdateFeaturesRequest::FeatureUpdateKey& update, const std::string& why) {
  const bool complete = why.starts_with("Unsupported metadata.version downgrade");
  return complete ? why
                  : "Invalid update version " + std::to_string(update.max_version_level) + " for feature " +
                        std::string(update.feature) + ". " + why;
}

// One update for each feature, in the order of first mention. The last one counts, as in Kafka.
std::vector<UpdateFeaturesRequest::FeatureUpdateKey> distinct_updates(const UpdateFeaturesRequest& request) {
  std::vector<UpdateFeaturesRequest::FeatureUpdateKey> updates;
  std::map<std::string_view, size_t> positions;
  for (const auto& update : request.feature_updates) {
    const auto [at, is_new] = positions.try_emplace(update.feature, updates.size());
    if (is_new)
      updates.push_back(update);
    else
      updates[at->second] = update;
  }
  return updates;
}

// New clusters have quorum.acks.version without asking for it. While nothing uses it, it must not keep an operator from
// disabling eligible leader replicas.
bool ends_quorum_acks_too(const ClusterImage& image,
                          std::span<const UpdateFeaturesRequest::FeatureUpdateKey> updates) {
  bool ends_eligible_leaders = false;
  for (const auto& update : updates) {
    if (update.feature == kQuorumAcksFeature) return false;
    ends_eligible_leaders |=
        update.feature == kEligibleLeaderReplicasFeature && update.max_version_level == 0;
  }
  return ends_eligible_leaders && image.feature_level(kQuorumAcksFeature) > 0 &&
         check_quorum_acks_unused(image);
}

// Adds the changes of topics that must precede the new level.
Status prepare_topics(const ControllerView& view, const UpdateFeaturesRequest::FeatureUpdateKey& update,
                      RecordBuffer& records) {
  if (update.feature == kMirrorFeature && update.max_version_level == 0)
    return mirror::plan_disabling(view, records);
  if (update.feature == kRegistryFeature && update.max_version_level > 0)
    return plan_schemas_takeover(view, records);
  return {};
}

}  // namespace

std::optional<int16_t> wanted_kraft_version(const ControllerView& view,
                                            const UpdateFeaturesRequest& request) {
  for (const auto& update : distinct_updates(request))
    if (update.feature == kKraftFeature && update.max_version_level > view.kraft_version)
      return update.max_version_level;
  return std::nullopt;
}

Plan<UpdateFeaturesResponse> refused_update(const Error& error) {
  Plan<UpdateFeaturesResponse> plan;
  plan.response.error_code = static_cast<int16_t>(error.code);
  plan.response.error_message = plan.arena.keep(std::string(kRefused) + error.message);
  return plan;
}

Result<Plan<UpdateFeaturesResponse>> plan_update_features(const ControllerView& view,
                                                          const UpdateFeaturesRequest& request,
                                                          int16_t version) {
  Plan<UpdateFeaturesResponse> plan;
  plan.response.error_message = std::nullopt;
  Levels then;
  view.image.features().for_each([&](const std::string& name, int16_t level) { then[name] = level; });
  const auto updates = distinct_updates(request);
  RecordBuffer levels;
  if (ends_quorum_acks_too(view.image, updates)) {
    then[std::string(kQuorumAcksFeature)] = 0;
    levels.add(protocol::FeatureLevelRecord{.name = kQuorumAcksFeature, .feature_level = 0}, 0);
  }
  for (const auto& update : updates) then[std::string(update.feature)] = update.max_version_level;
  bool makes_eligible_leaders = false;
  for (const auto& update : updates) {
    if (const Status checked = check_update(view, update, then); !checked)
      return refused_update({checked.error().code, sentence(update, checked.error().message)});
    if (const Status prepared = prepare_topics(view, update, levels); !prepared)
      return refused_update({prepared.error().code, sentence(update, prepared.error().message)});
    if (levels.size() >= kMaxRecordsPerPlan / 2) plan.atomic = false;
    if (update.feature == kKraftFeature)
      levels.add(protocol::NoOpRecord{}, 0);  // like Kafka's: one to wait for
    else
      levels.add(
          protocol::FeatureLevelRecord{.name = update.feature, .feature_level = update.max_version_level}, 0);
    if (update.feature == kMetadataVersionFeature)
      if (const Status added = add_cluster_id(view, update.max_version_level, levels); !added)
        return refused_update({added.error().code, sentence(update, added.error().message)});
    makes_eligible_leaders |=
        update.feature == kEligibleLeaderReplicasFeature && update.max_version_level > 0;
  }
  if (version <= 1)
    for (const auto& update : request.feature_updates)
      plan.response.results.push_back({.feature = update.feature, .error_message = "NONE"});
  if (request.validate_only) return plan;
  if (makes_eligible_leaders) add_eligible_leader_configs(view.image, view.options, plan.records);
  for (size_t i = 0; i < levels.size(); ++i) plan.records.add_framed(levels[i]);
  if (makes_eligible_leaders) add_cleared_stale_elrs(view.image, plan.records);
  return plan;
}

}  // namespace moldau
