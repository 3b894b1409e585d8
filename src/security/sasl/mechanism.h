// One SASL exchange, as the server and the client see it. Each object serves one exchange and is dropped after an error.
#pragma once
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "base/time.h"

namespace moldau::sasl {

inline constexpr std::string_view kPlain = "PLAIN";
inline constexpr std::string_view kOAuthBearer = "OAUTHBEARER";
inline constexpr std::string_view kGssapi = "GSSAPI";

struct Identity {
  std::string name;  // of a principal of type User
  bool token_authenticated = false;
  std::optional<WallMs> expires;  // when the credential does
  std::string credential = {};    // with SCRAM: the user's stored key, or the token's id
};

struct ServerStep {
  std::optional<std::string> response;  // none: a client that sends raw tokens gets no frame
  std::optional<Identity> identity;     // set by the last step
};

// Neither text contains a secret.
struct Rejection {
  std::string cause;       // for the log
  std::string for_client;  // empty: Kafka's general message about invalid credentials
  bool retriable = false;  // the connection closes without a response, so that the client tries again
};

inline std::unexpected<Rejection> reject(std::string cause, std::string for_client = {}) {
  return std::unexpected(Rejection{std::move(cause), std::move(for_client)});
}

using ServerResult = std::expected<ServerStep, Rejection>;

class ServerMechanism {
 public:
  virtual ~ServerMechanism() = default;
  virtual ServerResult step(std::string_view message, WallMs now) = 0;
  // The next step is slow or may wait, and uses only this object: call it in a pool.
  virtual bool blocks() const { return false; }
};

// The next message to the server. None: the exchange is complete.
using ClientResult = Result<std::optional<std::string>>;

class ClientMechanism {
 public:
  virtual ~ClientMechanism() = default;
  virtual ClientResult step(std::string_view challenge) = 0;  // the first challenge is empty
  virtual bool blocks() const { return false; }
};

inline std::unexpected<Error> login_failed(std::string why) {
  return fail(ErrorCode::kSaslAuthenticationFailed, std::move(why));
}

}  // namespace moldau::sasl
