#include "cli/migrate/findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>

#include "config/keys.h"
#include "config/resolution.h"
#include "config/value.h"
#include "metadata/features.h"
#include "raft/metadata/suggested_command.h"

namespace moldau::cli {
namespace {

constexpr size_t kMaxNamesInMessage = 10;

std::string some_of(const std::vector<std::string>& names) {
  const size_t shown = std::min(names.size(), kMaxNamesInMessage);
  std::string text = fmt::format("{}", fmt::join(std::span(names).first(shown), ", "));
  if (shown < names.size()) text += fmt::format(" and {} more", names.size() - shown);
  return text;
}

int16_t max_supported_level(std::string_view feature) {
  const auto found = std::ranges::find(supported_features(), feature, &SupportedFeature::name);
  return found == supported_features().end() ? int16_t{0} : found->max_level;
}

class Judge {
 public:
  explicit Judge(const MigrationFacts& facts) : facts_(facts) {}

  Findings judge() && {
    if (facts_.uses_zookeeper) {
      block("zookeeper",
            "The cluster runs in ZooKeeper mode. Migrate it to KRaft with Kafka 3.9, then check again.");
      return std::move(found_);
    }
    for (const std::string& why : facts_.unread) block("incomplete", "Could not read " + why);
    check_tiered_topics();
    check_metadata_version();
    check_features();
    check_configurations(&ConfigProblems::errors, found_.blockers);
    check_configurations(&ConfigProblems::warnings, found_.warnings);
    for (const BrokerFacts& broker : facts_.brokers) check_dynamic_keys(broker);
    check_metadata_log();
    if (!facts_.brokers.empty() && std::ranges::all_of(facts_.brokers, &BrokerFacts::gets_moldau_defaults))
      warn("defaults",
           "When the last Kafka node has gone, the keys that you have not set get Moldau's defaults. "
           "Every record is synced before it is acknowledged, so writes wait for the disk. Partitions with "
           "three replicas need two in sync, and new topics get three replicas. Share groups start at the "
           "beginning and write dead letters. To keep Kafka's defaults, put moldau.defaults=kafka into the "
           "nodes' files.");
    if (std::ranges::any_of(facts_.brokers, &BrokerFacts::verifies_clients))
      warn("client_certificates",
           "This check cannot see the clients' certificates. Unlike Kafka, Moldau refuses those that are "
           "signed with SHA-1, that depend on an expired trusted certificate, or whose authority has an "
           "extended key usage without clientAuth.");
    if (!facts_.telemetry_subscriptions.empty())
      warn("client_telemetry", fmt::format("These subscriptions need telemetry.enable=true on Moldau, which "
                                           "shows the metrics in /metrics and runs no plugin: {}.",
                                           some_of(facts_.telemetry_subscriptions)));
    return std::move(found_);
  }

 private:
  void block(std::string check, std::string message, std::vector<std::string> commands = {}) {
    found_.blockers.push_back({std::move(check), std::move(message), std::move(commands)});
  }
  void warn(std::string check, std::string message) {
    found_.warnings.push_back({std::move(check), std::move(message), {}});
  }
  std::string command(std::string_view program, std::string_view arguments) const {
    const std::string config =
        facts_.command_config.empty() ? "" : " --command-config " + shell_word(facts_.command_config);
    return fmt::format("{} --bootstrap-server {}{} {}", program, shell_word(facts_.bootstrap_server), config,
                       arguments);
  }

  void check_metadata_version() {
    const auto found = facts_.features.find(kMetadataVersionFeature);
    const int16_t level = found == facts_.features.end() ? int16_t{0} : found->second;
    if (is_supported(kMetadataVersionFeature, level)) return;
    const bool too_old = level < kLeastMetadataVersion;
    const std::string_view target =
        find_metadata_version(too_old ? kLeastMetadataVersion : kLatestKafkaMetadataVersion)->name;
    block("metadata_version",
          fmt::format("metadata.version is at level {}, but Moldau supports {}. {}", level,
                      known_metadata_version_names(),
                      too_old ? "Upgrade to Kafka 3.3 or later, and raise it."
                              : "Use a newer Moldau, or lower it if Kafka allows that."),
          {command(too_old ? "moldau features upgrade" : "moldau features downgrade",
                   fmt::format("--release-version {}", target))});
  }

  void check_features() {
    std::vector<std::string> levels, options;
    for (const auto& [name, level] : facts_.features) {
      const int16_t max = max_supported_level(name);
      if (name == kMetadataVersionFeature || level <= max) continue;
      levels.push_back(fmt::format("{}={}", name, level));
      options.push_back("--feature " + shell_word(fmt::format("{}={}", name, max)));
    }
    if (levels.empty()) return;
    block("features", fmt::format("Moldau does not support these feature levels: {}.", some_of(levels)),
          {command("moldau features downgrade", fmt::format("{}", fmt::join(options, " ")))});
  }

  bool can_read_remote_segments() const {
    return std::ranges::all_of(facts_.brokers, [](const BrokerFacts& broker) {
      return broker.tiers && std::ranges::none_of(broker.config.errors, [](const std::string& error) {
               return error.contains(".manager.class.name");
             });
    });
  }

  void check_tiered_topics() {
    if (facts_.tiered_topics.empty()) return;
    if (can_read_remote_segments())
      return warn("tiered_topics",
                  fmt::format("These topics have remote segments: {}. This check does not open the store, so "
                              "run `moldau tier check` with each broker's file. Moldau cannot read segments "
                              "that the plugin has encrypted.",
                              some_of(facts_.tiered_topics)));
    std::vector<std::string> commands;
    commands.reserve(facts_.tiered_topics.size());
    for (const std::string& topic : facts_.tiered_topics)
      commands.push_back(command("kafka-configs.sh",
                                 fmt::format("--alter --entity-type topics --entity-name {} --add-config "
                                             "remote.storage.enable=false,remote.log.delete.on.disable=true",
                                             shell_word(topic))));
    block("tiered_topics",
          fmt::format(
              "Moldau cannot read the remote segments of these topics: {}. Every broker needs tiered storage "
              "enabled, with Aiven's plugin and Kafka's own metadata manager. Turning tiered storage off "
              "DELETES those segments, so first copy the records that you need to another topic.",
              some_of(facts_.tiered_topics)),
          std::move(commands));
  }

  // Nodes usually share most settings, so each message appears once, with all its sources.
  void check_configurations(std::vector<std::string> ConfigProblems::*kind, std::vector<Finding>& into) {
    std::map<std::string, std::vector<std::string>> sources;
    if (facts_.node)
      for (const std::string& message : facts_.node->config.*kind)
        sources[message].push_back(facts_.node->file);
    for (const BrokerFacts& broker : facts_.brokers)
      for (const std::string& message : broker.config.*kind)
        sources[message].push_back(fmt::format("broker {}", broker.id));
    for (const auto& [message, where] : sources)
      into.push_back({"configuration", fmt::format("{}: {}", some_of(where), message), {}});
  }

  void check_dynamic_keys(const BrokerFacts& broker) {
    for (const std::string& name : broker.dynamic_keys) {
      const config::Key* key = config::find_broker_key(name);
      if (!key || key->effect != config::Effect::kAtStart) continue;
      block("dynamic_configuration",
            fmt::format(
                "Broker {} has a dynamic value of {}, but Moldau reads that key only from the file. Put "
                "the value into the file and restart the broker, then delete the dynamic one.",
                broker.id, name),
            {command("moldau config alter",
                     fmt::format("broker {} --delete {}", broker.id, shell_word(name)))});
    }
  }

  void check_metadata_log() {
    if (!facts_.node || facts_.node->metadata_log_dir.empty()) return;
    const NodeFacts& node = *facts_.node;
    if (!node.unsupported_record.empty()) {
      block("metadata_log", fmt::format("Moldau cannot replay the metadata in {}: {}", node.metadata_log_dir,
                                        node.unsupported_record));
    } else if (!node.has_metadata_log) {
      warn("metadata_log",
           fmt::format("{} has no readable metadata log, so none was checked. Run this command "
                       "on the node's machine, as Kafka's user.",
                       node.metadata_log_dir));
    }
  }

  const MigrationFacts& facts_;
  Findings found_;
};

}  // namespace

Findings judge_migration(const MigrationFacts& facts) {
  return Judge(facts).judge();
}

}  // namespace moldau::cli
