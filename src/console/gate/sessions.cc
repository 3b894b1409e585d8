#include "console/gate/sessions.h"

#include <algorithm>
#include <utility>

#include "security/sasl/scram_keys.h"

namespace moldau::console {
namespace {

std::string token_hash(std::string_view token) {
  return sasl::scram_hash(sasl::ScramMechanism::kSha256, token);
}

}  // namespace

Instant Sessions::Session::expiry() const {
  return std::min(used + kMaxIdle, started + kMaxAge);
}

Status Sessions::add(std::string_view token, Login login, Instant now) {
  expire(now);
  TRY(make_room(login.user));
  std::erase(ended_, login);
  by_hash_.emplace(token_hash(token), Session{std::move(login), now, now});
  return {};
}

// The user with the most sessions loses one. The new session counts.
Status Sessions::make_room(const std::string& user) {
  std::map<std::string_view, size_t> counts{{user, 1}};
  for (const auto& [hash, session] : by_hash_) ++counts[session.login.user];
  if (by_hash_.size() < kMaxSessions && counts[user] <= kMaxOfOneUser) return {};
  const auto most = std::ranges::max_element(counts, {}, [](const auto& entry) { return entry.second; });
  if (most->second == 1)
    return fail(ErrorCode::kThrottlingQuotaExceeded,
                "Too many users are logged in on this node. Use another node, or try again later.");
  auto oldest = by_hash_.end();
  for (auto at = by_hash_.begin(); at != by_hash_.end(); ++at)
    if (at->second.login.user == most->first &&
        (oldest == by_hash_.end() || at->second.used < oldest->second.used))
      oldest = at;
  erase(oldest);
  return {};
}

const Login* Sessions::use(std::string_view token, Instant now) {
  if (by_hash_.empty()) return nullptr;
  const auto found = by_hash_.find(token_hash(token));
  if (found == by_hash_.end() || found->second.expiry() <= now) return nullptr;
  found->second.used = now;
  return &found->second.login;
}

void Sessions::end(std::string_view token) {
  if (const auto found = by_hash_.find(token_hash(token)); found != by_hash_.end()) erase(found);
}

void Sessions::expire(Instant now) {
  for (auto at = by_hash_.begin(); at != by_hash_.end();) {
    const auto session = at++;
    if (session->second.expiry() <= now) erase(session);
  }
}

void Sessions::erase(Table::iterator session) {
  Login login = std::move(session->second.login);
  by_hash_.erase(session);
  if (std::ranges::none_of(by_hash_, [&](const auto& other) { return other.second.login == login; }))
    ended_.push_back(std::move(login));
}

Instant Sessions::next_expiry() const {
  Instant next = Instant::max();
  for (const auto& [hash, session] : by_hash_) next = std::min(next, session.expiry());
  return next;
}

std::vector<Login> Sessions::take_ended() {
  return std::exchange(ended_, {});
}

}  // namespace moldau::console
