#include "controller/driver/change_summary.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/quote.h"
#include "config/auto_heal.h"
#include "config/keys.h"
#include "config/resolution.h"
#include "config/secrets.h"
#include "metadata/defaults.h"
#include "metadata/deleted_topics.h"
#include "metadata/lost_ends.h"
#include "metadata/security/acl_filter.h"
#include "metadata/topic_names.h"
#include "protocol/metadata_record.h"
#include "security/sasl/scram_keys.h"

namespace moldau {
namespace {

constexpr size_t kMaxReplicasNamed = 16;

std::string counted(size_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::string replicas_text(const ReplicaList& list) {
  const auto ids = list.raw();
  return fmt::format("[{}{}]", fmt::join(ids.first(std::min(ids.size(), kMaxReplicasNamed)), ","),
                     ids.size() > kMaxReplicasNamed ? ",..." : "");
}

std::string leader_text(const PartitionRegistration& partition) {
  return partition.has_leader() ? std::to_string(partition.leader.value) : "none";
}

ReplicaList except(const ReplicaList& list, const ReplicaList& removed) {
  return list.where([&](int32_t id) { return !removed.contains(BrokerId(id)); });
}

ptrdiff_t count_placeholders(const PartitionRegistration& partition) {
  return std::ranges::count_if(partition.replicas.raw(), [](int32_t id) { return id < 0; });
}

template <class Record>
std::optional<Record> decode_as(Bytes bytes) {
  const auto decoded = protocol::decode_metadata_record(bytes);
  const Record* record = decoded ? std::get_if<Record>(&decoded->record) : nullptr;
  return record ? std::optional(*record) : std::nullopt;
}

const config::Key* find_config_key(ConfigType type, std::string_view name) {
  switch (type) {
    case ConfigType::kTopic: return config::find(config::topic_keys(), name);
    case ConfigType::kBroker: return config::find_broker_key(name);
    case ConfigType::kClientMetrics: return config::find(config::client_metrics_keys(), name);
    case ConfigType::kGroup: return config::find(config::group_keys(), name);
    case ConfigType::kBrokerLogger: break;
  }
  return nullptr;
}

std::string setting_text(ConfigType type, const protocol::ConfigRecord& record) {
  const config::Key* key = find_config_key(type, record.name);
  const std::string name = key && key->name == record.name ? std::string(record.name) : quote(record.name);
  if (!record.value) return name + " deleted";
  const bool is_mirror_state = type == ConfigType::kTopic && record.name.starts_with(kMirrorKey);
  const bool sensitive = key ? key->type == config::Type::kPassword : !is_mirror_state;  // L2
  return name + "=" + (sensitive || config::has_url_login(*record.value) ? "[hidden]" : quote(*record.value));
}

std::string resource_text(const ConfigResource& resource) {
  switch (resource.type) {
    case ConfigType::kTopic: return "topic " + resource.name;
    case ConfigType::kBroker: return resource.name.empty() ? "all brokers" : "broker " + quote(resource.name);
    case ConfigType::kClientMetrics: return "client metrics subscription " + quote(resource.name);
    case ConfigType::kGroup: return "group " + quote(resource.name);
    case ConfigType::kBrokerLogger: break;
  }
  return quote(resource.name);
}

// Empty if nothing changed that the log reports.
std::string broker_text(BrokerId id, const BrokerRegistration* before, const BrokerRegistration* after) {
  if (!after) return fmt::format("unregistered broker {}", id.value);
  if (!before || before->epoch != after->epoch)
    return fmt::format("registered broker {} with epoch {}", id.value, after->epoch.value);
  if (before->fenced != after->fenced)
    return fmt::format("{} broker {}", after->fenced ? "fenced" : "unfenced", id.value);
  if (after->in_controlled_shutdown && !before->in_controlled_shutdown)
    return fmt::format("started the controlled shutdown of broker {}", id.value);
  if (after->log_dirs.size() < before->log_dirs.size())
    return fmt::format("marked {} of the {} log directories of broker {} as failed",
                       before->log_dirs.size() - after->log_dirs.size(), before->log_dirs.size(), id.value);
  return {};
}

std::string credential_text(std::string_view user, int8_t type) {
  const auto mechanism = sasl::scram_mechanism_of_type(type);
  return fmt::format("the {} credential of user {}", mechanism ? sasl::name_of(*mechanism) : "SCRAM",
                     quote(user));
}

std::string security_text(Bytes record, const PersistentMap<Uuid, StandardAcl>& former_acls) {
  if (const auto r = decode_as<protocol::AccessControlEntryRecord>(record))
    return fmt::format(
        "created ACL {}: {}", r->id.text(),
        acl_text({r->resource_type, std::string(r->resource_name), r->pattern_type, std::string(r->principal),
                  std::string(r->host), r->operation, r->permission_type}));
  if (const auto r = decode_as<protocol::RemoveAccessControlEntryRecord>(record)) {
    const StandardAcl* acl = former_acls.find(r->id);
    return "deleted ACL " + r->id.text() + (acl ? ": " + acl_text(*acl) : "");
  }
  if (const auto r = decode_as<protocol::UserScramCredentialRecord>(record))
    return "set " + credential_text(r->name, r->mechanism);
  if (const auto r = decode_as<protocol::RemoveUserScramCredentialRecord>(record))
    return "deleted " + credential_text(r->name, r->mechanism);
  if (const auto r = decode_as<protocol::DelegationTokenRecord>(record))
    return fmt::format("set delegation token {} of {} to expire at timestamp {}", quote(r->token_id),
                       quote(r->owner), r->expiration_timestamp);
  const auto r = decode_as<protocol::RemoveDelegationTokenRecord>(record);
  return "deleted delegation token " + quote(r ? r->token_id : "");
}

}  // namespace

std::string ChangeSummary::Sample::text() const {
  std::string named = fmt::format("{}", fmt::join(first, ", "));
  if (count > first.size()) named += fmt::format(" and {} more", count - first.size());
  return named;
}

ChangeSummary::Resource* ChangeSummary::Resources::open(std::string_view name) {
  if (!is_last(name)) {
    last_name = name;
    if (count++ < kMaxLinesPerKind) first.push_back({.name = last_name});
  }
  return count <= kMaxLinesPerKind ? &first.back() : nullptr;
}

void ChangeSummary::on_topic_created(const TopicImage& topic) {
  if (Resource* created = created_.open(topic.name)) created->id = topic.id;
}

void ChangeSummary::on_topic_deleted(const TopicImage& topic) {
  if (Resource* deleted = deleted_.open(topic.name)) {
    deleted->id = topic.id;
    deleted->partitions = topic.partitions.size();
  }
}

ChangeSummary::PartitionChange ChangeSummary::assignment_change(const PartitionRegistration& before,
                                                                const PartitionRegistration& after) {
  const bool same_move =
      before.adding_replicas == after.adding_replicas && before.removing_replicas == after.removing_replicas;
  if (same_move && count_placeholders(after) < count_placeholders(before)) return kPlaceholdersFilled;
  if (after.is_reassigning()) return kReassignmentStarted;
  const ReplicaList original = except(before.replicas, before.adding_replicas);
  const bool reverted =
      before.is_reassigning() && std::ranges::is_permutation(original.raw(), after.replicas.raw());
  return reverted ? kReassignmentCancelled : kReassignmentCompleted;
}

void ChangeSummary::on_partition(const TopicImage& topic, PartitionId partition,
                                 const PartitionRegistration* before, const PartitionRegistration& after) {
  if (!before) {
    if (Resource* resource = (created_.is_last(topic.name) ? created_ : grown_).open(topic.name)) {
      ++resource->partitions;
      resource->replication_factor = after.replicas.raw().size();
    }
    return;
  }
  const auto note = [&](PartitionChange kind, const auto& from, const auto& to, const auto& text_of) {
    partitions_[kind].add(kMaxPartitions, [&] {
      return fmt::format("{}-{} {} -> {}", topic.name, partition.value, text_of(from), text_of(to));
    });
  };
  if (before->replicas != after.replicas || before->adding_replicas != after.adding_replicas ||
      before->removing_replicas != after.removing_replicas) {
    const PartitionChange kind = assignment_change(*before, after);
    const ReplicaList from =
        kind == kReassignmentCancelled ? before->replicas : except(before->replicas, before->adding_replicas);
    note(kind, from, except(after.replicas, after.removing_replicas), replicas_text);
  }
  if (before->leader != after.leader)
    note(after.has_leader() ? kLeaderElected : kLeaderLost, *before, after, leader_text);
  if (!std::ranges::is_permutation(before->isr.raw(), after.isr.raw()))
    note(except(before->isr, after.isr).empty() ? kIsrExpanded : kIsrShrunk, before->isr, after.isr,
         replicas_text);
}

void ChangeSummary::on_broker(BrokerId id, const BrokerRegistration* before,
                              const BrokerRegistration* after) {
  const std::string text = broker_text(id, before, after);
  if (!text.empty()) brokers_.add(kMaxLinesPerKind, [&] { return std::string(text); });
}

void ChangeSummary::on_config(const ConfigResource& resource) {
  if (resource.type == ConfigType::kBroker && resource.name == kHealingJournalResource) return;
  if (const ConfigResourceView which = resource;
      which == kDefaultsResource || which == kReplicaGoalsResource || which == kLostEndsResource ||
      which == kDeletedTopicsResource)
    return;
  const auto record = decode_as<protocol::ConfigRecord>(record_);
  if (!record) return;  // the topic was deleted
  const bool of_new_topic = resource.type == ConfigType::kTopic && created_.is_last(resource.name);
  Resource* changed = of_new_topic ? created_.open(resource.name)
                                   : configured_.open("the configuration of " + resource_text(resource));
  if (changed) changed->settings.add(kMaxSettings, [&] { return setting_text(resource.type, *record); });
}

void ChangeSummary::on_feature(const std::string& name) {
  const auto record = decode_as<protocol::FeatureLevelRecord>(record_);
  if (Resource* changed = record ? configured_.open("the feature levels") : nullptr)
    changed->settings.add(kMaxSettings, [&] { return fmt::format("{}={}", name, record->feature_level); });
}

void ChangeSummary::on_client_quotas() {
  const auto record = decode_as<protocol::ClientQuotaRecord>(record_);
  if (!record) return;
  std::string entity = "the quotas of";
  for (const auto& part : record->entity)
    entity +=
        fmt::format(" {} {}", part.entity_type, part.entity_name ? quote(*part.entity_name) : "<default>");
  if (Resource* changed = configured_.open(entity)) {
    changed->settings.add(kMaxSettings, [&] {
      return record->remove ? fmt::format("{} deleted", record->key)
                            : fmt::format("{}={}", record->key, record->value);
    });
  }
}

void ChangeSummary::on_security() {
  security_.add(kMaxLinesPerKind, [&] { return security_text(record_, former_acls_); });
}

std::vector<std::string> ChangeSummary::take_lines() {
  std::vector<std::string> lines = std::move(brokers_.first);
  if (brokers_.count > kMaxLinesPerKind)
    lines.push_back("changed " + counted(brokers_.count - kMaxLinesPerKind, "more broker"));
  lines.insert(lines.end(), security_.first.begin(), security_.first.end());
  if (security_.count > kMaxLinesPerKind)
    lines.push_back(
        fmt::format("changed {} more ACLs, credentials or tokens", security_.count - kMaxLinesPerKind));
  const auto add = [&](const Resources& all, std::string_view verb, std::string_view noun,
                       const auto& text_of) {
    for (const Resource& resource : all.first) lines.push_back(text_of(resource));
    if (all.count > kMaxLinesPerKind)
      lines.push_back(fmt::format("{} {}", verb, counted(all.count - kMaxLinesPerKind, noun)));
  };
  add(created_, "created", "more topic", [](const Resource& topic) {
    return fmt::format("created topic {} (id {}) with {}, replication factor {}{}{}", topic.name,
                       topic.id.text(), counted(topic.partitions, "partition"), topic.replication_factor,
                       topic.settings.count > 0 ? ", " : "", topic.settings.text());
  });
  add(deleted_, "deleted", "more topic", [](const Resource& topic) {
    return fmt::format("deleted topic {} (id {}) with {}", topic.name, topic.id.text(),
                       counted(topic.partitions, "partition"));
  });
  add(grown_, "added partitions to", "more topic", [](const Resource& topic) {
    return fmt::format("added {} to topic {}", counted(topic.partitions, "partition"), topic.name);
  });
  add(configured_, "changed", "more configuration",
      [](const Resource& resource) { return "changed " + resource.name + ": " + resource.settings.text(); });

  constexpr std::array<std::string_view, kPartitionChangeKinds> kActions = {"started the reassignment of",
                                                                            "cancelled the reassignment of",
                                                                            "completed the reassignment of",
                                                                            "filled placeholder replicas of",
                                                                            "elected a new leader for",
                                                                            "found no leader for",
                                                                            "shrank the ISR of",
                                                                            "expanded the ISR of"};
  for (size_t kind = 0; kind < kActions.size(); ++kind) {
    const Sample& changed = partitions_[kind];
    if (changed.count > 0)
      lines.push_back(
          fmt::format("{} {}: {}", kActions[kind], counted(changed.count, "partition"), changed.text()));
  }
  *this = ChangeSummary();
  return lines;
}

}  // namespace moldau
