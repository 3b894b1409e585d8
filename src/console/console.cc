#include "console/console.h"

#include <fmt/format.h>

#include <utility>

#include "base/assert.h"
#include "console/api/input.h"
#include "console/assets/assets.h"
#include "console/audit.h"
#include "console/gate/responses.h"
#include "metadata/cluster_image.h"
#include "security/sasl/scram_keys.h"

namespace moldau::console {
namespace {

constexpr std::string_view kSessionPath = "/session";
// A parsed value takes up to 100 bytes, and its text may take two.
constexpr size_t kMaxBodyValues = 300'000;

std::unexpected<http::Response> refuse(const Error& error) {
  return std::unexpected(api_error(error));
}

std::unexpected<http::Response> refuse_method(std::string allowed) {
  http::Response response =
      api_error(405, {ErrorCode::kInvalidRequest, fmt::format("This path supports only {}.", allowed)});
  response.headers.push_back({"Allow", std::move(allowed)});
  return std::unexpected(std::move(response));
}

// Counts an empty array or object twice.
size_t count_values(std::string_view body) {
  size_t count = 1;
  bool in_string = false;
  for (size_t at = 0; at < body.size(); ++at) {
    const char c = body[at];
    if (c == '"')
      in_string = !in_string;
    else if (in_string && c == '\\')
      ++at;
    else if (!in_string && (c == ',' || c == '[' || c == '{'))
      ++count;
  }
  return count;
}

Result<json::Value> parse_body(std::string_view body) {
  if (body.empty()) return json::Value();
  if (count_values(body) > kMaxBodyValues)
    return fail(ErrorCode::kMessageTooLarge,
                fmt::format("The body has more than {} values.", kMaxBodyValues));
  auto value = json::parse(body);
  if (!value) return invalid_request("The body is not valid JSON: " + value.error().message);
  return value;
}

Result<Identity> read_credentials(std::string_view body) {
  TRY_ASSIGN(const json::Value value, parse_body(body));
  TRY_ASSIGN(const Fields fields, Fields::of(value, {"username", "password"}));
  TRY_ASSIGN(std::string user, fields.text("username"));
  TRY_ASSIGN(std::string password, fields.text("password"));
  // SASL/PLAIN separates its fields by NUL.
  if (user.empty() || password.empty() || user.contains('\0') || password.contains('\0'))
    return invalid_request("The user name and the password must not be empty or contain NUL.");
  return Identity{std::move(user), std::move(password), {}};
}

Identity identity_of(const Login& login) {
  return {login.user, login.password, login.mechanism};
}

// Nothing if the user has no such credential. Empty for PLAIN, whose passwords are not in the metadata.
std::optional<std::string> credential_hash(const Identity& identity, const ClusterView& view) {
  const auto mechanism = sasl::scram_mechanism_named(identity.mechanism);
  if (!mechanism) return "";
  const auto* stored = view.image->security().scram_credential(std::to_underlying(*mechanism), identity.user);
  if (!stored) return std::nullopt;
  return sasl::scram_hash(*mechanism, stored->stored_key);
}

}  // namespace

struct Console::Admitted {
  const Route* route = nullptr;  // null: the request is for an asset
  ClusterView view;
  std::optional<Identity> identity;
  std::optional<std::string> restriction;
};

Console::Console(io::Runtime& runtime, ConsoleOptions options, std::span<const Route> routes,
                 Clients& clients, ViewSource view)
    : runtime_(runtime),
      lane_(runtime.admin_lane()),
      options_(std::move(options)),
      router_{"/api/v1", routes},
      clients_(clients),
      view_(std::move(view)) {}

bool Console::serves(std::string_view path) const {
  return path == "/" || path.starts_with("/console/") || path.starts_with("/api/");
}

http::Response Console::refusal(int status, std::string message) const {
  const ErrorCode code = status == 413   ? ErrorCode::kMessageTooLarge
                         : status == 429 ? ErrorCode::kThrottlingQuotaExceeded
                                         : ErrorCode::kInvalidRequest;
  return api_error(status, {code, std::move(message)});
}

void Console::close() {
  ASSERT(lane_.inside());
  lifetime_.end();
  clients_.close();
  expiry_.cancel();
  sessions_ = {};
}

// ---- admission

std::optional<http::Response> Console::check(const http::Request& request) {
  ASSERT(lane_.inside());
  Admission admission = admit(request);
  if (admission) return std::nullopt;
  return refused(request, std::move(admission.error()));
}

http::Response Console::refused(const http::Request& request, http::Response response) const {
  audit_response(options_.audit, event_of(audit::Kind::kDenial, request, {}), response);
  return response;
}

Console::Done Console::audited(const http::Request& request, const Admitted& admitted, Done done) const {
  const bool is_session = admitted.route->path == kSessionPath;
  std::string user = admitted.identity ? admitted.identity->user : "";
  if (is_session && admitted.route->method == "POST")
    user = read_credentials(request.body).value_or(Identity()).user;
  return [log = options_.audit,
          event = event_of(is_session ? audit::Kind::kLogin : audit::Kind::kChange, request, user),
          done = std::move(done)](http::Response response) mutable {
    audit_response(log, std::move(event), response);
    done(std::move(response));
  };
}

Console::Admission Console::admit(const http::Request& request) {
  const http::RequestHead& head = request.head;
  const bool is_api = head.path.starts_with("/api/");
  if (const Status host = check_host(head, options_.guards); !host)
    return is_api ? refuse(host.error()) : std::unexpected(page_error(host.error()));
  if (is_api)
    if (const Status origin = check_origin(head, options_.guards); !origin) return refuse(origin.error());

  const Route* route = router_.find(head.method, head.path);
  if (!route && !find_asset(head.path)) {
    if (std::string allowed = router_.allowed_methods(head.path); !allowed.empty())
      return refuse_method(std::move(allowed));
    return refuse({ErrorCode::kResourceNotFound,
                   "The console has no such path. /api/v1/openapi.yaml describes its API."});
  }
  if (!route && head.method != "GET" && head.method != "HEAD") return refuse_method("GET, HEAD");

  const bool takes_body = head.method == "POST" || head.method == "PUT" || head.method == "PATCH";
  if (takes_body && !has_json_type(head))
    return std::unexpected(refusal(415, "Send the header Content-Type: application/json."));
  if (!takes_body && head.has_body) return std::unexpected(refusal(400, head.method + " takes no body."));
  return route ? admit_call(request, *route) : Admitted{};
}

Console::Admission Console::admit_call(const http::Request& request, const Route& route) {
  auto view = view_();
  if (!view) return std::unexpected(api_error(503, view.error()));
  const bool needs_login = view->target.needs_login;
  const GuardOptions& guards = options_.guards;
  const std::string_view token = bearer_token(request.head);
  Admitted admitted{
      &route, std::move(*view), std::nullopt,
      needs_login ? login_restriction(request.head, request.peer, guards)
                  : token_restriction(!token.empty() && sasl::secrets_equal(token, guards.token), guards)};
  if (needs_login) admitted.identity = use_session(token, admitted.view);

  if (route.path == kSessionPath && route.method == "GET") return admitted;
  if (route.path == kSessionPath && route.method == "POST") {
    if (!needs_login) return refuse({ErrorCode::kInvalidRequest, "This cluster needs no login."});
    if (admitted.restriction) return refuse({ErrorCode::kPolicyViolation, *admitted.restriction});
    if (request.head.body_size.value_or(0) > kMaxLoginBytes)
      return refuse({ErrorCode::kMessageTooLarge, "The user name or the password is too long."});
    return admitted;
  }
  if (needs_login && !admitted.identity)
    return refuse({ErrorCode::kSaslAuthenticationFailed,
                   token.empty() ? "Log in first." : "The session has ended. Log in again."});
  if (!needs_login && route.restricted && admitted.restriction)
    return refuse({ErrorCode::kPolicyViolation, *admitted.restriction});
  return admitted;
}

// ---- serving

void Console::handle(http::Request request, Done done) {
  ASSERT(lane_.inside());
  Admission admitted = admit(request);
  if (!admitted) return done(refused(request, std::move(admitted.error())));
  const Route* route = admitted->route;
  if (!route) return serve_asset(request.head, std::move(done));
  if (changes_something(*route)) done = audited(request, *admitted, std::move(done));
  if (route->path != kSessionPath)
    return run_handler(std::move(request), std::move(*admitted), std::move(done));
  if (route->method == "GET") return done(describe_session(*admitted));
  if (route->method == "POST") return log_in(request.body, std::move(admitted->view), std::move(done));
  end_session(bearer_token(request.head));
  done(api_response(R"({"warnings":[]})"));
}

void Console::serve_asset(const http::RequestHead& head, Done done) {
  const Asset* asset = find_asset(head.path);
  http::Response response = with_protection(
      {200,
       std::string(asset->content_type),
       {},
       {{"ETag", std::string(asset->etag)}, {"Cache-Control", "no-cache"}, {"Vary", "Accept-Encoding"}}});
  if (head.header("if-none-match").value_or("").contains(asset->etag)) {
    response.status = 304;
    return done(std::move(response));
  }
  if (accepts_gzip(head)) {
    response.headers.push_back({"Content-Encoding", "gzip"});
    response.body = asset->gzipped;
    return done(std::move(response));
  }
  runtime_.pool().call(
      lane_, [asset] { return gunzip(*asset); },
      lifetime_.guard([response = std::move(response), done = std::move(done)](std::string content) mutable {
        response.body = std::move(content);
        done(std::move(response));
      }));
}

void Console::run_handler(http::Request request, Admitted admitted, Done done) {
  auto parameters = router_.parameters(*admitted.route, request.head.path, request.head.query);
  if (!parameters) return done(api_error(parameters.error()));
  auto work = [handler = admitted.route->handler, image = std::move(admitted.view.image),
               parameters = std::move(*parameters), body = std::move(request.body), serde = options_.serde,
               now = lane_.clock().wall_ms()](client::Cluster& cluster) -> Result<std::string> {
    TRY_ASSIGN(json::Value parsed, parse_body(body));
    TRY_ASSIGN(json::Object result,
               handler(Call{cluster, *image, parameters, std::move(parsed), now, serde.get()}));
    return json::serialize(json::Value(std::move(result)));
  };
  clients_.run(std::move(admitted.view.target), std::move(admitted.identity), std::move(work),
               [this, token = std::string(bearer_token(request.head)),
                done = std::move(done)](Result<std::string> body) mutable {
                 if (body) return done(api_response(std::move(*body)));
                 if (body.error().code == ErrorCode::kSaslAuthenticationFailed) end_session(token);
                 done(api_error(body.error()));
               });
}

// ---- sessions

http::Response Console::describe_session(const Admitted& admitted) const {
  return api_response(json::serialize(json::Object{
      {"node_id", options_.node_id.value},
      {"version", options_.version},
      {"needs_login", admitted.view.target.needs_login},
      {"user", json::or_null(admitted.identity ? std::optional(admitted.identity->user) : std::nullopt)},
      {"restriction", json::or_null(admitted.restriction)}}));
}

void Console::log_in(const std::string& body, ClusterView view, Done done) {
  auto credentials = read_credentials(body);
  if (!credentials) return done(api_error(credentials.error()));
  if (logins_ >= kMaxLogins) return done(refusal(429, "Too many logins are under way. Try again."));
  ++logins_;
  Target target = view.target;
  clients_.log_in(std::move(target), std::move(credentials->user), std::move(credentials->password),
                  [this, view = std::move(view), done = std::move(done)](Result<Identity> identity) mutable {
                    --logins_;
                    if (!identity) return done(api_error(identity.error()));
                    const auto token = start_session(*identity, view);
                    done(token ? api_response(json::serialize(json::Object{{"token", *token}}))
                               : api_error(token.error()));
                  });
}

Result<std::string> Console::start_session(const Identity& identity, const ClusterView& view) {
  std::string token;
  for (int part = 0; part < 4; ++part) token += fmt::format("{:016x}", runtime_.random().next());
  const Status added = sessions_.add(
      token,
      {identity.user, identity.password, identity.mechanism, credential_hash(identity, view).value_or("")},
      lane_.clock().now());
  on_sessions_changed();
  if (added) return token;
  clients_.forget(identity);
  return std::unexpected(added.error());
}

std::optional<Identity> Console::use_session(std::string_view token, const ClusterView& view) {
  const Login* login = sessions_.use(token, lane_.clock().now());
  if (!login) return std::nullopt;
  Identity identity = identity_of(*login);
  if (credential_hash(identity, view) == login->credential) return identity;
  end_session(token);
  return std::nullopt;
}

void Console::end_session(std::string_view token) {
  sessions_.end(token);
  on_sessions_changed();
}

void Console::on_sessions_changed() {
  for (const Login& login : sessions_.take_ended()) clients_.forget(identity_of(login));
  if (sessions_.empty()) return expiry_.cancel();
  expiry_ = lane_.at(sessions_.next_expiry(), [this] {
    sessions_.expire(lane_.clock().now());
    on_sessions_changed();
  });
}

}  // namespace moldau::console
