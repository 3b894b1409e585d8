#include "server/options/node_options.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <iterator>

#include "base/ascii.h"
#include "base/assert.h"
#include "config/broker_rules.h"
#include "config/cluster_keys.h"
#include "config/keys.h"
#include "config/providers.h"
#include "config/resolution.h"
#include "config/secrets.h"
#include "config/tier/tier_options.h"
#include "config/value.h"
#include "coordinator/group/assignor/assignor.h"
#include "coordinator/group/assignor/simple_assignor.h"
#include "object_store/open/endpoint.h"
#include "security/authorizer/configuration.h"
#include "security/authorizer/trusted_networks.h"
#include "server/options/access_options.h"
#include "server/options/security_options.h"

namespace moldau::server {
namespace {

// std::ranges::contains comes with C++23 libraries newer than Debian 12's.
template <class Range, class Value, class Projection = std::identity>
bool contains(const Range& range, const Value& value, Projection projection = {}) {
  return std::ranges::find(range, value, projection) != std::ranges::end(range);
}

std::vector<std::string> strings(std::string_view list) {
  std::vector<std::string> out;
  for (std::string_view entry : config::split_list(list)) out.emplace_back(entry);
  return out;
}

// Keys with a listener's name in front: listener.name.<name>.<key>.
std::string_view without_listener_prefix(std::string_view key) {
  constexpr std::string_view kPrefix = "listener.name.";
  if (!key.starts_with(kPrefix)) return key;
  const size_t dot = key.find('.', kPrefix.size());
  return dot == key.npos ? key : key.substr(dot + 1);
}

// The known key that a mistyped one probably means, with the same listener prefix; empty if there is none.
std::string suggestion_for(std::string_view key) {
  const config::Key* topic_key = config::find(config::topic_keys(), key);
  if (topic_key && !topic_key->synonyms.empty()) return std::string(topic_key->synonyms.front().key);
  const std::string_view rest = without_listener_prefix(key);
  const std::string_view meant = config::nearest(config::broker_keys(), rest);
  return meant.empty() ? "" : fmt::format("{}{}", key.substr(0, key.size() - rest.size()), meant);
}

void warn_unknown(NodeOptions& options, const std::string& key) {
  const std::string meant = suggestion_for(key);
  options.warnings.push_back(
      meant.empty() ? fmt::format("the key {} is not known and has no effect", key)
                    : fmt::format("the key {} is not known and has no effect; did you mean {}?", key, meant));
}

// They are removed because DescribeConfigs lists the names of unknown keys too.
void drop_stray_secrets(NodeOptions& options) {
  const size_t count = std::erase_if(options.given, [](const auto& entry) {
    return config::may_be_stray_secret(entry.first, entry.second);
  });
  if (count == 0) return;
  options.warnings.push_back(
      fmt::format("ignoring {} line{} without a known key. The text is not shown, because it may be part of "
                  "a password or private key. "
                  "To continue a value on the next line, end the line with a backslash",
                  count, count == 1 ? "" : "s"));
}

// A key that this release doesn't obey: nothing is ignored in silence.
Status check_effect(NodeOptions& options, const config::Key& key, const std::string& value) {
  if (key.effect == config::Effect::kForce || key.effect == config::Effect::kAtStart) return {};
  if (config::canonical(key.type, value) == config::canonical(key.type, key.default_value.value_or("")))
    return {};
  const std::string shown = key.type == config::Type::kPassword ? "[hidden]" : value;
  if (key.effect == config::Effect::kRefuse)
    return invalid_config(fmt::format("{}={}: {}", key.name, shown, key.reason));
  options.warnings.push_back(fmt::format("{}={} has no effect: {}", key.name, shown, key.reason));
  return {};
}

Status check_selector(std::string_view name, const std::string& value) {
  constexpr std::string_view kByRack = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
  if (name != "replica.selector.class" || value.empty() || value == kByRack) return {};
  return invalid_config(fmt::format("{}={}: Moldau cannot load Java classes. Use {}, or remove the key.",
                                    name, value, kByRack));
}

Status check_value(NodeOptions& options, const std::string& name, const std::string& value) {
  if (is_cluster_key(name))
    return invalid_config(
        fmt::format("{0} can't be set for one node, because all controllers must agree on it. Set it as the "
                    "cluster's dynamic default: kafka-configs --alter --entity-type brokers --entity-default "
                    "--add-config {0}={1}",
                    name, value));
  if ((name == "quorum.required.acks" && value != "-1") ||
      (name == "quorum.acks.opt.in" && config::parse_boolean(value).value_or(false)))
    return invalid_config(fmt::format(
        "{0} can't be set for one node, because all nodes must agree on it. Set it on a topic, or as the "
        "cluster's dynamic default: moldau config alter broker default --set {0}={1}",
        name, value));
  if (const config::Key* key = config::find(config::broker_keys(), name)) {
    TRY(config::validate(*key, value));
    TRY(check_effect(options, *key, value));
    TRY(authorizer::check_class(name, value));
    return check_selector(name, value);
  }
  if (without_listener_prefix(name) != name) {
    if (!config::find_broker_key(name)) warn_unknown(options, name);
  } else if (name != kAdminListenerKey && !is_admin_security_key(name) &&
             !config::is_provider_key(name, options.given) &&
             !config::is_tier_plugin_key(name, options.given)) {
    warn_unknown(options, name);
  }
  return {};
}

// A key with a listener prefix counts only if the prefix names a listener, in lower case.
Status check_listener_keys(NodeOptions& options) {
  constexpr size_t kNameBegin = std::string_view("listener.name.").size();
  for (const auto& [name, value] : options.given) {
    const std::string_view rest = without_listener_prefix(name);
    const config::Key* key = rest == name ? nullptr : config::find_broker_key(name);
    if (!key) continue;
    const std::string listener = name.substr(kNameBegin, name.size() - rest.size() - 1 - kNameBegin);
    const bool exists = contains(options.listeners, upper_case(listener), &Listener::name) ||
                        contains(options.controller_listener_names, upper_case(listener));
    if (!exists || std::ranges::any_of(listener, [](unsigned char c) { return std::isupper(c) != 0; })) {
      options.warnings.push_back(
          fmt::format("the key {} has no effect: {} is not the lower-case name of a listener of this node",
                      name, listener));
    } else if (auto valid = config::validate(*key, value); !valid) {
      return invalid_config(fmt::format("{}: {}", name, valid.error().message));
    }
  }
  return {};
}

// A running broker describes no value of a plugin's key, and a controller needs none.
Status check_tiering(NodeOptions& options, bool has_secrets) {
  if (!options.is_broker) return {};
  if (!config::is_tiering_enabled(options.given)) {
    for (const auto& [name, value] : options.given)
      if (config::is_tier_plugin_key(name, options.given) && !config::find_broker_key(name))
        options.warnings.push_back(name + " has no effect: remote.log.storage.system.enable is not true");
    return {};
  }
  if (!has_secrets) return config::check_tier_plugins(options.given);
  TRY_ASSIGN(const config::TierOptions tier, config::read_tier_options(options.given, &options.warnings));
  if (tier.store.root.empty()) TRY(object_store::parse_endpoint(tier.store.endpoint));
  return {};
}

Status refuse_zookeeper_mode(const NodeOptions& options) {
  if (!options.is_set("zookeeper.connect") || !options.text("process.roles").empty()) return {};
  return invalid_config(
      "zookeeper.connect is set and process.roles is not: this configuration is for ZooKeeper mode. Like "
      "Kafka 4, "
      "Moldau runs only in KRaft mode. Migrate the cluster to KRaft with Kafka 3.9 first.");
}

// Points to a mistyped key, because a refused start logs no warnings.
std::unexpected<Error> missing_key(const NodeOptions& options, std::string_view key,
                                   std::string_view advice) {
  std::string message = fmt::format("{} is missing. {}", key, advice);
  for (const auto& [name, value] : options.given)
    if (!config::find_broker_key(name) &&
        (suggestion_for(name) == key || upper_case(name).ends_with(upper_case(std::string(key)))))
      message += fmt::format(" The key {} is not known; did you mean {}?", name, key);
  return invalid_config(std::move(message));
}

Status read_identity(NodeOptions& options) {
  if (!options.is_set("process.roles"))
    return missing_key(options, "process.roles",
                       "Set it to broker, controller, or broker,controller for both in one process.");
  if (options.is_set("broker.id")) options.given.try_emplace("node.id", options.text("broker.id"));
  if (!options.is_set("node.id"))
    return missing_key(options, "node.id", "Give each node of the cluster a unique id, 0 or greater.");
  const int64_t id = options.integer("node.id");
  if (options.is_set("broker.id") && options.integer("broker.id") != id)
    return invalid_config(
        fmt::format("node.id={} and broker.id={} differ. Leave broker.id out: it is the old name of node.id.",
                    id, options.text("broker.id")));
  if (id < 0) return invalid_config(fmt::format("node.id={}: must be 0 or greater", id));
  options.node_id = BrokerId(static_cast<int32_t>(id));
  for (const std::string& role : strings(options.text("process.roles"))) {
    (role == "broker" ? options.is_broker : options.is_controller) = true;
  }
  if (options.is_set("broker.rack")) options.rack = options.text("broker.rack");
  return {};
}

Status read_voters(NodeOptions& options) {
  for (const std::string& entry : strings(options.text("controller.quorum.voters"))) {
    const size_t at = entry.find('@'), colon = entry.rfind(':');
    std::string host = entry.substr(at + 1, colon - at - 1);
    if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
    const BrokerId id(static_cast<int32_t>(*config::parse_integer(entry.substr(0, at))));
    if (contains(options.voters, id, &Voter::id))
      return invalid_config(
          fmt::format("controller.quorum.voters={} has node {} twice. Each voter needs a unique id.",
                      options.text("controller.quorum.voters"), id.value));
    options.voters.push_back(
        {id, {host, static_cast<uint16_t>(*config::parse_integer(entry.substr(colon + 1)))}});
  }
  for (const std::string& entry : strings(options.text("controller.quorum.bootstrap.servers"))) {
    TRY_ASSIGN(io::Endpoint at, parse_address("controller.quorum.bootstrap.servers", entry, entry));
    options.bootstrap_controllers.push_back(std::move(at));
  }
  const bool is_voter = contains(options.voters, options.node_id, &Voter::id);
  if (options.voters.empty() && options.bootstrap_controllers.empty()) {
    return invalid_config(
        "controller.quorum.voters and controller.quorum.bootstrap.servers are empty. Name the controllers: "
        "for a static quorum as in controller.quorum.voters=1@localhost:9093, and for a dynamic one, also "
        "after a conversion, as in controller.quorum.bootstrap.servers=localhost:9093.");
  }
  if (options.is_controller && !is_voter && !options.voters.empty()) {
    return invalid_config(fmt::format(
        "node.id={} is not in controller.quorum.voters={}, but process.roles has controller. Add it "
        "there, or remove the role.",
        options.node_id.value, options.text("controller.quorum.voters")));
  }
  if (!options.is_controller && is_voter) {
    return invalid_config(
        fmt::format("node.id={} is in controller.quorum.voters={}, but process.roles lacks controller.",
                    options.node_id.value, options.text("controller.quorum.voters")));
  }
  return {};
}

// A controller has all of the controllers' listeners, a broker has none of them but has to know how to speak there.
Status check_controller_listeners(NodeOptions& options, const ProtocolMap& map, bool any) {
  const std::string names = options.text("controller.listener.names"), listeners = options.text("listeners");
  for (const std::string& name : options.controller_listener_names) {
    if (!map.contains(name))
      return invalid_config(
          fmt::format("controller.listener.names has {}, but listener.security.protocol.map doesn't. Add "
                      "{}:PLAINTEXT there.",
                      name, name));
    if (options.is_controller && !contains(options.listeners, name, &Listener::name))
      return invalid_config(
          fmt::format("controller.listener.names={} has {}, which listeners={} lacks. A controller must "
                      "listen on each of them.",
                      names, name, listeners));
  }
  if (options.is_controller) return {};
  if (any)
    return invalid_config(fmt::format(
        "listeners={} has a controller listener, but process.roles lacks controller.", listeners));
  if (options.controller_listener_names.size() > 1)
    options.warnings.push_back(
        fmt::format("controller.listener.names={} has several entries; a broker uses the first", names));
  return {};
}

bool is_wildcard(const std::string& host) {
  return host == "0.0.0.0" || host == "::";
}

Status check_advertised(const NodeOptions& options) {
  for (const Listener& l : options.advertised) {
    if (is_wildcard(l.address.host)) {
      return invalid_config(fmt::format(
          "advertised.listeners can't be {}: clients can't connect to it. Set advertised.listeners to "
          "an address that they can reach.",
          l.address.text()));
    }
    if (!contains(options.listeners, l.name, &Listener::name)) {
      return invalid_config(fmt::format("advertised.listeners has {}, which listeners lacks.", l.name));
    }
  }
  return {};
}

Status read_listeners(NodeOptions& options) {
  TRY_ASSIGN(const ProtocolMap map_given, parse_protocol_map(options.text("listener.security.protocol.map")));
  options.controller_listener_names = strings(options.text("controller.listener.names"));
  for (std::string& name : options.controller_listener_names) name = upper_case(name);
  ProtocolMap map = map_given;
  // As in Kafka, controller listeners are plain text by default, unless another listener is secured.
  const auto is_secured = [&](std::string_view entry) {
    const auto known = map.find(upper_case(std::string(entry.substr(0, entry.find("://")))));
    return known != map.end() && known->second != SecurityProtocol::kPlaintext;
  };
  if (!options.is_set("listener.security.protocol.map") &&
      std::ranges::none_of(strings(options.text("listeners")), is_secured) &&
      std::ranges::none_of(options.controller_listener_names, is_secured)) {
    for (const std::string& name : options.controller_listener_names)
      map.try_emplace(name, SecurityProtocol::kPlaintext);
  }
  if (options.controller_listener_names.empty()) {
    return missing_key(options, "controller.listener.names",
                       "Set it to the name of the controllers' listener, such as CONTROLLER.");
  }
  TRY_ASSIGN(options.listeners, parse_listeners("listeners", options.text("listeners"), map, false));
  if (options.listeners.empty())
    return invalid_config(
        "listeners is empty. Name an address to listen on, as in PLAINTEXT://localhost:9092.");
  const auto is_controllers = [&](const Listener& l) {
    return contains(options.controller_listener_names, l.name);
  };
  TRY(check_controller_listeners(options, map, std::ranges::any_of(options.listeners, is_controllers)));
  options.controller_protocol = map.at(options.controller_listener_names.front());
  if (!options.is_broker && !std::ranges::all_of(options.listeners, is_controllers)) {
    return invalid_config(fmt::format(
        "listeners={} names a listener that isn't in controller.listener.names={}, but process.roles "
        "lacks broker. Remove the listener, or add the role.",
        options.text("listeners"), options.text("controller.listener.names")));
  }
  if (options.is_set("advertised.listeners")) {
    TRY_ASSIGN(options.advertised,
               parse_listeners("advertised.listeners", options.text("advertised.listeners"), map, true));
  } else {
    std::ranges::copy_if(options.listeners, std::back_inserter(options.advertised),
                         std::not_fn(is_controllers));
  }
  TRY(check_advertised(options));
  std::ranges::copy_if(options.advertised, std::back_inserter(options.advertised_controllers),
                       is_controllers);
  std::erase_if(options.advertised, is_controllers);
  for (const Listener& l : options.listeners) {  // those that aren't advertised otherwise
    if (!is_controllers(l) || contains(options.advertised_controllers, l.name, &Listener::name)) continue;
    Listener& added = options.advertised_controllers.emplace_back(l);
    if (is_wildcard(added.address.host)) added.address.host.clear();
    const auto voter = std::ranges::find(options.voters, options.node_id, &Voter::id);
    if (voter == options.voters.end() || voter->address.host.empty() || is_wildcard(voter->address.host))
      continue;
    if (authorizer::is_loopback_host(voter->address.host) && !added.address.host.empty() &&
        !authorizer::is_loopback_host(added.address.host))
      continue;  // nothing listens at the entry
    // The other nodes reach a static voter's first controller listener at its entry, and its others at that host.
    if (l.name == options.controller_listener_names.front() && l.address.port != 0 &&
        voter->address.port != 0)
      added.address = voter->address;
    else if (added.address.host.empty())
      added.address.host = voter->address.host;
  }
  if (options.is_broker && options.advertised.empty()) {
    return invalid_config("advertised.listeners names no listener for clients; a broker needs one.");
  }
  return {};
}

Status read_inter_broker_listener(NodeOptions& options) {
  if (!options.is_broker) return {};
  options.inter_broker_listener_name = options.is_set("inter.broker.listener.name")
                                           ? upper_case(options.text("inter.broker.listener.name"))
                                           : options.text("security.inter.broker.protocol");
  if (!contains(options.advertised, options.inter_broker_listener_name, &Listener::name)) {
    return invalid_config(fmt::format("inter.broker.listener.name={} is not among the advertised listeners.",
                                      options.inter_broker_listener_name));
  }
  return {};
}

Status check_authorizer(NodeOptions& options) {
  authorizer::NodeListeners node{
      {}, options.controller_listener_names, options.is_controller && !options.is_only_voter()};
  for (const Listener& listener : options.listeners) node.bound.push_back(listener.name);
  return authorizer::check_configuration(options.given, node, options.warnings);
}

Status check_audit_log(NodeOptions& options) {
  const std::string target = options.text("moldau.audit.log");
  if (target == "stdout" || target == "none" || target.starts_with('/')) return {};
  return invalid_config("moldau.audit.log must be stdout, none or the absolute path of a file");
}

Status read_admin_listener(NodeOptions& options) {
  constexpr std::string_view kDefault = "127.0.0.1:9404";  // where JMX exporters are looked for
  const auto given = options.given.find(kAdminListenerKey);
  options.is_admin_listener_default = given == options.given.end();
  const std::string_view text = options.is_admin_listener_default ? kDefault : given->second;
  if (text == "none" || text.empty()) return {};
  TRY_ASSIGN(options.admin_listener, parse_address(kAdminListenerKey, text, text));
  return {};
}

// An error only where the start is sure to fail: the key is set, and the addresses overlap without a name lookup.
Status check_admin_port(NodeOptions& options) {
  if (!options.admin_listener || options.admin_listener->port == 0) return {};
  const io::Endpoint& admin = *options.admin_listener;
  const auto is_any = [](const std::string& host) { return host.empty() || host == "0.0.0.0"; };
  const auto is_ipv4 = [](const std::string& host) {
    return host.find_first_not_of("0123456789.") == host.npos;
  };
  for (const Listener& listener : options.listeners) {
    if (listener.address.port != admin.port) continue;
    const std::string& host = listener.address.host;
    const bool is_certain = is_ipv4(host) && is_ipv4(admin.host);
    if (is_certain && host != admin.host && !is_any(host) && !is_any(admin.host)) continue;
    std::string message =
        fmt::format("{} ({}) has the same port as the listener {}. Set it to another port or `none`.",
                    kAdminListenerKey, admin.text(), listener.name);
    if (is_certain && !options.is_admin_listener_default) return invalid_config(std::move(message));
    options.warnings.push_back(std::move(message));
  }
  return {};
}

Status check_console_hosts(NodeOptions& options) {
  const auto is_of_name = [](unsigned char c) { return std::isalnum(c) || c == '-' || c == '_' || c == '.'; };
  for (const std::string& host : strings(options.text("moldau.console.hosts")))
    if (!std::ranges::all_of(host, is_of_name))
      return invalid_config(
          fmt::format("moldau.console.hosts: {} is not a host name. Give names such as kafka.example.com, "
                      "without a scheme, port or wildcard. IP addresses are always allowed.",
                      host));
  return {};
}

// A node that is only a controller does not know the brokers' listeners yet.
Status check_console_listener(NodeOptions& options) {
  const std::string given = options.text("moldau.console.listener.name"), name = upper_case(given);
  if (name.empty()) return {};
  if (contains(options.controller_listener_names, name))
    return invalid_config(fmt::format(
        "moldau.console.listener.name={} is a controller listener. Name a listener of the brokers.", given));
  if (!options.is_broker || contains(options.advertised, name, &Listener::name)) return {};
  std::vector<std::string_view> names;
  for (const Listener& listener : options.advertised) names.emplace_back(listener.name);
  return invalid_config(
      fmt::format("moldau.console.listener.name={} is not an advertised listener. Use one of {}.", given,
                  fmt::join(names, ", ")));
}

// One file often serves brokers and controllers, so a controller ignores the key.
Status read_registry_listener(NodeOptions& options) {
  const std::string text = options.text(kRegistryListenerKey);
  if (text.empty() || text == "none" || !options.is_broker) return {};
  const size_t separator = text.find("://");
  const std::string name = upper_case(text.substr(0, separator));
  std::vector<std::string_view> names;
  for (const Listener& listener : options.listeners)
    if (!contains(options.controller_listener_names, listener.name)) names.emplace_back(listener.name);
  if (separator == std::string::npos || !contains(names, std::string_view(name)))
    return invalid_config(
        fmt::format("{}={} must have the form NAME://host:port, where NAME is the listener whose TLS and "
                    "SASL settings the registry uses: {}.",
                    kRegistryListenerKey, text, fmt::join(names, " or ")));
  Listener listener = *std::ranges::find(options.listeners, name, &Listener::name);
  TRY_ASSIGN(listener.address, parse_address(kRegistryListenerKey, text, text.substr(separator + 3)));
  const io::Endpoint& own = listener.address;
  for (const Listener& other : options.listeners)
    if (own.port != 0 && other.address.port == own.port &&
        (other.address.host == own.host || other.address.host.empty() || own.host.empty()))
      return invalid_config(fmt::format(
          "{}={} has the port of the listener {}. Give the registry a port of its own, such as 8081.",
          kRegistryListenerKey, text, other.name));
  options.registry_listener = std::move(listener);
  return {};
}

Status read_directories(NodeOptions& options) {
  options.log_dirs = strings(options.is_set("log.dirs") ? options.text("log.dirs") : options.text("log.dir"));
  if (options.log_dirs.empty()) return invalid_config("log.dirs is empty. Name a directory for the data.");
  if (options.is_set("log.dir") && strings(options.text("log.dir")) != options.log_dirs)
    options.warnings.emplace_back("log.dir has no effect because log.dirs is set");
  options.metadata_log_dir =
      options.is_set("metadata.log.dir") ? options.text("metadata.log.dir") : options.log_dirs.front();
  if (options.metadata_log_dir.empty())
    return invalid_config(
        "metadata.log.dir is empty. Name a directory, or remove the key to use the first of log.dirs.");
  return {};
}

// Kafka logs this too, and starts. Only a controller knows the session timeout that counts.
void warn_of_rare_heartbeats(NodeOptions& options) {
  const int64_t interval = options.integer("broker.heartbeat.interval.ms");
  const int64_t session = options.integer("broker.session.timeout.ms");
  if (!options.is_broker || !options.is_controller || interval * 2 <= session) return;
  options.warnings.push_back(fmt::format(
      "broker.heartbeat.interval.ms={} is more than half of broker.session.timeout.ms={}: one late "
      "heartbeat fences the broker",
      interval, session));
}

// Kafka starts with such a value too.
void warn_of_default_replication_factor(NodeOptions& options) {
  const int64_t factor = options.integer("default.replication.factor");
  if (factor >= 1) return;
  options.warnings.push_back(fmt::format(
      "default.replication.factor={} is less than 1: creating a topic without a replication factor fails",
      factor));
}

void warn_of_custom_assignors(NodeOptions& options) {
  for (const std::string& name : strings(options.text("group.share.assignors")))
    if (name != assignor::kSimpleName && name != assignor::kSimpleJavaClass)
      options.warnings.push_back(name + " in group.share.assignors has no effect: Moldau has only simple");
  for (const std::string& name : strings(options.text("group.consumer.assignors")))
    if (!assignor::find_assignor(name))
      options.warnings.push_back(fmt::format(
          "{} in group.consumer.assignors has no effect: Moldau cannot load Java classes, and has only "
          "uniform and range. "
          "Consumers that name another assignor in group.remote.assignor get UNSUPPORTED_ASSIGNOR",
          name));
}

// Kafka's table has no range for it; its start fails on others as well.
Status check_offsets_codec(const NodeOptions& options) {
  const int64_t codec = options.integer("offsets.topic.compression.codec");
  if (codec >= 0 && codec <= 4) return {};
  return invalid_config(
      fmt::format("offsets.topic.compression.codec={} names no codec. Use 0 (none), 1 (gzip), 2 (snappy), "
                  "3 (lz4) or 4 (zstd).",
                  codec));
}

// Runs each check whose inputs are valid, so that one mistake causes one error and hides few others.
class OptionsChecker {
 public:
  explicit OptionsChecker(config::Properties given) {
    out_.options.given = std::move(given);
    for (auto& [key, value] : out_.options.given) value = std::string(config::trim(value));
  }

  CheckedOptions check(bool has_secrets = true) && {
    const bool is_kraft = run(refuse_zookeeper_mode);
    drop_stray_secrets(out_.options);
    check_values();
    bool has_listeners = false;
    if (is_kraft && run(read_identity, {"process.roles", "node.id", "broker.id"})) {
      run(read_voters, {"controller.quorum.voters", "controller.quorum.bootstrap.servers"});
      if (run(read_listeners, {"listeners", "advertised.listeners", "listener.security.protocol.map",
                               "controller.listener.names"})) {
        run(read_inter_broker_listener, {"security.inter.broker.protocol"});
        has_listeners = run(check_listener_keys);
        run(check_authorizer, {"authorizer.class.name"});
        run(check_console_listener);
        run(read_registry_listener);
      }
    }
    if (run(read_admin_listener)) run(check_admin_port);
    run(check_console_hosts);
    run(check_audit_log);
    run(check_access_options);
    if (has_listeners && has_secrets) run(check_security_options);
    run(read_directories, {"log.dirs", "log.dir"});
    warn_of_rare_heartbeats(out_.options);
    warn_of_default_replication_factor(out_.options);
    warn_of_custom_assignors(out_.options);
    passed(check_tiering(out_.options, has_secrets));
    run(check_offsets_codec);
    return std::move(out_);
  }

 private:
  void check_values() {
    NodeOptions& options = out_.options;
    for (const auto& [name, value] : options.given)
      if (!passed(check_value(options, name, value))) invalid_keys_.push_back(name);
    // NodeOptions::integer() and the like require valid values.
    for (const std::string& name : invalid_keys_) options.given.erase(name);
    for (const std::string& rule : config::broken_broker_rules(options.given))
      options.warnings.push_back("Apache Kafka would refuse this configuration: " + rule);
  }

  // False if the step fails, or is skipped because one of the keys that it needs is invalid.
  template <class Step>
  bool run(Step step, std::initializer_list<std::string_view> needs = {}) {
    if (std::ranges::any_of(needs, [&](std::string_view key) { return contains(invalid_keys_, key); }))
      return false;
    return passed(step(out_.options));
  }

  bool passed(const Status& status) {
    if (!status) out_.errors.push_back(status.error().message);
    return status.has_value();
  }

  CheckedOptions out_;
  std::vector<std::string> invalid_keys_;
};

}  // namespace

DefaultsWish NodeOptions::defaults_wish() const {
  const int64_t min_isr = is_set(kMinIsr) ? std::min<int64_t>(integer(kMinIsr), INT16_MAX) : 0;
  return {.accepts_moldau = text(kDefaultsKey) != "kafka", .min_isr = static_cast<int16_t>(min_isr)};
}

std::string NodeOptions::text(std::string_view key) const {
  if (const auto at = given.find(key); at != given.end()) return at->second;
  const config::Key* known = config::find(config::broker_keys(), key);
  ASSERT(known, "a key that Kafka doesn't have");
  return std::string(known->default_value.value_or(""));
}

int64_t NodeOptions::integer(std::string_view key) const {
  const auto value = config::parse_integer(text(key));
  ASSERT(value, "values are validated before they are read");
  return *value;
}

double NodeOptions::number(std::string_view key) const {
  const auto value = config::parse_number(text(key));
  ASSERT(value, "values are validated before they are read");
  return *value;
}

bool NodeOptions::boolean(std::string_view key) const {
  return config::parse_boolean(text(key)).value_or(false);
}

config::Properties default_properties(config::Properties given) {
  const config::Properties defaults = {
      {"process.roles", "broker,controller"},
      {"node.id", "1"},
      {"listeners", "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093"},
      {"controller.listener.names", "CONTROLLER"},
      {"log.dirs", "data"},
  };
  const config::Properties beside_kafkas = {
      // with Kafka's defaults, the internal topics need three brokers
      {"offsets.topic.replication.factor", "1"},
      {"transaction.state.log.replication.factor", "1"},
      {"transaction.state.log.min.isr", "1"},
      {"share.coordinator.state.topic.replication.factor", "1"},
      {"share.coordinator.state.topic.min.isr", "1"},
  };
  if (const auto id = given.find("broker.id"); id != given.end()) given.try_emplace("node.id", id->second);
  if (const auto dir = given.find("log.dir"); dir != given.end()) given.try_emplace("log.dirs", dir->second);
  for (const auto& [key, value] : defaults) given.try_emplace(key, value);
  if (const auto whose = given.find(kDefaultsKey);
      whose != given.end() && config::trim(whose->second) == "kafka")
    given.insert(beside_kafkas.begin(), beside_kafkas.end());
  std::string address = "127.0.0.1:9093";
  const std::string controllers = given.find("controller.listener.names")->second + "://";
  for (std::string_view entry : config::split_list(given.find("listeners")->second))
    if (entry.starts_with(controllers) && entry.size() > controllers.size() && !entry.ends_with(":0"))
      address = entry.substr(controllers.size());
  if (address.starts_with(':')) address.insert(0, "127.0.0.1");
  given.try_emplace("controller.quorum.voters",
                    std::string(config::trim(given.find("node.id")->second)) + "@" + address);
  return given;
}

CheckedOptions check_described_options(config::Properties described) {
  return OptionsChecker(std::move(described)).check(false);
}

CheckedOptions check_node_options(config::Properties given) {
  return OptionsChecker(std::move(given)).check();
}

Result<NodeOptions> parse_node_options(config::Properties given) {
  CheckedOptions checked = check_node_options(std::move(given));
  if (!checked.errors.empty()) return invalid_config(std::move(checked.errors.front()));
  return std::move(checked.options);
}

}  // namespace moldau::server
