#include "net/connection_limits.h"

#include <fmt/format.h>

#include <utility>

namespace moldau::net {
namespace {

int value_or(const ConnectionLimits::Counts& counts, const std::string& key, int otherwise) {
  const auto at = counts.find(key);
  return at == counts.end() ? otherwise : at->second;
}

void add_to(ConnectionLimits::Counts& counts, const std::string& key, int step) {
  if ((counts[key] += step) == 0) counts.erase(key);
}

std::string out_of_descriptors(int64_t connections) {
  return fmt::format(
      "{} connections are open, and the remaining file descriptors are kept for logs and other nodes. Raise "
      "the limit of open files (ulimit -n)",
      connections);
}

}  // namespace

std::optional<std::string> ConnectionLimits::refuse_any(const Entry& entry) const {
  const int of_address = value_or(by_address_, entry.address, 0);
  if (of_address >= value_or(options_.per_address, entry.address, options_.max_per_address)) {
    return fmt::format("{} has {} connections, as many as max.connections.per.ip allows", entry.address,
                       of_address);
  }
  const int of_listener = value_or(by_listener_, entry.listener, 0);
  if (of_listener >= value_or(options_.per_listener, entry.listener, 2147483647)) {
    return fmt::format("listener {} has {} connections, as many as its own max.connections allows",
                       entry.listener, of_listener);
  }
  return std::nullopt;
}

std::optional<std::string> ConnectionLimits::refuse_client(const Entry& entry) const {
  int64_t counted = established();
  int64_t descriptors = options_.sockets.descriptors;
  if (entry.listener == options_.protected_listener) {
    const bool has_own_limit = options_.per_listener.contains(entry.listener);
    counted = has_own_limit ? -1 : value_or(by_listener_, entry.listener, 0) - count(Kind::kProvisional);
    descriptors += options_.sockets.reserve / 2;
  }
  if (counted >= options_.max_connections)
    return fmt::format("the node has {} connections, as many as max.connections allows", counted);
  if (count(Kind::kClient) >= descriptors) return out_of_descriptors(established());
  return std::nullopt;
}

void ConnectionLimits::set_kind(Entry& entry, Kind kind) {
  const int step = static_cast<int>(kind != Kind::kNone) - static_cast<int>(entry.kind != Kind::kNone);
  add_to(by_address_, entry.address, step);
  add_to(by_listener_, entry.listener, step);
  --by_kind_[static_cast<size_t>(std::exchange(entry.kind, kind))];
  ++by_kind_[static_cast<size_t>(kind)];
}

std::optional<ConnectionLimits::Refusal> ConnectionLimits::admit(Entry& entry) {
  std::lock_guard hold(mutex_);
  if (auto reason = refuse_any(entry)) return Refusal{std::move(*reason)};
  auto reason = refuse_client(entry);
  if (reason && !options_.node_listeners.contains(entry.listener)) return Refusal{std::move(*reason)};
  const int64_t open = established() + count(Kind::kProvisional);
  if (open >= options_.sockets.descriptors + options_.sockets.reserve)
    return Refusal{out_of_descriptors(open), true};
  if (reason && count(Kind::kProvisional) >= kMaxProvisional) return Refusal{std::move(*reason), true};
  set_kind(entry, reason ? Kind::kProvisional : Kind::kClient);
  return std::nullopt;
}

std::optional<ConnectionLimits::Refusal> ConnectionLimits::identify(Entry& entry, bool is_node) {
  std::lock_guard hold(mutex_);
  if (is_node && options_.node_listeners.contains(entry.listener)) {
    set_kind(entry, Kind::kNode);
  } else if (entry.kind == Kind::kProvisional) {
    if (auto reason = refuse_client(entry)) return Refusal{std::move(*reason)};
    set_kind(entry, Kind::kClient);
  }
  return std::nullopt;
}

void ConnectionLimits::leave(Entry& entry) {
  std::lock_guard hold(mutex_);
  set_kind(entry, Kind::kNone);
}

bool ConnectionLimits::leave_if_excess(Entry& entry) {
  std::lock_guard hold(mutex_);
  if (established() <= options_.max_connections || entry.kind != Kind::kClient ||
      entry.listener == options_.protected_listener)
    return false;
  set_kind(entry, Kind::kNone);
  return true;
}

bool ConnectionLimits::has_excess() const {
  std::lock_guard hold(mutex_);
  return established() > options_.max_connections;
}

void ConnectionLimits::set_options(Options options) {
  std::lock_guard hold(mutex_);
  options_ = std::move(options);
}

}  // namespace moldau::net
