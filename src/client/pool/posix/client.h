// Client: one user's connections to the brokers, kept between calls.
// Owner: one thread of the console. Its functions wait.
#pragma once
#include <memory>
#include <set>
#include <string>

#include "client/pool/clients.h"
#include "client/pool/posix/client_runtime.h"
#include "client/pool/posix/posix_clients.h"
#include "client/socket_wire.h"

namespace moldau::client {

struct CallContext {
  Target target;
  ClientSettings settings;
  Instant deadline;
  std::function<bool()> cancelled;
};

class Client {
 public:
  // Connects to nothing yet.
  static Result<std::unique_ptr<Client>> make(const CallContext& call,
                                              const std::optional<Identity>& identity);
  Client(std::unique_ptr<ClientRuntime> runtime, ClientSecurity security);

  Result<std::string> run(const CallContext& call, Clients::Work work);

  // Both are about the last call.
  bool is_reusable() const { return is_reusable_; }
  const std::set<std::string>& silent_endpoints() const { return silent_; }

 private:
  const std::unique_ptr<ClientRuntime> runtime_;
  SocketWire wire_;
  bool is_reusable_ = true;
  std::set<std::string> silent_;
};

// Tries each mechanism that takes a password. `client` is then the client of the last attempt, or null.
Result<Identity> find_identity(const CallContext& call, const std::string& user, const std::string& password,
                               std::unique_ptr<Client>& client);

}  // namespace moldau::client
