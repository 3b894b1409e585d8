// Console: serves the web console's page and its JSON API on the admin port.
//
// 1. A request passes the guards, and has a valid token if it needs one, before its body is read. It is checked again afterwards.
// 2. Handlers run on the threads of Clients, and their JSON is parsed and written there. Only a login, of at most
//    kMaxLoginBytes, is parsed on the lane.
// 3. There is a timer only while there are sessions.
// 4. A SCRAM session is valid only while this node's image has the credential that it had before the login.
//
// Owner: the admin lane.
#pragma once
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "client/pool/clients.h"
#include "console/gate/guards.h"
#include "console/gate/sessions.h"
#include "console/routes.h"
#include "formats/serde/serde.h"
#include "http/server/handler.h"
#include "http/server/router.h"
#include "io/lifetime.h"
#include "io/runtime.h"

namespace moldau::audit {
class AuditLog;
}

namespace moldau::console {

using client::Clients, client::Identity, client::Target;

struct ConsoleOptions {
  BrokerId node_id;
  std::string version;
  GuardOptions guards;
  std::shared_ptr<registry::Serde> serde;
  audit::AuditLog* audit = nullptr;
};

struct ClusterView {
  std::shared_ptr<const ClusterImage> image;
  Target target;
};

class Console final : public http::Handler {
 public:
  static constexpr size_t kMaxLoginBytes = 8 << 10;
  static constexpr size_t kMaxLogins =
      2;  // at a time, so that the other threads of Clients stay free for logged-in users

  // The error says what the node waits for.
  using ViewSource = std::function<Result<ClusterView>()>;

  Console(io::Runtime& runtime, ConsoleOptions options, std::span<const Route> routes, Clients& clients,
          ViewSource view);

  bool serves(std::string_view path) const override;
  std::optional<http::Response> check(const http::Request& request) override;
  void handle(http::Request request, Done done) override;
  http::Response refusal(int status, std::string message) const override;
  void close() override;

 private:
  struct Admitted;
  using Admission = std::expected<Admitted, http::Response>;

  Admission admit(const http::Request& request);
  http::Response refused(const http::Request& request, http::Response response) const;
  Done audited(const http::Request& request, const Admitted& admitted, Done done) const;
  Admission admit_call(const http::Request& request, const Route& route);
  void serve_asset(const http::RequestHead& head, Done done);
  void run_handler(http::Request request, Admitted admitted, Done done);
  http::Response describe_session(const Admitted& admitted) const;
  void log_in(const std::string& body, ClusterView view, Done done);
  Result<std::string> start_session(const Identity& identity, const ClusterView& view);
  std::optional<Identity> use_session(std::string_view token, const ClusterView& view);
  void end_session(std::string_view token);
  void on_sessions_changed();

  io::Runtime& runtime_;
  io::Lane& lane_;
  const ConsoleOptions options_;
  const http::Router<Route> router_;
  Clients& clients_;
  ViewSource view_;
  Sessions sessions_;
  io::Timer expiry_;
  size_t logins_ = 0;  // under way
  io::Lifetime lifetime_;
};

}  // namespace moldau::console
