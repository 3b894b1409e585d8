#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "config/ignored_keys.h"
#include "config/secrets.h"
#include "operations/admin/config_keys.h"
#include "operations/admin/config_risks.h"
#include "operations/admin/configs.h"

namespace moldau::cli {
namespace {

struct KindName {
  const char* name;
  ConfigKind kind;
};
constexpr KindName kKindNames[] = {{"topic", ConfigKind::kTopic},
                                   {"broker", ConfigKind::kBroker},
                                   {"broker-logger", ConfigKind::kBrokerLogger},
                                   {"group", ConfigKind::kGroup},
                                   {"client-metrics", ConfigKind::kClientMetrics}};

struct ResourceOptions {
  std::string kind;
  std::vector<std::string> names;
};

// `default` is the brokers' common configuration, which Kafka names with the empty string.
std::vector<ConfigResource> resources_of(const ResourceOptions& options) {
  std::vector<ConfigResource> out;
  for (const KindName& known : kKindNames) {
    if (options.kind != known.name) continue;
    for (const std::string& name : options.names)
      out.push_back({known.kind, known.kind == ConfigKind::kBroker && name == "default" ? "" : name});
  }
  return out;
}

void add_resource_options(CLI::App& app, ResourceOptions& options) {
  std::vector<std::string> names;
  for (const KindName& known : kKindNames) names.emplace_back(known.name);
  app.add_option("KIND", options.kind, "the kind of resource")->required()->check(CLI::IsMember(names));
  app.add_option("NAME", options.names,
                 "topic names, group ids, subscription names or broker ids; `default` means all brokers")
      ->required();
}

// ---- describe

struct DescribeConfigOptions : ResourceOptions {
  bool all = false;
};

// Of a topic or group: what was set for it. Of a broker: what was set in any way.
bool is_set(const ConfigResource& resource, config::Source source) {
  switch (resource.kind) {
    case ConfigKind::kTopic: return source == config::Source::kTopic;
    case ConfigKind::kGroup: return source == config::Source::kGroup;
    default: return source != config::Source::kDefault;
  }
}

Status describe(Session& session, const DescribeConfigOptions& options) {
  const std::vector<ConfigResource> resources = resources_of(options);
  TRY_ASSIGN(const auto configs, describe_configs(session.cluster, resources));
  Table table{"configs", {"name", "key", "value", "source", "read_only", "sensitive"}, {}};
  for (size_t i = 0; i < resources.size(); ++i) {
    if (configs[i].error) {
      session.failed(*configs[i].error);
      continue;
    }
    for (const ConfigEntry& entry : configs[i].entries) {
      if (!options.all && !is_set(resources[i], entry.source)) continue;
      table.rows.push_back({options.names[i], entry.name, Cell(entry.value), source_name(entry.source),
                            entry.read_only, entry.sensitive});
    }
  }
  print(session.out, session.format, table);
  return {};
}

// ---- alter

struct AlterConfigOptions : ResourceOptions {
  std::vector<std::string> set, remove, append, subtract;
  bool dry_run = false, yes = false;
};

Result<std::vector<ConfigChange>> changes(const AlterConfigOptions& options) {
  std::vector<ConfigChange> out;
  const auto add = [&out](config::Operation operation, const char* option,
                          const std::vector<std::string>& texts) -> Status {
    for (const std::string& text : texts) {
      TRY_ASSIGN(const auto pair, split_pair(option, text));
      out.push_back({std::string(pair.first), operation, std::string(pair.second)});
    }
    return {};
  };
  TRY(add(config::Operation::kSet, "--set", options.set));
  TRY(add(config::Operation::kAppend, "--append", options.append));
  TRY(add(config::Operation::kSubtract, "--subtract", options.subtract));
  for (const std::string& key : options.remove) out.push_back({key, config::Operation::kDelete});
  if (out.empty())
    return fail(ErrorCode::kInvalidRequest, "nothing to do: give --set, --delete, --append or --subtract");
  return out;
}

using ConfigsByName = std::map<std::string, std::vector<ConfigEntry>, std::less<>>;

// Leaves out the resources that cannot be described: the change is attempted all the same.
ConfigsByName configs_before(Cluster& cluster, const std::vector<ConfigResource>& resources,
                             const std::vector<ConfigChange>& configs) {
  std::vector<std::string_view> keys;
  for (const auto& change : configs) keys.push_back(change.key);
  auto described = describe_configs(cluster, resources, {keys});
  ConfigsByName before;
  for (size_t i = 0; described && i < resources.size(); ++i)
    if (!(*described)[i].error) before[resources[i].name] = std::move((*described)[i].entries);
  return before;
}

// "set retention.ms=1000 (was 60000)". `before` is null if the old values are unknown.
std::string change_text(ConfigKind kind, const ConfigChange& change, const std::vector<ConfigEntry>* before) {
  const bool hidden = may_be_secret(kind, change.key);
  const auto shown = [hidden](std::string_view value) -> std::string_view {
    return hidden || config::has_url_login(value) ? "[hidden]" : value.empty() ? "''" : value;
  };
  constexpr const char* kVerbs[] = {"set", "delete", "append", "subtract"};  // by Operation
  std::string text = fmt::format("{} {}", kVerbs[std::to_underlying(change.operation)], change.key);
  if (change.value) text += fmt::format("={}", shown(*change.value));
  if (!before) return text;
  const auto old = std::ranges::find(*before, change.key, &ConfigEntry::name);
  if (old == before->end() || (!old->value && old->source == config::Source::kDefault))
    return text + " (was not set)";
  return fmt::format("{} (was {}{})", text, shown(old->value.value_or("")),
                     is_set({kind, ""}, old->source) ? "" : " by default");
}

void report_changes(Session& session, const std::string& subject, const ResourceChanges& made,
                    const std::vector<ConfigEntry>* before) {
  const auto& [resource, changes] = made;
  for (const ConfigChange& change : changes) {
    session.warn(fmt::format("{}: {}", subject, change_text(resource.kind, change, before)));
    if (resource.kind != ConfigKind::kBroker || resource.name.empty() || !change.value) continue;
    if (const auto warning = config::one_broker_warning(resource.name, change.key, *change.value))
      session.warn(*warning);
  }
  if (!before) return;
  for (const std::string& warning : durability_warnings(changes, *before)) session.warn(warning);
}

std::string resources_phrase(const std::string& kind, const std::vector<std::string>& names) {
  if (kind == "broker" && names == std::vector<std::string>{"default"}) return "all brokers";
  return names_phrase(kind == "client-metrics" ? "subscription" : kind, names);
}

Status alter(Session& session, const AlterConfigOptions& options) {
  TRY(session.cluster.learn_brokers());
  TRY_ASSIGN(const auto configs, changes(options));
  const std::vector<ConfigResource> resources = resources_of(options);
  std::vector<ResourceChanges> wanted;
  for (const ConfigResource& resource : resources) wanted.push_back({resource, configs});
  const ConfigKind kind = resources.front().kind;
  for (const auto& change : configs)
    if (const auto warning = unknown_key_warning(kind, change.key)) session.warn(*warning);
  TRY_ASSIGN(const auto losses, losses_of_records(session.cluster, wanted, session.wall_ms()));
  TRY(session.allow(losses, options.yes || options.dry_run));
  const ConfigsByName before = configs_before(session.cluster, resources, configs);
  TRY_ASSIGN(const auto outcomes, alter_configs(session.cluster, wanted, options.dry_run));
  Table table{"changed", {"name"}, {}};
  std::vector<std::string> changed;
  for (size_t i = 0; i < resources.size(); ++i) {
    const std::string& name = options.names[i];
    if (const auto& [code, message, is_answered] = outcomes[i]; code != 0) {
      session.failed(is_answered ? answer_error(name, code, message)
                                 : Error{ErrorCode{code}, message.value_or("")});
      continue;
    }
    table.rows.push_back({changed.emplace_back(name)});
    const auto old = before.find(resources[i].name);
    report_changes(session, options.kind + " " + name, wanted[i],
                   old == before.end() ? nullptr : &old->second);
  }
  session.conclude(fmt::format("{} the configuration of {}.", options.dry_run ? "Would change" : "Changed",
                               resources_phrase(options.kind, changed)),
                   table);
  if (options.dry_run) session.note_dry_run();
  return {};
}

}  // namespace

void add_config_actions(CommandLine& line) {
  auto shown = std::make_shared<DescribeConfigOptions>();
  CLI::App& describe_app =
      line.add("describe", "show configurations", [shown](Session& s) { return describe(s, *shown); });
  add_resource_options(describe_app, *shown);
  describe_app.add_flag("-a,--all", shown->all, "also show defaults and inherited values");

  auto changed = std::make_shared<AlterConfigOptions>();
  CLI::App& app = line.add("alter", "change configurations; the changes to one resource are atomic",
                           [changed](Session& s) { return alter(s, *changed); });
  add_resource_options(app, *changed);
  app.add_option("--set", changed->set, "set key=value; may be repeated, like the next three options")
      ->allow_extra_args(false);
  app.add_option("--delete", changed->remove, "remove a key, so that it inherits its value again")
      ->allow_extra_args(false);
  app.add_option("--append", changed->append, "add a value to a list, as key=value")->allow_extra_args(false);
  app.add_option("--subtract", changed->subtract, "remove a value from a list, as key=value")
      ->allow_extra_args(false);
  app.add_flag("-y,--yes", changed->yes,
               "do not ask if a new retention or cleanup policy deletes records; a script needs this");
  app.add_flag("--dry-run", changed->dry_run, "validate the request and change nothing");
}

}  // namespace moldau::cli
