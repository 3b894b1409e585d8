#include "cli/apply/spec_writer.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/apply/yaml_tree.h"
#include "cli/quota/quota_command.h"
#include "cli/usage/needed_acls.h"
#include "metadata/features.h"
#include "operations/admin/overview.h"
#include "operations/admin/topic_changes.h"

namespace moldau::cli {
namespace {

class SpecWriter {
 public:
  // Without passwords, it only validates.
  SpecWriter(Cluster& cluster, const ClusterSpec& spec, const Passwords* passwords)
      : cluster_(cluster), spec_(spec), passwords_(passwords) {}

  // A value comes before the default that it overrides, or a shorter default retention would hit a topic that the file
  // exempts. New topics use the defaults, and groups name topics. Users and ACLs may lock this client out.
  std::vector<Error> run() {
    using Self = SpecWriter;
    for (const auto step :
         {&Self::configure_topics, &Self::configure_brokers, &Self::create_topics, &Self::add_partitions,
          &Self::configure_others, &Self::set_quotas, &Self::grant_access}) {
      const Status done = (this->*step)();
      if (!done) errors_.push_back(done.error());
      if (!done || must_stop()) break;
    }
    return std::move(errors_);
  }

 private:
  using Entry = decltype(ClusterSpec::resources)::value_type;
  using Batch = std::vector<const Entry*>;
  static constexpr size_t kRecordsPerRequest = 2000;  // a controller refuses 10,000

  bool must_stop() const { return passwords_ && !errors_.empty(); }

  std::vector<Batch> batches(bool (*is_chosen)(const Entry&)) const {
    constexpr int32_t kPresumedPartitions = 50;
    std::vector<Batch> all;
    size_t records = kRecordsPerRequest;
    for (const Entry& entry : spec_.resources) {
      if (!is_chosen(entry)) continue;
      const int32_t partitions = entry.second.partitions > 0 ? entry.second.partitions : kPresumedPartitions;
      const size_t more = 1 + entry.second.config.size() + static_cast<size_t>(partitions);
      records += more;
      if (records > kRecordsPerRequest) all.emplace_back(), records = more;
      all.back().push_back(&entry);
    }
    return all;
  }

  // `operation` is the one that the request needs. The error keeps its code, by which the caller knows a lost race.
  void note(const SourceLine& line, const Status& status, std::string_view operation) {
    if (status) return;
    const Error error = with_needed_acl(status.error(), operation);
    errors_.push_back({error.code, error_at_line(line, error.message).error().message});
  }

  // At the line of the longest key that the message names, or else at that of the resource.
  void note(ConfigKind kind, std::string_view name, const auto& result, std::string_view operation) {
    const auto at = spec_.resources.find({kind, std::string(name)});
    if (result.error_code == 0 || at == spec_.resources.end()) return;
    std::pair<size_t, SourceLine> best{0, at->second.line};
    for (const auto& [key, setting] : at->second.config)
      if (result.error_message.value_or("").contains(key)) best = std::max(best, {key.size(), setting.line});
    note(best.second,
         std::unexpected(answer_error(resource_text(at->first), result.error_code, result.error_message)),
         operation);
  }

  Status configure(const Batch& batch) {
    std::vector<ResourceChanges> wanted;
    for (const Entry* entry : batch) wanted.push_back(config_changes(entry->first, entry->second));
    TRY_ASSIGN(const auto outcomes, alter_configs(cluster_, wanted, !passwords_));
    for (size_t i = 0; i < outcomes.size(); ++i) {
      if (!outcomes[i].is_answered)
        return fail(ErrorCode{outcomes[i].error_code}, outcomes[i].error_message.value_or(""));
      note(wanted[i].resource.kind, wanted[i].resource.name, outcomes[i], "AlterConfigs");
    }
    return {};
  }

  Status configure_brokers() {
    for (auto entry = spec_.resources.rbegin(); entry != spec_.resources.rend() && !must_stop(); ++entry)
      if (entry->first.first == ConfigKind::kBroker) TRY(configure({&*entry}));
    return {};
  }

  Status configure_topics() {
    const auto is_chosen = [](const Entry& e) {
      return e.first.first == ConfigKind::kTopic && !e.second.is_new && !e.second.config.empty();
    };
    for (const Batch& batch : batches(is_chosen)) TRY(configure(batch));
    return {};
  }

  Status configure_others() {
    const auto is_chosen = [](const Entry& e) {
      return e.first.first != ConfigKind::kBroker && e.first.first != ConfigKind::kTopic;
    };
    for (const Batch& batch : batches(is_chosen)) TRY(configure(batch));
    return {};
  }

  Status create_topics() {
    for (const Batch& batch : batches([](const Entry& e) { return e.second.is_new; })) {
      std::vector<NewTopic> topics;
      for (const Entry* entry : batch) {
        topics.push_back({entry->first.second, entry->second.partitions, entry->second.replication_factor});
        for (const auto& [key, setting] : entry->second.config)
          topics.back().configs.emplace_back(key, setting.value);
      }
      TRY_ASSIGN(const auto outcomes, client::create_topics(cluster_, topics, !passwords_));
      for (const TopicOutcome& result : outcomes) note(ConfigKind::kTopic, result.name, result, "Create");
    }
    return {};
  }

  Status add_partitions() {
    for (const Batch& batch :
         batches([](const Entry& e) { return !e.second.is_new && e.second.partitions > 0; })) {
      std::vector<std::pair<std::string, int32_t>> topics;
      for (const Entry* entry : batch) topics.emplace_back(entry->first.second, entry->second.partitions);
      TRY_ASSIGN(const auto outcomes, grow_topics(cluster_, topics, !passwords_));
      for (const TopicOutcome& result : outcomes) note(ConfigKind::kTopic, result.name, result, "Alter");
    }
    return {};
  }

  Status set_quotas() {
    for (const auto& [entity, quota] : spec_.quotas) {
      QuotaChange change{entity, {}, !passwords_};
      for (const auto& [key, value] : quota.values) change.operations.push_back({key, value, false});
      const Status done = change_quotas(cluster_, change, entity_text(entity));
      note(quota.line, done, "AlterConfigs");
      if (!done && done.error().code != ErrorCode::kInvalidRequest) break;
    }
    return {};
  }

  // The requests for users and ACLs cannot be validated, but their permission can.
  Status check_may_grant() {
    TRY_ASSIGN(const int32_t allowed, cluster_operations(cluster_));
    if ((allowed & (1 << std::to_underlying(authorizer::AclOperation::kAlter))) != 0) return {};
    return error_at_line(spec_.users.empty() ? spec_.acls.begin()->second : spec_.users.begin()->second.line,
                         "users and ACLs need the permission Alter on the cluster");
  }

  Status check_metadata_version() {
    TRY_ASSIGN(const io::Endpoint at, cluster_.reachable());
    TRY_ASSIGN(const BrokerVersions* versions, cluster_.versions_of(at));
    const auto& features = versions->message.finalized_features;
    const auto level = std::ranges::find(features, kMetadataVersionFeature,
                                         &protocol::ApiVersionsResponse::FinalizedFeatureKey::name);
    if (level == features.end()) return {};
    const auto require = [&](std::string_view version, const SourceLine& line,
                             std::string_view what) -> Status {
      if (level->max_version_level >= find_metadata_version(version)->level) return {};
      return error_at_line(line, fmt::format("{} needs metadata.version {} or later", what, version));
    };
    if (!spec_.users.empty()) TRY(require("3.5-IV2", spec_.users.begin()->second.line, "a SCRAM user"));
    for (const auto& [acl, line] : spec_.acls)
      if (acl.host.contains('/')) return require("4.4-IV1", line, "a CIDR block");
    return {};
  }

  Status grant_access() {
    if (spec_.users.empty() && spec_.acls.empty()) return {};
    if (!passwords_) {
      TRY(check_metadata_version());
      return check_may_grant();
    }
    for (const auto& [name, user] : spec_.users)
      for (const auto& [mechanism, iterations] : user.credentials)
        TRY(set_credential(cluster_, name, mechanism, passwords_->at(name), iterations));
    std::vector<StandardAcl> acls;
    acls.reserve(spec_.acls.size());
    for (const auto& entry : spec_.acls) acls.push_back(entry.first);
    // Denials first, so that an interruption leaves nobody with more than the file allows.
    std::ranges::stable_sort(acls, {}, &StandardAcl::permission_type);
    for (auto next = acls.begin(); next != acls.end() && errors_.empty();) {
      const auto end = next + std::min<ptrdiff_t>(acls.end() - next, kRecordsPerRequest);
      TRY_ASSIGN(AclChanges changes, create_acls(cluster_, {std::exchange(next, end), end}));
      errors_ = std::move(changes.failures);
    }
    return {};
  }

  Cluster& cluster_;
  const ClusterSpec& spec_;
  const Passwords* passwords_;
  std::vector<Error> errors_;
};

}  // namespace

ResourceChanges config_changes(const ClusterSpec::ResourceName& name, const ClusterSpec::Resource& resource) {
  ResourceChanges wanted{{name.first, name.second}, {}};
  for (const auto& [key, setting] : resource.config)
    wanted.changes.push_back({key, config::Operation::kSet, setting.value});
  return wanted;
}

std::vector<Error> validate_spec(Cluster& cluster, const ClusterSpec& missing) {
  return SpecWriter(cluster, missing, nullptr).run();
}

std::vector<Error> write_spec(Cluster& cluster, const ClusterSpec& missing, const Passwords& passwords) {
  return SpecWriter(cluster, missing, &passwords).run();
}

}  // namespace moldau::cli
