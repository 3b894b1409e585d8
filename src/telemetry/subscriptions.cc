#include "telemetry/subscriptions.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <optional>

#include "base/crc32c.h"
#include "base/java_regex.h"
#include "config/value.h"

namespace moldau::telemetry {
namespace {

std::optional<std::string> selected_attribute(const ClientIdentity& client, std::string_view selector) {
  if (selector == "client_id") return client.client_id;
  if (selector == "client_instance_id") return client.instance.text();
  if (selector == "client_software_name") return client.software_name;
  if (selector == "client_software_version") return client.software_version;
  if (selector == "client_source_address") return client.address;
  if (selector == "client_source_port") return std::to_string(client.port);
  return std::nullopt;
}

// Kafka's formula, except for the order of several prefixes. A client whose id is refused requests a new one.
int32_t subscription_id(const ClientSubscription& subscription, Uuid instance) {
  const std::string text =
      fmt::format("[{}]{}", fmt::join(subscription.metrics, ", "), subscription.interval_ms);
  const uint64_t folded = instance.high ^ instance.low;
  return static_cast<int32_t>(crc32c(as_bytes(text)) ^ folded ^ (folded >> 32));
}

}  // namespace

Subscriptions::Rule Subscriptions::compile(Values values) {
  Rule rule;
  if (const auto interval_ms = config::parse_integer(config::trim(values["interval.ms"])))
    rule.interval_ms = static_cast<int32_t>(*interval_ms);
  for (const std::string_view prefix : config::split_list(values["metrics"]))
    rule.metrics.emplace_back(prefix);
  for (const std::string_view condition : config::split_list(values["match"])) {
    const size_t equals = condition.find('=');
    rule.patterns[std::string(config::trim(condition.substr(0, equals)))] =
        std::make_shared<RE2>(to_re2_syntax(config::trim(condition.substr(equals + 1))), RE2::Quiet);
  }
  return rule;
}

std::vector<std::string> Subscriptions::update(const ClusterConfigs& configs) {
  if (configs.same_as(configs_)) return {};
  configs_ = configs;
  std::map<std::string, Values> sources;
  configs.for_each_from(ConfigResourceView{ConfigType::kClientMetrics, ""},
                        [&](const ConfigResource& resource, const ConfigValues& values) {
                          if (resource.type != ConfigType::kClientMetrics) return false;
                          values.for_each([&](const std::string& key, const std::string& value) {
                            sources[resource.name][key] = value;
                          });
                          return true;
                        });
  if (sources == sources_) return {};
  sources_ = std::move(sources);
  ++version_;
  rules_.clear();
  std::vector<std::string> warnings;
  for (const auto& [name, values] : sources_) {
    for (const auto& [selector, pattern] : rules_.emplace_back(compile(values)).patterns)
      if (!pattern->ok())
        warnings.push_back(fmt::format(
            "the client metrics subscription {} matches no client: RE2 refuses its pattern for {}: {}", name,
            selector, pattern->error()));
  }
  return warnings;
}

ClientSubscription Subscriptions::of(const ClientIdentity& client) const {
  ClientSubscription out;
  if (rules_.empty()) out = {.interval_ms = kBuiltInIntervalMs, .metrics = {"*"}};
  for (const Rule& rule : rules_) {
    const bool matches = std::ranges::all_of(rule.patterns, [&](const auto& pattern) {
      const auto attribute = selected_attribute(client, pattern.first);
      return attribute && RE2::FullMatch(*attribute, *pattern.second);
    });
    if (!matches) continue;
    out.metrics.insert(rule.metrics.begin(), rule.metrics.end());
    out.interval_ms = std::min(out.interval_ms, rule.interval_ms);
  }
  // franz-go takes * for a plain prefix.
  if (out.metrics.contains("*")) out.metrics = {client.software_name == "kgo" ? "org.apache.kafka." : "*"};
  out.id = subscription_id(out, client.instance);
  return out;
}

}  // namespace moldau::telemetry
