#include "registry/listener/registry_listener.h"

#include "base/ascii.h"
#include "formats/codec/codec.h"
#include "registry/api/refusal.h"

namespace moldau::registry {
namespace {

constexpr std::string_view kRegistryMediaType = "application/vnd.schemaregistry.v1+json";

http::Response response_of(const Refusal& refusal) {
  http::Response response{refusal.status(), std::string(kRegistryMediaType), refusal.body()};
  if (refusal.code == Code::kUnauthorized)
    response.headers.push_back({"WWW-Authenticate", "Basic realm=\"Moldau\""});
  return response;
}

bool is_json_media_type(std::string_view header) {
  const std::string type = lower_case(std::string(header.substr(0, header.find_first_of("; "))));
  return type == kRegistryMediaType || type == "application/vnd.schemaregistry+json" ||
         type == "application/json" || type == "application/octet-stream";
}

}  // namespace

// A schema is escaped in its request, and a token may be several kilobytes long.
RegistryListener::RegistryListener(Parts parts)
    : p_(std::move(parts)),
      server_(p_.lane, {.max_connections = p_.max_connections,
                        .max_head_bytes = 16 << 10,
                        .max_body_bytes = 2 * kMaxSchemaBytes}) {
  if (p_.mechanisms)
    login_.emplace(HttpLogin::Parts{p_.runtime, p_.lane, *p_.mechanisms, p_.images, p_.audit});
  server_.add(*this, http::Traffic::kApplication);
  server_.set_accepting(false);
}

void RegistryListener::listen(io::Endpoint at, std::function<void(io::IoResult<io::Endpoint>)> done) {
  p_.lane.run([this, at = std::move(at), done = std::move(done)]() mutable {
    p_.runtime.control_lane().run(
        [bound = server_.listen(p_.transport, at), done = std::move(done)] { done(bound); });
  });
}

void RegistryListener::open() {
  // A task for the lane could run after a connection that a script opens as soon as the node is ready.
  server_.set_accepting(true);
}

void RegistryListener::stop() {
  p_.lane.run([this] {
    server_.close();
    login_.reset();
    pending_.clear();
  });
}

std::optional<http::Response> RegistryListener::check(const http::Request& request) {
  const http::RequestHead& head = request.head;
  if (std::string why = refuses_ ? refuses_(request.peer) : ""; !why.empty())
    return response_of({Code::kDenied, "Forbidden: " + why});
  if (login_ && !head.header("authorization")) return response_of({Code::kUnauthorized, "Unauthorized"});
  // Otherwise any web page could change the schemas of a registry that its visitor can reach.
  if (head.header("origin") && head.method != "GET" && head.method != "HEAD")
    return response_of({Code::kDenied, "A web page may not change schemas."});
  if (head.has_body && !is_json_media_type(head.header("content-type").value_or(kRegistryMediaType)))
    return response_of({Code::kWrongMediaType, "HTTP 415 Unsupported Media Type"});
  return std::nullopt;
}

http::Response RegistryListener::refusal(int status, std::string message) const {
  return response_of({status == 413 ? Code::kSchemaTooLarge : static_cast<Code>(status), std::move(message)});
}

void RegistryListener::handle(http::Request request, Done done) {
  const uint64_t number = ++last_request_;
  pending_.emplace(number, std::move(done));
  ports::Client client{.listener = p_.name, .address = {request.peer, 0}};
  if (!login_) {
    const std::string& certified = request.certificate_principal;
    if (const size_t colon = certified.find(':'); colon != std::string::npos)
      client.principal = {certified.substr(0, colon), certified.substr(colon + 1)};
    return execute(number, std::move(request), std::move(client));
  }
  const std::string authorization(request.head.header("authorization").value_or(""));
  login_->check(
      authorization, client,
      [this, number, request = std::move(request), client](Result<ports::Principal> principal) mutable {
        if (!principal) {
          const bool is_wrong = principal.error().code == ErrorCode::kSaslAuthenticationFailed;
          return respond(number, response_of({is_wrong ? Code::kUnauthorized : Code::kUnavailable,
                                              principal.error().message}));
        }
        client.principal = *std::move(principal);
        execute(number, std::move(request), std::move(client));
      });
}

void RegistryListener::execute(uint64_t number, http::Request request, ports::Client client) {
  http::RequestHead& head = request.head;
  const std::string_view accepted = head.header("accept").value_or("");
  const std::string_view media_type =
      accepted.contains("application/json") && !accepted.contains(kRegistryMediaType) ? "application/json"
                                                                                      : kRegistryMediaType;
  p_.registry.execute(
      {head.method == "HEAD" ? "GET" : std::move(head.method),
       head.query.empty() ? std::move(head.path) : head.path + '?' + head.query, std::move(request.body),
       std::make_shared<const ports::Client>(std::move(client)), std::string(kHttpClientId)},
      [this, number, media_type](Result<ports::RegistryReply> reply) {
        respond(number, {reply->status, std::string(media_type), std::move(reply->body)});
      });
}

void RegistryListener::respond(uint64_t number, http::Response response) {
  if (auto pending = pending_.extract(number)) pending.mapped()(std::move(response));
}

}  // namespace moldau::registry
