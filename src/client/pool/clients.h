// Clients: the Kafka clients on which the console's handlers run, and their threads.
//
// Each callback runs once on the admin lane, never from inside the call that got it, and not after close().
// Besides the errors of the work and of the brokers, there are these:
//   THROTTLING_QUOTA_EXCEEDED   too many calls are waiting
//   SASL_AUTHENTICATION_FAILED  a broker has refused the credentials, whatever the work returned
//   UNSUPPORTED_SASL_MECHANISM  the listener enables no mechanism that takes a password
//   LISTENER_NOT_FOUND          the console cannot use the listener, for example because of its TLS settings
//   BROKER_NOT_AVAILABLE        no broker can be reached, or the node is out of threads or descriptors
//   REQUEST_TIMED_OUT           the call's deadline has passed
// Owner: the admin lane.
#pragma once
#include <functional>
#include <optional>
#include <string>

#include "base/result.h"
#include "client/pool/target.h"

namespace moldau::client {

class Cluster;

// Credentials that a broker has accepted.
struct Identity {
  std::string user;
  std::string password;
  std::string mechanism;

  bool operator==(const Identity&) const = default;
};

class Clients {
 public:
  // Runs, and may be destroyed, on another thread. It returns the body of the response.
  using Work = std::move_only_function<Result<std::string>(Cluster&)>;
  using Done = std::move_only_function<void(Result<std::string>)>;
  using LoggedIn = std::move_only_function<void(Result<Identity>)>;

  virtual ~Clients() = default;  // closes, and waits for the threads

  // `identity` is set if and only if the target needs a login.
  virtual void run(Target target, std::optional<Identity> identity, Work work, Done done) = 0;
  // Finds the mechanism with which a broker accepts the password. The target needs a login.
  virtual void log_in(Target target, std::string user, std::string password, LoggedIn done) = 0;
  // Closes the connections of `identity`. Its running calls finish first.
  virtual void forget(const Identity& identity) = 0;
  // Cancels all calls, and drops later ones. It does not wait.
  virtual void close() = 0;
};

}  // namespace moldau::client
