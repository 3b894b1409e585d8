#include "security/quota/driver/quota_updater.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "base/ascii.h"
#include "base/assert.h"
#include "config/value.h"
#include "io/ip_address.h"
#include "security/quota/driver/node_quotas.h"
#include "security/quota/quota_changes.h"

namespace moldau::quota {
namespace {

constexpr Duration kQuotaExpiryInterval = std::chrono::seconds(30);
constexpr int64_t kNoConnectionRate = std::numeric_limits<int32_t>::max();

std::string broker_text(const config::BrokerValues& values, std::string_view key) {
  return config::broker_value(*config::find(config::broker_keys(), key), values).value_or("");
}

Windows quota_windows(const config::Properties& given, const std::string& prefix) {
  const auto integer = [&](const std::string& key) {
    return config::parse_integer(config::trim(broker_text({given}, prefix + key))).value_or(1);
  };
  return {integer("quota.window.num"),
          from_seconds(static_cast<double>(integer("quota.window.size.seconds")))};
}

double connection_rate(std::string_view text) {
  return static_cast<double>(
      std::max<int64_t>(config::parse_integer(config::trim(text)).value_or(kNoConnectionRate), 0));
}

std::string listener_rate_key(std::string_view listener) {
  return fmt::format("listener.name.{}.{}", lower_case(listener), ConnectionRates::kKey);
}

}  // namespace

QuotaUpdater::QuotaUpdater(io::Runtime& runtime, const config::Properties& given,
                           std::vector<std::string> listeners)
    : runtime_(runtime),
      listeners_(std::move(listeners)),
      quotas_(std::make_unique<NodeQuotas>(quota_windows(given, ""), quota_windows(given, "controller."))) {}

QuotaUpdater::~QuotaUpdater() = default;

SharedConnectionRates& QuotaUpdater::connection_rates(bool of_controllers) const {
  return of_controllers ? quotas_->controller_connections() : quotas_->broker_connections();
}

void QuotaUpdater::add_metrics(metrics::Registry& registry) const {
  registry.add_async([this](const metrics::Scrape&, const metrics::Reply& reply) {
    reply([sample = quotas_->sample()](metrics::PrometheusText& out) { metrics::write_quotas(out, sample); });
  });
}

void QuotaUpdater::stop() {
  running_.end();
  expiry_.cancel();
}

void QuotaUpdater::set_listener_rates(const config::BrokerValues& values,
                                      const std::string& protected_listener) {
  ListenerRates rates{.protected_listener = protected_listener};
  if (const double rate = connection_rate(broker_text(values, ConnectionRates::kKey));
      rate < kNoConnectionRate)
    rates.node = rate;
  const auto prefixed = config::other_broker_values(values);
  for (const std::string& listener : listeners_) {
    if (const auto own = prefixed.find(listener_rate_key(listener)); own != prefixed.end())
      rates.by_listener[listener] = connection_rate(own->second);
  }
  for (const bool of_controllers : {false, true}) connection_rates(of_controllers).set(rates);
}

void QuotaUpdater::set_client_quotas(const PersistentMap<QuotaEntity, QuotaValues>& quotas) {
  ASSERT(runtime_.control_lane().inside());
  if (!running_.watch().alive()) return;
  quotas_->set(quotas);
  for_each_change(applied_, quotas, kConnectionRateKey,
                  [this](const QuotaEntity& entity, std::optional<double> rate) {
                    if (const auto ip = entity.find(kQuotaIp); ip != entity.end())
                      set_address_rate(ip->second, rate);
                  });
  applied_ = quotas;
  resolve_next();
  if (quotas.empty())
    expiry_.cancel();
  else if (!expiry_)
    expire_later();
}

// A host name is resolved once, when its quota appears.
void QuotaUpdater::set_address_rate(const std::optional<std::string>& name, std::optional<double> rate) {
  const auto apply = [&](const std::optional<std::string>& address, bool is_host_name) {
    for (const bool of_controllers : {false, true})
      connection_rates(of_controllers).set(AddressRate{address, rate, name.value_or(""), is_host_name});
  };
  if (!name) {
    apply(std::nullopt, false);
  } else if (const auto bytes = io::address_bytes(*name)) {
    apply(io::address_text(as_bytes(*bytes)).value_or(*name), false);
  } else if (const auto host = resolved_.find(*name); host != resolved_.end()) {
    for (const std::string& address : host->second) apply(address, true);
    if (!rate) resolved_.erase(host);
  } else if (rate) {
    unresolved_[*name] = *rate;
  } else {
    unresolved_.erase(*name);
  }
}

// One name at a time, so that dead names occupy only one thread of the pool.
void QuotaUpdater::resolve_next() {
  if (unresolved_.empty() || std::exchange(resolving_, true)) return;
  std::string host = unresolved_.begin()->first;
  runtime_.pool().call(
      runtime_.control_lane(),
      [&transport = runtime_.transport(), host] { return transport.addresses_of(host); },
      running_.guard([this, host](std::vector<std::string> addresses) {
        resolving_ = false;
        if (addresses.empty()) {
          runtime_.logger().limited(
              io::Level::kWarn, "net",
              fmt::format("ignoring the {} of {}: the name cannot be resolved", kConnectionRateKey, host));
        }
        if (const auto waiting = unresolved_.extract(host)) {
          resolved_[host] = std::move(addresses);
          set_address_rate(host, waiting.mapped());
        }
        resolve_next();
      }));
}

void QuotaUpdater::expire_later() {
  expiry_ = runtime_.control_lane().after(kQuotaExpiryInterval, [this] {
    quotas_->expire(runtime_.control_lane().clock().now());
    expire_later();
  });
}

}  // namespace moldau::quota
