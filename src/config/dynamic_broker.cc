#include "config/dynamic_broker.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/broker_rules.h"
#include "config/value.h"

namespace moldau::config {
namespace {

// Of these a running broker takes new ones only for a listener of its own: with its name in front.
constexpr std::string_view kOfListenersOnly[] = {"ssl.key.password",        "ssl.keystore.certificate.chain",
                                                 "ssl.keystore.key",        "ssl.keystore.location",
                                                 "ssl.keystore.password",   "ssl.keystore.type",
                                                 "ssl.truststore.type",     "ssl.truststore.certificates",
                                                 "ssl.truststore.location", "ssl.truststore.password"};
// With a listener's name in front, these may be set for all brokers at once.
constexpr std::string_view kOfListenersOfAll[] = {"max.connection.creation.rate", "max.connections",
                                                  "num.network.threads"};
// At most twice as many as there are, and at least half as many.
constexpr std::string_view kThreads[] = {"background.threads",
                                         "log.cleaner.threads",
                                         "num.io.threads",
                                         "num.network.threads",
                                         "num.replica.fetchers",
                                         "num.recovery.threads.per.data.dir",
                                         "remote.log.reader.threads",
                                         "remote.log.manager.copier.thread.pool.size",
                                         "remote.log.manager.expiration.thread.pool.size"};
constexpr std::string_view kPositive[] = {"max.connections", "max.connection.creation.rate"};
// Kafka's own classes, in which Moldau's code stands.
constexpr std::pair<std::string_view, std::string_view> kOnlyClass[] = {
    {"principal.builder.class",
     "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"},
    {"metric.reporters", "org.apache.kafka.common.metrics.JmxReporter"}};

class Validation {
 public:
  Validation(const BrokerChange& change, const BrokerValues& now)
      : change_(change), now_(now), stored_(change.of_one_broker ? now.own : now.shared) {
    for (const auto& [name, value] : change.values)
      if (is_changed(name)) changed_.emplace_back(name, value);
  }

  Status all() const {
    TRY(none("Cannot update these configs dynamically", [](std::string_view name, const Key* key) {
      if (name.starts_with("rsm.config.") || name.starts_with("rlmm.config.")) return true;
      return key && key->name == name && key->update == UpdateMode::kReadOnly;
    }));
    TRY(none("These security configs can be dynamically updated only per-listener using the listener prefix",
             [](std::string_view name, const Key*) { return contains(kOfListenersOnly, name); }));
    for (const auto& [name, value] : changed_)
      if (const Key* key = find_broker_key(name)) TRY(supported(*key, value));
    for (const auto& [name, value] : changed_)
      if (const Key* key = find_broker_key(name))
        if (Status valid = validate(*key, value); !valid) return invalid_request(valid.error().message);
    if (!change_.of_one_broker)
      TRY(none("Cannot update these configs at default cluster level, broker id must be specified",
               [](std::string_view name, const Key* key) {
                 if (!key) return name.starts_with("listener.name.");
                 if (key->name != name) return !contains(kOfListenersOfAll, key->name);
                 return key->update == UpdateMode::kPerBroker && find(broker_keys(), name);
               }));
    for (const auto& [name, value] : changed_)
      if (const Key* key = find_broker_key(name)) TRY(one(*key, value));
    TRY(cleaner_memory());
    return rules_between_keys();
  }

 private:
  bool is_changed(std::string_view name) const {
    const std::string* before = stored_ ? stored_->find(name) : nullptr;
    const auto after = change_.values.find(name);
    if (after == change_.values.end()) return before != nullptr;
    return !before || *before != after->second;
  }

  template <class Test>
  Status none(std::string_view complaint, Test&& test) const {
    std::vector<std::string_view> names;
    for (const auto& [name, value] : changed_)
      if (test(name, find_broker_key(name))) names.push_back(name);
    if (names.empty()) return {};
    return invalid_request(fmt::format("{}: [{}]", complaint, fmt::join(names, ", ")));
  }

  std::optional<int64_t> number_now(std::string_view name) const {
    const auto value = broker_value(*find(broker_keys(), name), now_);
    return value ? parse_integer(*value) : std::nullopt;
  }

  // What will be in force. A value for one broker hides that for all.
  std::optional<int64_t> number_after(std::string_view name) const {
    const auto set = change_.values.find(name);
    const bool hidden = !change_.of_one_broker && now_.own && now_.own->find(name);
    if (set != change_.values.end() && !hidden) return parse_integer(set->second);
    return number_now(name);
  }

  // Checked early, because neither a broker id nor a valid value would help.
  static Status supported(const Key& key, std::string_view value) {
    for (const auto& [name, only] : kOnlyClass)
      if (key.name == name && !trim(value).empty() && trim(value) != only)
        return invalid_request(fmt::format(
            "{}={}: Moldau cannot load Java classes; the only accepted value is {}", name, value, only));
    if (key.effect == Effect::kAtStart || is_security_key_of_start(key))
      return invalid_request(fmt::format(
          "{} can't be changed while the node runs; change the node's configuration file and restart it",
          key.name));
    return {};
  }

  Status one(const Key& key, std::string_view value) const {
    if (contains(kThreads, key.name)) TRY(threads(key, value));
    if (contains(kPositive, key.name) && parse_integer(value).value_or(0) <= 0)
      return invalid_request(fmt::format("Invalid {} {}: it must be greater than 0", key.name, value));
    if (key.name == "log.roll.ms" && parse_integer(value).value_or(0) < 1)
      return invalid_request("log.roll.ms must be greater than or equal to 1");
    if (key.name == "log.roll.jitter.ms" && parse_integer(value).value_or(0) < 0)
      return invalid_request("log.roll.jitter.ms must be greater than or equal to 0");
    if (key.name.ends_with(".assignment.interval.ms")) TRY(interval(key, value));
    if (key.name == "max.connections.per.ip.overrides") TRY(connection_overrides(value));
    if (key.name == "cordoned.log.dirs") TRY(directories(value));
    return {};
  }

  Status threads(const Key& key, std::string_view value) const {
    const int64_t after = parse_integer(value).value_or(0), before = number_now(key.name).value_or(0);
    const std::string what =
        fmt::format("Dynamic thread count update validation failed for {}={}", key.name, after);
    if (after < 1) return invalid_request(what + ", value should be at least 1");
    if (after > before * 2)
      return invalid_request(
          fmt::format("{}, value should not be greater than double the current value {}", what, before));
    if (after < before / 2)
      return invalid_request(
          fmt::format("{}, value should be at least half the current value {}", what, before));
    return {};
  }

  Status interval(const Key& key, std::string_view value) const {
    constexpr std::string_view kSuffix = "assignment.interval.ms";
    const std::string kind(key.name.substr(0, key.name.size() - kSuffix.size()));  // "group.consumer."
    const std::string least = kind + "min." + std::string(kSuffix),
                      most = kind + "max." + std::string(kSuffix);
    const int64_t number = parse_integer(value).value_or(0);
    if (number > number_now(most).value_or(number))
      return invalid_request(fmt::format("{} must be less than or equal to {}", key.name, most));
    if (number < number_now(least).value_or(number))
      return invalid_request(fmt::format("{} must be greater than or equal to {}", key.name, least));
    return {};
  }

  static Status connection_overrides(std::string_view value) {
    for (std::string_view entry : split_list(value)) {
      const size_t colon = entry.rfind(':');
      if (colon == entry.npos || !parse_integer(entry.substr(colon + 1)))
        return invalid_request(fmt::format(
            "max.connections.per.ip.overrides={}: each entry must be of the form address:number", value));
    }
    return {};
  }

  Status directories(std::string_view value) const {
    if (trim(value) == "*") return {};
    auto dirs = broker_value(*find(broker_keys(), "log.dirs"), now_);
    if (!dirs) dirs = broker_value(*find(broker_keys(), "log.dir"), now_);
    const auto known = split_list(*dirs);
    for (std::string_view entry : split_list(value))
      if (!contains(known, entry))
        return invalid_request(
            fmt::format("All entries in cordoned.log.dirs must be present in log.dirs or log.dir. Missing "
                        "entries : {}",
                        entry));
    return {};
  }

  Status cleaner_memory() const {
    if (!is_changed("log.cleaner.dedupe.buffer.size") && !is_changed("log.cleaner.threads")) return {};
    const int64_t bytes = number_after("log.cleaner.dedupe.buffer.size").value_or(0);
    const int64_t count = std::max<int64_t>(1, number_after("log.cleaner.threads").value_or(1));
    if (bytes / count > (1 << 20)) return {};
    return invalid_request("log.cleaner.dedupe.buffer.size must be at least 1MB per cleaner thread.");
  }

  // Only a rule that this change breaks counts: a node may run with a file that breaks others.
  Status rules_between_keys() const {
    Values changed;
    for (const auto& [name, value] : change_.values) changed.set(name, value);
    const auto before = broken_rules(now_.shared, now_.own);
    const auto after =
        change_.of_one_broker ? broken_rules(now_.shared, &changed) : broken_rules(&changed, now_.own);
    for (const std::string& rule : after)
      if (std::ranges::find(before, rule) == before.end()) return invalid_request(rule);
    return {};
  }

  std::vector<std::string> broken_rules(const Values* shared, const Values* own) const {
    Properties in_force = now_.given;
    for (const Values* values : {shared, own})
      if (values)
        values->for_each([&](const std::string& name, const std::string& value) { in_force[name] = value; });
    return broken_broker_rules(in_force);
  }

  const BrokerChange& change_;
  const BrokerValues& now_;
  const Values* stored_;  // of the resource that is changed; may be null
  std::vector<std::pair<std::string_view, std::string_view>> changed_;
};

}  // namespace

bool is_security_key_of_start(const Key& key) {
  return (key.update == UpdateMode::kReadOnly || key.effect == Effect::kAtStart) &&
         (key.name.starts_with("sasl.") || key.name.starts_with("ssl.") ||
          key.name == "connections.max.reauth.ms" || key.name == "connection.failed.authentication.delay.ms");
}

Status validate_broker_change(const BrokerChange& change, const BrokerValues& now) {
  return Validation(change, now).all();
}

}  // namespace moldau::config
