#include "tls/validation.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/value.h"
#include "tls/session.h"

namespace moldau::tls {
namespace {

Status check_identities(const Context& before, const Context& after) {
  const auto &old_ones = before.identities(), &new_ones = after.identities();
  if (old_ones.empty() != new_ones.empty())
    return invalid_config("a key store cannot be added to a running listener, or removed from it");
  const Settings& settings = after.settings();
  if (settings.allows_dn_changes && settings.allows_san_changes) return {};
  if (old_ones.size() != new_ones.size())
    return invalid_config(fmt::format("the new key store has {} keys, and the present one has {}",
                                      new_ones.size(), old_ones.size()));
  for (size_t i = 0; i < old_ones.size(); ++i) {
    if (!settings.allows_dn_changes && !config::equal_any_case(old_ones[i].subject, new_ones[i].subject))
      return invalid_config(
          fmt::format("the new certificate is for {}, not for {}; ssl.allow.dn.changes is false",
                      new_ones[i].subject, old_ones[i].subject));
    for (const std::string& name : old_ones[i].alternative_names)
      if (!settings.allows_san_changes && !std::ranges::binary_search(new_ones[i].alternative_names, name))
        return invalid_config(
            fmt::format("the new certificate lacks {}; ssl.allow.san.changes is false", name));
  }
  return {};
}

Status check_validity(const Context& before, const Context& after, WallMs now_ms) {
  const auto is_early = [now_ms](const Context::Identity& identity) {
    return now_ms < identity.valid_from_ms;
  };
  const auto is_invalid = [&](const Context::Identity& identity) {
    return is_early(identity) || identity.expires_ms < now_ms;
  };
  if (std::ranges::count_if(after.identities(), is_invalid) <=
      std::ranges::count_if(before.identities(), is_invalid))
    return {};
  return invalid_config(std::ranges::any_of(after.identities(), is_early)
                            ? "the new certificate is not valid yet"
                            : "the new certificate has expired");
}

}  // namespace

Status check_handshake(const std::shared_ptr<const Context>& client,
                       const std::shared_ptr<const Context>& server, WallMs now_ms) {
  constexpr int kMaxFlights = 8;
  Session connecting(client, "", now_ms), accepting(server, std::nullopt, now_ms);
  std::string flight;
  int finished = 0;
  for (int i = 0; i < kMaxFlights && finished < 2; ++i) {
    const std::string received = std::exchange(flight, {});
    Bytes in = as_bytes(received);
    const auto done = (i % 2 == 0 ? connecting : accepting).handshake(in, flight);
    if (!done) return invalid_config(done.error().message);
    finished = *done ? finished + 1 : 0;
  }
  return finished == 2 ? Status() : invalid_config("the TLS handshake does not end");
}

Status check_replacement(const std::shared_ptr<const Context>& before,
                         const std::shared_ptr<const Context>& after, bool between_brokers, WallMs now_ms) {
  TRY(check_identities(*before, *after));
  TRY(check_validity(*before, *after, now_ms));
  if (!before->settings().trust_store.is_set() && after->settings().trust_store.is_set())
    return invalid_config("a trust store cannot be added to a running listener");
  if (!between_brokers) return {};
  Status usable = check_handshake(after, after, now_ms);
  // An expired certificate passes no check, and must still be replaceable.
  if (usable && check_handshake(before, before, now_ms)) {
    usable = check_handshake(before, after, now_ms);
    if (usable) usable = check_handshake(after, before, now_ms);
  }
  if (usable) return {};
  return invalid_config("brokers could not connect to each other with the new stores: " +
                        usable.error().message);
}

}  // namespace moldau::tls
