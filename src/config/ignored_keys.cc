#include "config/ignored_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/escape.h"
#include "config/value.h"

namespace moldau::config {
namespace {

// The keys that protect data and that only one role reads.
constexpr std::string_view kControllerSafetyKeys[] = {
    "delete.topic.enable", "enable.under.replicated.topic.creation", "unclean.leader.election.enable",
    "unclean.recovery.timeout.ms"};
constexpr std::string_view kBrokerSafetyKeys[] = {"log.cleanup.paused", "log.flush.interval.messages",
                                                  "log.flush.interval.ms", "log.flush.scheduler.interval.ms"};

// A key with a canonical value.
struct KeyValue {
  std::string_view name;
  const Key* key;
  std::string value;

  bool is_printable() const {
    const bool is_text = key->type == Type::kString || key->type == Type::kList ||
                         key->type == Type::kClass || key->type == Type::kPassword;
    return (!is_text || !key->choices.empty()) && validate(*key, value).has_value();
  }
  std::string text() const { return is_printable() ? fmt::format("{}={}", name, value) : std::string(name); }
};

// Only the first key of a family can be dynamic: log.retention.hours=1 becomes log.retention.ms=3600000.
KeyValue as_dynamic_key(const KeyValue& given) {
  for (const Key& topic_key : topic_keys()) {
    const auto synonym = std::ranges::find(topic_key.synonyms, given.name, &Synonym::key);
    if (synonym == topic_key.synonyms.end()) continue;
    const Key* first = find(broker_keys(), topic_key.synonyms.front().key);
    const auto number = parse_integer(given.value);
    if (!first || first == given.key || !number) break;
    // A negative retention means unlimited, in any unit. Keys in minutes and hours have 32 bits.
    return {first->name, first, std::to_string(*number < 0 ? -1 : *number * synonym->times)};
  }
  return given;
}

bool is_dynamic_place(const Setting& place) {
  return place.source == Source::kDynamicBroker || place.source == Source::kDynamicDefaultBroker;
}

std::string overridden_warning(const KeyValue& given, const KeyValue& wanted, const KeyValue& winner,
                               std::optional<BrokerId> owner) {
  const std::string resource = owner ? std::to_string(owner->value) : "default";
  return fmt::format(
      "{} has no effect: the dynamic configuration of {} sets {}. Remove the key, or apply it with `moldau "
      "config alter broker {} {} {}`",
      given.text(), owner ? "broker " + resource : "all brokers", winner.text(), resource,
      wanted.is_printable() ? "--set" : "--delete", wanted.text());
}

std::string other_role_warning(const KeyValue& given, const KeyValue& wanted, std::string_view readers) {
  std::string warning = fmt::format("{} has no effect on this node: only {} read it. Move it to their files",
                                    given.text(), readers);
  if (wanted.key->update == UpdateMode::kClusterWide)
    warning += fmt::format(", or run `moldau config alter broker default --set {}`", wanted.text());
  return warning;
}

std::optional<std::string> ignored_key_warning(const KeyValue& given, BrokerValues values,
                                               const NodeRoles& node) {
  const bool is_for_other_role = (!node.is_controller && contains(kControllerSafetyKeys, given.name)) ||
                                 (!node.is_broker && contains(kBrokerSafetyKeys, given.name));
  if (is_for_other_role) values.own = nullptr;  // the nodes that read the key do not see this node's values
  const KeyValue wanted = as_dynamic_key(given);
  const std::vector<Setting> places = settings(wanted.name, values);
  const auto first_static = std::ranges::find(places, Source::kStaticBroker, &Setting::source);
  // Another key of the same family in the file takes precedence, and gets the warning.
  if (first_static != places.end() && first_static->key != given.name) return std::nullopt;
  if (!places.empty() && is_dynamic_place(places.front()) && wanted.key->update != UpdateMode::kReadOnly) {
    const Setting& place = places.front();
    const KeyValue winner{place.key, wanted.key, canonical(wanted.key->type, place.value)};
    if (winner.value == wanted.value) return std::nullopt;
    return overridden_warning(given, wanted, winner,
                              place.source == Source::kDynamicBroker ? std::optional(node.id) : std::nullopt);
  }
  if (!is_for_other_role || given.key->default_value == given.value) return std::nullopt;
  return other_role_warning(given, wanted, node.is_broker ? "controllers" : "brokers");
}

Values as_dynamic_values(const Properties& properties) {
  Values values;
  for (const auto& [name, value] : properties) values.set(name, value);
  return values;
}

}  // namespace

std::optional<std::string> one_broker_warning(std::string_view broker, std::string_view key,
                                              std::string_view value) {
  const Key* known = contains(kControllerSafetyKeys, key) ? find_broker_key(key) : nullptr;
  if (!known || known->update != UpdateMode::kClusterWide) return std::nullopt;
  return escape_controls(
      fmt::format("{0} is set for broker {1} alone, so it has no effect unless node {1} is the active "
                  "controller. Set it for the "
                  "cluster with `moldau config alter broker default --set {0}`, and run `moldau config alter "
                  "broker {1} --delete {2}`",
                  KeyValue{key, known, canonical(known->type, value)}.text(), broker, key));
}

std::vector<std::string> ignored_key_warnings(const BrokerValues& values, const NodeRoles& node) {
  std::vector<std::string> warnings;
  for (const auto& [name, value] : values.given) {
    const Key* key = find_broker_key(name);
    // Unknown keys, and keys that this release never obeys, have their own warnings. kAtStart keys use no dynamic value.
    if (!key || key->effect != Effect::kForce) continue;
    if (const auto warning = ignored_key_warning({name, key, canonical(key->type, value)}, values, node))
      warnings.push_back(escape_controls(*warning));
  }
  for (const std::string_view name : kControllerSafetyKeys)
    if (const std::string* value = values.own ? values.own->find(std::string(name)) : nullptr)
      if (auto warning = one_broker_warning(std::to_string(node.id.value), name, *value))
        warnings.push_back(*std::move(warning));
  return warnings;
}

std::vector<std::string> ignored_key_warnings(const Properties& given, const Properties& own,
                                              const Properties& shared, const NodeRoles& node) {
  const Values own_values = as_dynamic_values(own);
  const Values shared_values = as_dynamic_values(shared);
  return ignored_key_warnings({given, &own_values, &shared_values}, node);
}

}  // namespace moldau::config
