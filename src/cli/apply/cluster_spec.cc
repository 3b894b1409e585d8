#include "cli/apply/cluster_spec.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/apply/yaml_tree.h"
#include "cli/quota/quota_command.h"
#include "config/secrets.h"
#include "operations/admin/config_keys.h"

namespace moldau::cli {
namespace {

template <class Map>
const Map::mapped_type* entry_in(const Map& map, const typename Map::key_type& key) {
  const auto at = map.find(key);
  return at == map.end() ? nullptr : &at->second;
}

class SpecComparison {
 public:
  SpecComparison(const ClusterSpec& present, bool sets_unknown_passwords, SpecChanges& out)
      : present_(present), sets_unknown_passwords_(sets_unknown_passwords), out_(out) {}

  void add(const ClusterSpec::ResourceName& name, const ClusterSpec::Resource& wanted) {
    const std::string subject = resource_text(name);
    const ClusterSpec::Resource* old = entry_in(present_.resources, name);
    ClusterSpec::Resource missing{wanted.line};
    if (name.first == ConfigKind::kTopic && !old) check_new_name(name.second, wanted.line);
    if (name.first == ConfigKind::kTopic)
      missing = old ? grown_topic(subject, wanted, *old) : new_topic(subject, wanted);
    for (const auto& [key, setting] : wanted.config) {
      const ClusterSpec::Setting* was = old ? entry_in(old->config, key) : nullptr;
      if (was &&
          (was->value ? is_same_value(name.first, key, *was->value, *setting.value) : keeps_password()))
        continue;
      const auto shown = [hidden = may_be_secret(name.first, key)](const ClusterSpec::Setting& each) {
        return hidden || !each.value || config::has_url_login(*each.value) ? Cell("[hidden]")
                                                                           : Cell(*each.value);
      };
      row("set", subject, key, was ? shown(*was) : Cell(), shown(setting));
      missing.config[key] = setting;
    }
    if (missing.is_new || missing.partitions > 0 || !missing.config.empty())
      out_.missing.resources[name] = std::move(missing);
  }

  void add(const std::string& name, ClusterSpec::User user) {
    const ClusterSpec::User* found = entry_in(present_.users, name);
    const Credentials old = found ? found->credentials : Credentials();
    if (user.credentials.empty()) user.credentials = old;
    if (user.credentials.empty())
      for (const auto mechanism : sasl::kScramMechanisms) user.credentials[mechanism] = 0;
    for (auto& [mechanism, iterations] : user.credentials)
      if (iterations == 0)
        iterations = old.contains(mechanism) ? old.at(mechanism) : sasl::kMinScramIterations;
    if (std::ranges::includes(old, user.credentials) &&
        (!user.names_password() ||
         (found->has_wanted_password ? *found->has_wanted_password : keeps_password())))
      return;
    if (!user.names_password())
      return refuse(user.line, fmt::format("user {} needs password-file or password-env", name));
    user.credentials.insert(old.begin(), old.end());  // or the former password would stay valid
    for (const auto& entry : user.credentials)
      row(old.contains(entry.first) ? "set" : "create", "user " + name, sasl::name_of(entry.first), {},
          "[hidden]");
    out_.missing.users[name] = std::move(user);
  }

  void add(const QuotaEntity& entity, const ClusterSpec::Quota& wanted) {
    const ClusterSpec::Quota* old = entry_in(present_.quotas, entity);
    for (const auto& [key, value] : wanted.values) {
      const double* was = old ? entry_in(old->values, key) : nullptr;
      if (was && *was == value) continue;
      row("set", "quota of " + entity_text(entity), key, was ? Cell(fmt::to_string(*was)) : Cell(),
          fmt::to_string(value));
      out_.missing.quotas.try_emplace(entity, ClusterSpec::Quota{wanted.line}).first->second.values[key] =
          value;
    }
  }

  void add(const StandardAcl& acl, const SourceLine& line) {
    if (present_.acls.contains(acl)) return;
    row("create", "ACL", {}, {}, acl_text(acl));
    out_.missing.acls[acl] = line;
  }

  // No request changes both at once. In between, the new policy would meet the old limit or the reverse, which may delete
  // records that the old and the new state both keep.
  void check_policies_against_limits() {
    struct Lines {
      SourceLine policy, limit;
    };
    std::map<std::string, Lines>
        levels;  // all topics share one, because they inherit nothing from each other
    for (const auto& [name, resource] : out_.missing.resources) {
      if (resource.is_new) continue;
      Lines& lines = levels[name.first == ConfigKind::kTopic ? "" : resource_text(name)];
      for (const auto& [key, setting] : resource.config) {
        if (key.ends_with("cleanup.policy")) lines.policy = setting.line;
        if (key.contains("retention.") || key.contains("min.compaction.lag")) lines.limit = setting.line;
      }
    }
    for (const auto& [level, a] : levels) {
      if (a.policy.number == 0) continue;
      for (const auto& [other, b] : levels)
        if (level != other && b.limit.number > 0)
          return refuse(
              a.policy,
              fmt::format("this policy and the limit in {} cannot change at the same moment, and records "
                          "might be deleted in between. First apply only the one that keeps more",
                          b.limit.text(a.policy)));
    }
  }

 private:
  void check_new_name(const std::string& name, const SourceLine& line) {
    if (is_made_by_brokers(name))
      refuse(line, name + " does not exist yet. The brokers must create it, with the settings that it needs");
    std::string in_metrics = name;
    std::ranges::replace(in_metrics, '.', '_');
    if (const auto [other, is_first] = new_names_.emplace(in_metrics, name); !is_first)
      refuse(line,
             fmt::format("topic {} collides with {}: '.' and '_' count as the same", name, other->second));
  }

  ClusterSpec::Resource new_topic(const std::string& subject, const ClusterSpec::Resource& wanted) {
    const auto shown = [](int32_t count) { return count > 0 ? std::to_string(count) : "default"; };
    row("create", subject, "partitions", {}, shown(wanted.partitions));
    if (wanted.replication_factor > 0)
      row("set", subject, "replication-factor", {}, shown(wanted.replication_factor));
    return {wanted.line, wanted.partitions, wanted.replication_factor, {}, true};
  }

  ClusterSpec::Resource grown_topic(const std::string& subject, const ClusterSpec::Resource& wanted,
                                    const ClusterSpec::Resource& old) {
    if (wanted.replication_factor > 0 && wanted.replication_factor != old.replication_factor)
      refuse(wanted.line,
             fmt::format("{} has replication factor {}. Correct the file, or first change the topic with "
                         "`moldau reassign start TOPIC --replication-factor {}`",
                         subject, old.replication_factor, wanted.replication_factor));
    if (wanted.partitions > 0 && wanted.partitions < old.partitions)
      refuse(wanted.line,
             fmt::format("{} has {} partitions, and none can be removed", subject, old.partitions));
    if (wanted.partitions <= old.partitions) return {wanted.line};
    row("set", subject, "partitions", std::to_string(old.partitions), std::to_string(wanted.partitions));
    return {wanted.line, wanted.partitions};
  }

  bool keeps_password() {
    out_.uncompared_passwords += !sets_unknown_passwords_;
    return !sets_unknown_passwords_;
  }
  void row(const char* action, const std::string& subject, const Cell& key, const Cell& before,
           const Cell& after) {
    out_.table.rows.push_back({action, subject, key, before, after});
  }
  void refuse(const SourceLine& line, const std::string& why) {
    out_.errors.push_back(error_at_line(line, why).error());
  }

  const ClusterSpec& present_;
  bool sets_unknown_passwords_;
  SpecChanges& out_;
  std::map<std::string, std::string> new_names_;
};

}  // namespace

std::string resource_text(const ClusterSpec::ResourceName& name) {
  switch (name.first) {
    case ConfigKind::kTopic: return "topic " + name.second;
    case ConfigKind::kGroup: return "group " + name.second;
    case ConfigKind::kClientMetrics: return "client-metrics " + name.second;
    default: return "broker " + (name.second.empty() ? "default" : name.second);
  }
}

SpecChanges compare_specs(const ClusterSpec& wanted, const ClusterSpec& present,
                          bool sets_unknown_passwords) {
  SpecChanges changes;
  SpecComparison comparison(present, sets_unknown_passwords, changes);
  for (const auto& [name, resource] : wanted.resources) comparison.add(name, resource);
  for (const auto& [entity, quota] : wanted.quotas) comparison.add(entity, quota);
  for (const auto& [name, user] : wanted.users) comparison.add(name, user);
  for (const auto& [acl, line] : wanted.acls) comparison.add(acl, line);
  comparison.check_policies_against_limits();
  return changes;
}

}  // namespace moldau::cli
