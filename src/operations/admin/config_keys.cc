#include "operations/admin/config_keys.h"

#include <fmt/format.h>

#include "config/keys.h"
#include "config/value.h"

namespace moldau::client {
namespace {

std::span<const config::Key> keys_of_kind(ConfigKind kind) {
  switch (kind) {
    case ConfigKind::kTopic: return config::topic_keys();
    case ConfigKind::kBroker: return config::broker_keys();
    case ConfigKind::kGroup: return config::group_keys();
    case ConfigKind::kClientMetrics: return config::client_metrics_keys();
    default: return {};
  }
}

// A broker's key may start with listener.name.LISTENER. or listener.name.LISTENER.MECHANISM.
std::string_view unprefixed_key(ConfigKind kind, std::string_view key) {
  constexpr std::string_view kPrefix = "listener.name.";
  const size_t dot = key.find('.', kPrefix.size());
  if (kind != ConfigKind::kBroker || !key.starts_with(kPrefix) || dot == std::string_view::npos) return key;
  const std::string_view rest = key.substr(dot + 1), after_mechanism = rest.substr(rest.find('.') + 1);
  return after_mechanism.starts_with("sasl.") || after_mechanism == "connections.max.reauth.ms"
             ? after_mechanism
             : rest;
}

const config::Key* known_key(ConfigKind kind, std::string_view key) {
  if (const config::Key* found = config::find(keys_of_kind(kind), unprefixed_key(kind, key))) return found;
  return kind == ConfigKind::kBroker ? config::find(config::broker_quota_keys(), key) : nullptr;
}

// A topic's key that was given for a broker, or the reverse.
std::string_view counterpart_key(ConfigKind kind, std::string_view key) {
  for (const config::Key& topic_key : config::topic_keys())
    for (const config::Synonym& synonym : topic_key.synonyms) {
      if (kind == ConfigKind::kBroker && topic_key.name == key) return synonym.key;
      if (kind == ConfigKind::kTopic && synonym.key == key) return topic_key.name;
    }
  return {};
}

}  // namespace

std::optional<std::string> unknown_key_warning(ConfigKind kind, std::string_view key) {
  if (kind == ConfigKind::kBrokerLogger || known_key(kind, key)) return std::nullopt;
  if (kind == ConfigKind::kBroker && key.starts_with("config.providers.")) return std::nullopt;
  const std::string_view rest = unprefixed_key(kind, key);
  std::string_view meant = counterpart_key(kind, key);
  if (meant.empty()) meant = config::nearest(keys_of_kind(kind), rest);
  if (meant.empty() && kind == ConfigKind::kBroker)
    meant = config::nearest(config::broker_quota_keys(), rest);
  if (meant.empty()) return fmt::format("the key {} is not known", key);
  return fmt::format("the key {} is not known; did you mean {}{}?", key,
                     key.substr(0, key.size() - rest.size()), meant);
}

bool may_be_secret(ConfigKind kind, std::string_view key) {
  if (kind == ConfigKind::kBrokerLogger) return false;
  const config::Key* known = known_key(kind, key);
  return known == nullptr || known->type == config::Type::kPassword;
}

bool is_same_value(ConfigKind kind, std::string_view key, std::string_view a, std::string_view b) {
  using enum config::Type;
  const config::Key* known = known_key(kind, key);
  if (!known || config::trim(a) == config::trim(b)) return config::trim(a) == config::trim(b);
  const auto agree = [&](const auto& parse) { return parse(a) && parse(a) == parse(b); };
  switch (known->type) {
    case kList: return config::split_list(a) == config::split_list(b);
    case kBoolean: return agree(config::parse_boolean);
    case kDouble: return agree(config::parse_number);
    case kShort:
    case kInt:
    case kLong: return agree(config::parse_integer);
    default: return false;
  }
}

}  // namespace moldau::client
