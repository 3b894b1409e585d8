#include "operations/admin/config_risks.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/value.h"
#include "operations/admin/replica_usage.h"

namespace moldau::client {
namespace {

// A negative limit is none.
uint64_t as_limit(const std::string& text) {
  return static_cast<uint64_t>(std::max<int64_t>(config::parse_integer(text).value_or(-1), -1));
}

struct CleanupKey {
  std::string_view name, otherwise;  // a broker's key has the prefix "log."
};
constexpr CleanupKey kRetentionTime{"retention.ms", "604800000"}, kRetentionSize{"retention.bytes", "-1"},
    kCleanupPolicy{"cleanup.policy", "delete"};
constexpr std::string_view kIsTiered = "remote.storage.enable";

bool bears_on_cleanup(const ConfigChange& change) {
  const std::string_view key = std::string_view(change.key).substr(change.key.starts_with("log.") ? 4 : 0);
  return key == kRetentionTime.name || key == kRetentionSize.name || key == kCleanupPolicy.name;
}

// One topic's values before and after the changes.
class CleanupChange {
 public:
  CleanupChange(const ResourceConfigs& configs, const ResourceChanges* own,
                std::span<const ResourceChanges* const> of_brokers)
      : configs_(configs), own_(own), of_brokers_(of_brokers) {}

  std::string before(const CleanupKey& key) const {
    return entry(key.name).value.value_or(std::string(key.otherwise));
  }

  std::string after(const CleanupKey& key) const {
    const ConfigChange* own = own_ ? change_of(*own_, key.name) : nullptr;
    if (own && own->operation != config::Operation::kDelete) return changed(key, *own);
    if (!own && entry(key.name).source == config::Source::kTopic) return before(key);
    std::set<config::Source> deleted{config::Source::kTopic};
    for (const ResourceChanges* broker : of_brokers_) {
      const ConfigChange* change = change_of(*broker, "log." + std::string(key.name));
      if (change && change->operation != config::Operation::kDelete) return changed(key, *change);
      if (change)
        deleted.insert(broker->resource.name.empty() ? config::Source::kDynamicDefaultBroker
                                                     : config::Source::kDynamicBroker);
    }
    return deleted.contains(entry(key.name).source) ? inherited(key, deleted) : before(key);
  }

  bool adds_policy(std::string_view policy) const {
    return after(kCleanupPolicy).contains(policy) && !before(kCleanupPolicy).contains(policy);
  }
  // Nullopt unless it deletes more than before.
  std::optional<int64_t> lower_limit(const CleanupKey& key) const {
    const uint64_t former = before(kCleanupPolicy).contains("delete") ? as_limit(before(key)) : UINT64_MAX;
    const uint64_t limit = as_limit(after(key));
    return after(kCleanupPolicy).contains("delete") && limit < former
               ? std::optional(static_cast<int64_t>(limit))
               : std::nullopt;
  }
  bool is_tiered() const { return entry(kIsTiered).value == "true"; }

 private:
  static const ConfigChange* change_of(const ResourceChanges& resource, std::string_view key) {
    const auto at = std::ranges::find(resource.changes, key, &ConfigChange::key);
    return at == resource.changes.end() || at->operation == config::Operation::kSubtract ? nullptr : &*at;
  }
  const ConfigEntry& entry(std::string_view key) const {
    static const ConfigEntry missing;
    const auto at = std::ranges::find(configs_.entries, key, &ConfigEntry::name);
    return at == configs_.entries.end() ? missing : *at;
  }
  std::string changed(const CleanupKey& key, const ConfigChange& change) const {
    return (change.operation == config::Operation::kAppend ? before(key) + "," : "") +
           change.value.value_or("");
  }
  std::string inherited(const CleanupKey& key, const std::set<config::Source>& deleted) const {
    for (const ConfigSynonym& synonym : entry(key.name).synonyms) {
      if (deleted.contains(synonym.source) || !synonym.value) continue;
      const int64_t unit = synonym.name.ends_with("hours")     ? 3'600'000
                           : synonym.name.ends_with("minutes") ? 60'000
                                                               : 1;
      return unit == 1 ? *synonym.value
                       : std::to_string(config::parse_integer(*synonym.value).value_or(-1) * unit);
    }
    return std::string(key.otherwise);
  }

  const ResourceConfigs& configs_;
  const ResourceChanges* own_;
  std::span<const ResourceChanges* const> of_brokers_;
};

struct NewLimits {
  std::optional<int64_t> ms, bytes;
  bool compacts = false, is_tiered = false;
};

// An estimate, as if all records had one size.
int64_t records_beyond(int64_t limit, int64_t records, int64_t bytes) {
  if (bytes <= limit) return 0;
  return records - static_cast<int64_t>(static_cast<double>(records) * static_cast<double>(limit) /
                                        static_cast<double>(bytes));
}

// `found`: for each partition its start, its end, and with a time limit the first record that stays. Empty if nothing is lost.
std::string loss_in_topic(const TopicInfo& topic, const NewLimits& limits, std::span<const FoundOffset> found,
                          const ReplicaUsage& usage) {
  int64_t all = 0, lost = 0;
  bool is_known = !topic.partitions.empty(), is_exact = true;
  for (const PartitionInfo& partition : topic.partitions) {
    const auto own = found.first(limits.ms ? 3 : 2);
    found = found.subspan(own.size());
    is_known = is_known &&
               std::ranges::all_of(own, [](const FoundOffset& offset) { return offset.known().has_value(); });
    const int64_t records = std::max<int64_t>(own[1].offset - own[0].offset, 0);
    const int64_t expired = !limits.ms ? 0 : own[2].offset < 0 ? records : own[2].offset - own[0].offset;
    int64_t excess = 0;
    if (limits.bytes && records > 0) {
      const auto size = limits.is_tiered ? std::nullopt : usage.size_of(topic.name, partition);
      is_known = is_known && size;
      excess = records_beyond(*limits.bytes, records, size.value_or(0));
    }
    is_exact = is_exact && excess <= expired;
    all += records;
    lost += std::max(expired, excess);
  }
  if (!is_known)
    return fmt::format(
        "topic {}: this may delete records, and their number cannot be determined{}", topic.name,
        topic.error == ErrorCode::kTopicAuthorizationFailed ? ". That needs Describe on the topic" : "");
  if (limits.compacts && all > 0)
    return fmt::format(
        "topic {}: compaction keeps only the last record of each key, and so may delete most of its {} "
        "records",
        topic.name, all);
  if (lost == 0) return {};
  return fmt::format("topic {}: the new retention deletes {}{} of its {} records", topic.name,
                     is_exact ? "" : "about ", lost, all);
}

Result<std::vector<std::string>> count_losses(Cluster& cluster,
                                              const std::map<std::string, NewLimits>& limits, WallMs now) {
  std::vector<std::string> names, losses;
  for (const auto& entry : limits) names.push_back(entry.first);
  if (names.empty()) return losses;
  TRY_ASSIGN(const auto topics, named_topics(cluster, names));
  std::vector<OffsetQuery> queries;
  std::vector<size_t> firsts;
  for (const TopicInfo& topic : topics) {
    firsts.push_back(queries.size());
    const auto ms = limits.at(topic.name).ms;
    for (const PartitionInfo& partition : topic.partitions) {
      for (const int64_t which : {kEarliest, kLatest})
        queries.push_back({topic.name, partition.index, which});
      if (ms) queries.push_back({topic.name, partition.index, std::max<WallMs>(now - *ms, 0)});
    }
  }
  std::set<BrokerId> unresponsive;
  TRY_ASSIGN(const auto found, find_offsets_quickly(cluster, queries, unresponsive));
  const bool needs_sizes =
      std::ranges::any_of(limits, [](const auto& entry) { return entry.second.bytes.has_value(); });
  const ReplicaUsage usage =
      needs_sizes ? read_replica_usage(cluster, cluster.short_timeout(), topics) : ReplicaUsage();
  for (size_t i = 0; i < topics.size(); ++i)
    if (std::string loss =
            loss_in_topic(topics[i], limits.at(topics[i].name), std::span(found).subspan(firsts[i]), usage);
        !loss.empty())
      losses.push_back(std::move(loss));
  return losses;
}

// A change that the cluster refuses deletes nothing.
Status forget_refused(Cluster& cluster, std::span<const ResourceChanges> resources,
                      std::map<std::string, NewLimits>& limits) {
  TRY_ASSIGN(const auto outcomes, alter_configs(cluster, resources, true));
  for (size_t i = 0; i < outcomes.size(); ++i) {
    const ConfigResource& refused = resources[i].resource;
    if (outcomes[i].error_code == 0 || !outcomes[i].is_answered) continue;
    if (refused.kind == ConfigKind::kTopic) limits.erase(refused.name);
    if (outcomes.size() == 1) limits.clear();
  }
  return {};
}

}  // namespace

std::string_view loss_by_change(std::string_view key, const std::string& before, const std::string& after) {
  if (key == "min.insync.replicas" || key == "quorum.required.acks")
    return config::parse_integer(after).value_or(INT64_MAX) < config::parse_integer(before).value_or(0)
               ? "acks=all may then accept records with fewer copies"
               : "";
  if (key.starts_with("unclean."))
    return config::parse_boolean(after) == true && config::parse_boolean(before) == false
               ? "an election may then lose acknowledged records"
               : "";
  if (key.contains("flush."))
    return as_limit(after) > as_limit(before) ? "a power loss may then lose more records" : "";
  if (key.contains("retention."))
    return as_limit(after) < as_limit(before) ? "records beyond the new limit will be deleted" : "";
  const auto is_new_policy = [&](std::string_view policy) { return !before.contains(policy); };
  return key.ends_with("cleanup.policy") && std::ranges::any_of(config::split_list(after), is_new_policy)
             ? "the new policy deletes records that the old one keeps"
             : "";
}

std::vector<std::string> durability_warnings(std::span<const ConfigChange> changes,
                                             const std::vector<ConfigEntry>& before) {
  std::vector<std::string> warnings;
  for (const ConfigChange& change : changes) {
    const auto former = std::ranges::find(before, change.key, &ConfigEntry::name);
    // losses_of_records() has the others.
    if (change.operation != config::Operation::kSet || !change.value || former == before.end() ||
        !former->value || change.key.contains("retention.") || bears_on_cleanup(change))
      continue;
    if (const std::string_view loss = loss_by_change(change.key, *former->value, *change.value);
        !loss.empty())
      warnings.push_back(
          fmt::format("{} goes from {} to {}: {}", change.key, *former->value, *change.value, loss));
  }
  return warnings;
}

Result<std::vector<std::string>> losses_of_records(Cluster& cluster,
                                                   std::span<const ResourceChanges> resources, WallMs now) {
  std::map<std::string, const ResourceChanges*> topics;
  std::vector<const ResourceChanges*> of_brokers;
  for (const ResourceChanges& each : resources) {
    if (std::ranges::none_of(each.changes, bears_on_cleanup)) continue;
    if (each.resource.kind == ConfigKind::kTopic) topics[each.resource.name] = &each;
    if (each.resource.kind == ConfigKind::kBroker) of_brokers.push_back(&each);
  }
  if (!of_brokers.empty()) {
    TRY_ASSIGN(const auto all, all_topics(cluster));
    for (const TopicInfo& topic : all) topics.try_emplace(topic.name);
  }
  std::vector<ConfigResource> described;
  described.reserve(topics.size());
  for (const auto& entry : topics) described.push_back({ConfigKind::kTopic, entry.first});
  const ConfigSelection keys{
      .keys = std::vector{kRetentionTime.name, kRetentionSize.name, kCleanupPolicy.name, kIsTiered},
      .synonyms = true};
  TRY_ASSIGN(const auto configs, describe_configs(cluster, described, keys));
  std::map<std::string, NewLimits> limits;
  for (size_t i = 0; i < described.size(); ++i) {
    if (configs[i].error) continue;  // the change itself reports that
    const CleanupChange change(configs[i], topics[described[i].name], of_brokers);
    const NewLimits lower{change.lower_limit(kRetentionTime), change.lower_limit(kRetentionSize),
                          change.adds_policy("compact"), change.is_tiered()};
    if (lower.ms || lower.bytes || lower.compacts) limits[described[i].name] = lower;
  }
  if (limits.empty()) return std::vector<std::string>();
  TRY(forget_refused(cluster, resources, limits));
  return count_losses(cluster, limits, now);
}

}  // namespace moldau::client
