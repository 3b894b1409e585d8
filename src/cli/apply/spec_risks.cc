#include "cli/apply/spec_risks.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "cli/apply/yaml_tree.h"
#include "config/ignored_keys.h"
#include "config/value.h"
#include "metadata/backup/cleanup_pause.h"
#include "operations/access/unmatched.h"
#include "operations/admin/config_keys.h"
#include "operations/admin/config_risks.h"

namespace moldau::cli {
namespace {

using SpecResource = ClusterSpec::Resource;

const SpecResource& resource_or_empty(const ClusterSpec& spec, const ClusterSpec::ResourceName& name) {
  static const SpecResource empty;
  const auto at = spec.resources.find(name);
  return at == spec.resources.end() ? empty : at->second;
}

const ClusterSpec::Setting* own_setting(const SpecResource& resource, std::string_view key) {
  const auto at = resource.config.find(std::string(key));
  return at == resource.config.end() || !at->second.value ? nullptr : &at->second;
}

std::optional<std::string> value_in_force(const SpecResource& resource, std::string_view key) {
  if (const ClusterSpec::Setting* own = own_setting(resource, key)) return own->value;
  const auto at = resource.inherited.find(key);
  return at == resource.inherited.end() ? std::nullopt : std::optional(at->second);
}

int64_t integer_or(const std::optional<std::string>& text, int64_t otherwise) {
  return config::parse_integer(text.value_or("")).value_or(otherwise);
}

// ---- names

// Finds a name that the file declares in another case, or without a final period.
class DeclaredNames {
 public:
  explicit DeclaredNames(std::string_view noun) : noun_(noun) {}

  void add(const std::string& name) { by_plain_form_[plain_form(name)].insert(name); }

  MatchWarnings check(const std::string& name) const {
    const auto similar = by_plain_form_.find(plain_form(name));
    if (similar == by_plain_form_.end() || similar->second.contains(name)) return {};
    return {fmt::format("this names the {} {}, but the file declares {}. Names must match exactly", noun_,
                        name, *similar->second.begin())};
  }

 private:
  static std::string plain_form(std::string_view name) {
    return lower_case(name.substr(0, name.find_last_not_of('.') + 1));
  }

  std::string_view noun_;
  std::map<std::string, std::set<std::string>> by_plain_form_;
};

void add_at_line(SpecWarnings& all, const SourceLine& line, const MatchWarnings& warnings) {
  for (const std::string& warning : warnings) all.emplace(line, warning);
}

void add_near_misses(SpecWarnings& all, const ClusterSpec& wanted) {
  DeclaredNames topics("topic"), principals("principal");
  for (const auto& [name, resource] : wanted.resources)
    if (name.first == ConfigKind::kTopic) topics.add(name.second);
  for (const auto& [name, user] : wanted.users) principals.add("User:" + name);
  for (const auto& [acl, line] : wanted.acls) {
    add_at_line(all, line, principals.check(acl.principal));
    if (acl_name(AclField::kResourceType, acl.resource_type) == "TOPIC" &&
        acl.pattern_type == kAclPatternLiteral)
      add_at_line(all, line, topics.check(acl.resource_name));
  }
  for (const auto& [entity, quota] : wanted.quotas)
    if (const auto user = entity.find(kQuotaUser); user != entity.end() && user->second)
      add_at_line(all, quota.line, principals.check("User:" + *user->second));
}

// ---- durability

std::optional<std::string> former_value(const SpecResource& resource, std::string_view key) {
  auto value = value_in_force(resource, key);
  if (value || key != "log.retention.ms") return value;
  for (const auto& [other, unit_ms] :
       {std::pair("log.retention.minutes", 60'000), {"log.retention.hours", 3'600'000}})
    if (const auto count = value_in_force(resource, other))
      return std::to_string(std::clamp<int64_t>(integer_or(count, -1) * unit_ms, -1, INT64_MAX));
  return std::nullopt;
}

// ---- placement

constexpr std::string_view kPlaceholdersKey = "enable.under.replicated.topic.creation";

const ClusterSpec::Setting* ban_of_placeholders(const ClusterSpec& spec) {
  const ClusterSpec::Setting* setting = own_setting(resource_or_empty(spec, kAllBrokers), kPlaceholdersKey);
  return setting && config::parse_boolean(*setting->value) == false ? setting : nullptr;
}

// The file's setting of `key` that will apply to the topic. Null: the value stays, or the cluster has validated it with
// the new topic.
const ClusterSpec::Setting* new_setting(const SpecResource& changes, const SpecResource& topic,
                                        const SpecResource& new_defaults, std::string_view key) {
  if (const ClusterSpec::Setting* own = own_setting(changes, key)) return changes.is_new ? nullptr : own;
  return own_setting(topic, key) ? nullptr : own_setting(new_defaults, key);
}

Status check_placement(const ClusterSpec::ResourceName& name, const ClusterSpec& missing,
                       const ClusterSpec& present, int64_t active_brokers) {
  const SpecResource &changes = missing.resources.at(name), &topic = resource_or_empty(present, name),
                     &new_defaults = resource_or_empty(missing, kAllBrokers);
  int64_t factor = changes.is_new ? changes.replication_factor : topic.replication_factor;
  if (factor < 0)
    factor = integer_or(value_in_force(resource_or_empty(present, kAllBrokers), kDefaultFactorKey), 1);
  if (factor <= active_brokers) return {};
  const auto refuse = [&](std::string_view key, const ClusterSpec::Setting& setting, int64_t needed) {
    return error_at_line(changes.line, fmt::format("{} has replication factor {}. With {}={} from {}, "
                                                   "its new partitions need {} active brokers, "
                                                   "and the cluster has {}",
                                                   resource_text(name), factor, key, *setting.value,
                                                   setting.line.text(changes.line), needed, active_brokers));
  };
  for (const std::string_view key : {kMinInsyncKey, kQuorumAcksKey})
    if (const auto* setting = new_setting(changes, topic, new_defaults, key);
        setting && integer_or(setting->value, 0) > active_brokers)
      return refuse(key, *setting, std::min(factor, integer_or(setting->value, 0)));
  if (const ClusterSpec::Setting* setting = ban_of_placeholders(missing))
    return refuse(kPlaceholdersKey, *setting, factor);
  return {};
}

}  // namespace

SpecWarnings suspicious_names(const ClusterSpec& wanted) {
  SpecWarnings all;
  add_near_misses(all, wanted);
  for (const auto& [name, resource] : wanted.resources) {
    if (name.first == ConfigKind::kGroup) add_at_line(all, resource.line, group_name_warnings(name.second));
    for (const auto& [key, setting] : resource.config) {
      if (const auto warning = unknown_key_warning(name.first, key)) all.emplace(setting.line, *warning);
      if (name.first != ConfigKind::kBroker || name.second.empty()) continue;
      if (const auto warning = config::one_broker_warning(name.second, key, setting.value.value_or("")))
        all.emplace(setting.line, *warning);
    }
  }
  for (const auto& [acl, line] : wanted.acls) add_at_line(all, line, acl_warnings(acl));
  for (const auto& [name, user] : wanted.users) add_at_line(all, user.line, user_name_warnings(name));
  for (const auto& [entity, quota] : wanted.quotas) add_at_line(all, quota.line, quota_warnings(entity));
  return all;
}

SpecWarnings weakened_durability(const ClusterSpec& missing, const ClusterSpec& present,
                                 int64_t active_brokers) {
  SpecWarnings all;
  for (const auto& [name, resource] : missing.resources) {
    if (resource.replication_factor == 1 && active_brokers > 1)
      all.emplace(
          resource.line,
          resource_text(name) + " gets replication factor 1: the loss of one disk then loses its records");
    for (const std::string_view key : kDurabilityKeys) {
      const ClusterSpec::Setting* setting = own_setting(resource, key);
      const auto before = setting ? former_value(resource_or_empty(present, name), key) : std::nullopt;
      if (!before) continue;
      if (const std::string_view loss = loss_by_change(key, *before, *setting->value); !loss.empty())
        all.emplace(setting->line, fmt::format("{} of {} goes from {} to {}: {}", key, resource_text(name),
                                               *before, *setting->value, loss));
    }
  }
  return all;
}

std::vector<Error> check_new_partitions(const ClusterSpec& missing, const ClusterSpec& present,
                                        int64_t active_brokers) {
  std::vector<Error> errors;
  for (const auto& [name, changes] : missing.resources) {
    if (!changes.is_new && changes.partitions <= 0) continue;
    if (const Status fits = check_placement(name, missing, present, active_brokers); !fits)
      errors.push_back(fits.error());
  }
  return errors;
}

ClusterSpec brokers_with_new_defaults(const ClusterSpec& missing, const ClusterSpec& present) {
  ClusterSpec combined;
  for (const auto& [name, changes] : missing.resources) {
    if (name.first != ConfigKind::kBroker || name == kAllBrokers) continue;
    for (const auto& [key, setting] : resource_or_empty(missing, kAllBrokers).config) {
      // The rules that relate two dynamic keys are about these.
      const bool has_rule =
          (key.starts_with("log.") && key != kCleanupPaused) || key.starts_with("max.connections");
      if (has_rule && !resource_or_empty(present, name).config.contains(key))
        combined.resources.try_emplace(name, changes).first->second.config.emplace(key, setting);
    }
  }
  return combined;
}

int64_t brokers_needed(const ClusterSpec& wanted) {
  int64_t needed = 1;
  for (const auto& [name, resource] : wanted.resources) {
    if (name.first == ConfigKind::kBroker) needed = std::max(needed, integer_or(name.second, 0));
    if (name.first != ConfigKind::kTopic) continue;
    for (const std::string_view key : {kMinInsyncKey, kQuorumAcksKey}) {
      auto value = value_in_force(resource, key);
      if (!value) value = value_in_force(resource_or_empty(wanted, kAllBrokers), key);
      needed = std::max(needed, std::min<int64_t>(integer_or(value, 1), resource.replication_factor));
    }
    // The cluster refuses a topic whose own quorum exceeds its replicas, and the default factor is the number of brokers.
    needed = std::max(needed, integer_or(value_in_force(resource, kQuorumAcksKey), 1));
    if (ban_of_placeholders(wanted)) needed = std::max<int64_t>(needed, resource.replication_factor);
  }
  return needed;
}

}  // namespace moldau::cli
