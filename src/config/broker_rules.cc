#include "config/broker_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "base/assert.h"
#include "config/value.h"

namespace moldau::config {
namespace {

// The first key's value may not exceed the second's.
constexpr std::pair<std::string_view, std::string_view> kOrderedKeys[] = {
    {"replica.fetch.wait.max.ms", "replica.socket.timeout.ms"},
    {"replica.fetch.wait.max.ms", "replica.lag.time.max.ms"},
    {"log.cleaner.min.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms"},
    {"group.share.max.size", "group.share.max.share.sessions"},
    {"group.streams.num.standby.replicas", "group.streams.max.standby.replicas"},
    {"group.streams.num.warmup.replicas", "group.streams.max.warmup.replicas"},
    {"group.streams.min.task.offset.interval.ms", "group.streams.task.offset.interval.ms"}};

class BrokerRules {
 public:
  explicit BrokerRules(const Properties& given) : given_(given) {}

  std::vector<std::string> check() && {
    for (const auto& [low, high] : kOrderedKeys) at_most(low, high);
    check_logs();
    if (parse_boolean(text("remote.log.storage.system.enable")) == true) check_local_retention();
    check_connections();
    check_groups();
    at_least("share.coordinator.state.topic.compression.codec", 0);
    return std::move(broken_);
  }

 private:
  std::string_view text(std::string_view name) const {
    if (const auto at = given_.find(name); at != given_.end()) return at->second;
    const Key* key = find(broker_keys(), name);
    ASSERT(key, "a rule names a key that does not exist");
    return key->default_value.value_or("");
  }
  int64_t number(std::string_view name) const { return parse_integer(text(name)).value_or(0); }
  std::string setting(std::string_view name) const {
    return fmt::format("{}={}{}", name, text(name), given_.contains(name) ? "" : " (the default)");
  }

  void at_least(std::string_view name, int64_t min) {
    if (!given_.contains(name) || number(name) >= min) return;
    broken_.push_back(fmt::format("{} must be at least {}.", setting(name), min));
  }
  void at_most(std::string_view low, std::string_view high) {
    if (number(low) <= number(high)) return;
    broken_.push_back(
        fmt::format("{} must not be greater than {}. Change one of them.", setting(low), setting(high)));
  }
  void below(std::string_view low, std::string_view high) {
    if (number(low) < number(high)) return;
    broken_.push_back(
        fmt::format("{} must be less than {}. Change one of them.", setting(low), setting(high)));
  }
  // <prefix>min.<name> <= <prefix><name> <= <prefix>max.<name>
  void within_bounds(const std::string& prefix, const std::string& name) {
    at_most(prefix + "min." + name, prefix + name);
    at_most(prefix + name, prefix + "max." + name);
  }

  void check_logs() {
    at_least("log.roll.ms", 1);
    at_least("log.roll.jitter.ms", 0);
    at_least(given_.contains("log.flush.interval.ms") ? "log.flush.interval.ms"
                                                      : "log.flush.scheduler.interval.ms",
             0);
    for (const std::string_view name : {"log.retention.ms", "log.retention.minutes", "log.retention.hours"}) {
      if (!given_.contains(name)) continue;
      if (number(name) != 0) break;  // the first of them counts
      broken_.push_back(fmt::format("{} must be at least 1, or -1 for no limit.", setting(name)));
      break;
    }
    at_least("log.cleaner.threads", 1);
    if (number("log.cleaner.dedupe.buffer.size") / std::max<int64_t>(number("log.cleaner.threads"), 1) >
        (1 << 20))
      return;
    broken_.push_back(fmt::format("{} must be more than 1 MiB for each of {}.",
                                  setting("log.cleaner.dedupe.buffer.size"), setting("log.cleaner.threads")));
  }

  void check_local_retention() {
    const auto within = [this](std::string_view local, std::string_view total, int64_t unit) {
      if (number(total) < 0 || (number(local) != -1 && number(local) <= number(total) * unit)) return;
      broken_.push_back(
          fmt::format("{} must not keep more than {}. Change one of them.", setting(local), setting(total)));
    };
    within("log.local.retention.bytes", "log.retention.bytes", 1);
    if (given_.contains("log.retention.ms"))
      within("log.local.retention.ms", "log.retention.ms", 1);
    else if (given_.contains("log.retention.minutes"))
      within("log.local.retention.ms", "log.retention.minutes", 60'000);
    else
      within("log.local.retention.ms", "log.retention.hours", 3'600'000);
  }

  void check_connections() {
    if (number("queued.max.request.bytes") > 0)
      at_most("socket.request.max.bytes", "queued.max.request.bytes");
    if (number("connections.max.idle.ms") >= 0)
      below("connection.failed.authentication.delay.ms", "connections.max.idle.ms");
    const auto overrides = split_list(text("max.connections.per.ip.overrides"));
    if (overrides.empty() && number("max.connections.per.ip") == 0)
      broken_.push_back(
          "max.connections.per.ip=0 refuses every connection. Raise it, or set "
          "max.connections.per.ip.overrides.");
    for (const std::string_view entry : overrides) {
      if (entry.empty() || is_connection_override(entry)) continue;
      broken_.push_back(fmt::format(
          "max.connections.per.ip.overrides has {}, which is not of the form host:number.", entry));
    }
  }

  static bool is_connection_override(std::string_view entry) {
    const size_t colon = entry.rfind(':');
    if (colon == entry.npos) return false;
    const auto count = parse_integer(entry.substr(colon + 1));
    const auto is_host_character = [](char c) {
      return std::isalnum(static_cast<unsigned char>(c)) ||
             std::string_view("-%._:[]").find(c) != std::string_view::npos;
    };
    return count && *count >= INT32_MIN && *count <= INT32_MAX &&
           std::ranges::all_of(trim(entry.substr(0, colon)), is_host_character);
  }

  void check_groups() {
    for (const std::string prefix : {"group.consumer.", "group.share.", "group.streams."}) {
      for (const char* name : {"heartbeat.interval.ms", "session.timeout.ms", "assignment.interval.ms"})
        within_bounds(prefix, name);
      below(prefix + "heartbeat.interval.ms", prefix + "session.timeout.ms");
    }
    for (const char* name : {"record.lock.duration.ms", "partition.max.record.locks", "delivery.count.limit"})
      within_bounds("group.share.", name);
  }

  const Properties& given_;
  std::vector<std::string> broken_;
};

}  // namespace

std::vector<std::string> broken_broker_rules(const Properties& given) {
  return BrokerRules(given).check();
}

}  // namespace moldau::config
