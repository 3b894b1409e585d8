// Sessions: the console's logged-in users. It keeps their passwords, because each new connection to a broker authenticates again.
//
// 1. Only the hash of a token is kept, so the time of a lookup reveals nothing about valid tokens.
// 2. A session ends kMaxIdle after its last use, and kMaxAge after the login at the latest.
// 3. A login never ends the only session of another user.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace moldau::console {

struct Login {
  std::string user, password, mechanism;
  std::string credential = {};  // a hash of the stored SCRAM credential at the login
  bool operator==(const Login&) const = default;
};

class Sessions {
 public:
  static constexpr size_t kMaxSessions = 256;
  static constexpr size_t kMaxOfOneUser = 16;
  static constexpr Duration kMaxIdle = std::chrono::minutes(30);
  static constexpr Duration kMaxAge = std::chrono::hours(12);

  // At a limit it ends a least recently used session. THROTTLING_QUOTA_EXCEEDED: kMaxSessions other users are logged in.
  Status add(std::string_view token, Login login, Instant now);
  // Counts as a use. Null if the token is unknown or has expired. Valid until the next change.
  const Login* use(std::string_view token, Instant now);
  void end(std::string_view token);
  void expire(Instant now);

  bool empty() const { return by_hash_.empty(); }
  Instant next_expiry() const;  // of a table that is not empty
  // The logins whose last session has ended since the previous call.
  std::vector<Login> take_ended();

 private:
  struct Session {
    Login login;
    Instant started, used;
    Instant expiry() const;
  };
  using Table = std::map<std::string, Session>;

  Status make_room(const std::string& user);
  void erase(Table::iterator session);

  Table by_hash_;
  std::vector<Login> ended_;
};

}  // namespace moldau::console
