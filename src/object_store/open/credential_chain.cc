#include "object_store/open/credential_chain.h"

#include <fmt/format.h>

#include "base/ascii.h"
#include "config/value.h"

namespace moldau::object_store {

void CredentialChain::get(Done done) {
  const Instant now = parts_.lane.clock().now();
  const bool needs_keys = is_rejected_ || !has_valid_keys();
  if (!refresh_ && now >= next_attempt_ && (needs_keys || now >= refresh_at_)) refresh();
  if (refresh_ && needs_keys) return waiting_.push_back(std::move(done));
  done(current());
}

StoreResult<Credentials> CredentialChain::current() const {
  if (has_valid_keys() || error_.empty()) return *keys_;
  return std::unexpected(StoreError{StoreError::Cause::kCredentials, error_});
}

void CredentialChain::refresh() {
  refresh_ = std::make_unique<Refresh>();
  refresh_->source = settings_.options.source;
  refresh_->timeout = parts_.lane.after(kTimeout, [this] { give_up("it did not respond in time"); });
  parts_.pool.call(
      parts_.lane,
      [settings = settings_, &files = parts_.runtime.files()] {
        return look_up_credentials(settings, files);
      },
      refresh_->lifetime.guard([this](const Result<CredentialLookup>& lookup) { on_lookup(lookup); }));
}

void CredentialChain::on_lookup(const Result<CredentialLookup>& lookup) {
  if (!lookup) return finish(std::unexpected(lookup.error()));
  refresh_->source = lookup->source;
  if (lookup->keys) return finish(IssuedCredentials{*lookup->keys});
  if (lookup->source == config::CredentialOptions::Source::kInstance)
    return ask_instance(lookup->request.url);
  request_keys(lookup->request);
}

// IMDSv2: a session token, then the role's name, then its keys.
void CredentialChain::ask_instance(const http::Url& service) {
  CredentialRequest session{service, "PUT", {{"X-aws-ec2-metadata-token-ttl-seconds", "300"}}};
  session.url.path += "latest/api/token";
  send(session, [this, url = service](const std::string& token) {
    CredentialRequest request{url, "GET", {{"X-aws-ec2-metadata-token", std::string(config::trim(token))}}};
    request.url.path += "latest/meta-data/iam/security-credentials/";
    send(request, [this, request](std::string_view roles) mutable {
      const std::string_view role = config::trim(roles.substr(0, roles.find('\n')));
      if (role.empty() || !std::ranges::all_of(role, absl::ascii_isgraph))
        return give_up("the instance has no role");
      request.url.path += role;
      request_keys(request);
    });
  });
}

void CredentialChain::request_keys(const CredentialRequest& request) {
  send(request, [this](const std::string& body) {
    auto issued = parse_issued_credentials(refresh_->source, body);
    if (!issued) return give_up(issued.error().message);
    finish(std::move(issued));
  });
}

// Messages leave out the path, which is the secret of a container's endpoint.
void CredentialChain::send(const CredentialRequest& request, std::function<void(const std::string&)> then) {
  const auto transport = parts_.transport_for(request.url);
  if (!transport) return give_up(transport.error().message);
  http::ClientRequest message{.to = {request.url.host, request.url.port},
                              .method = request.method,
                              .target = request.url.path,
                              .headers = request.headers,
                              .body = request.body,
                              .max_response_bytes = 256 << 10};
  message.headers.push_back({"Host", request.url.authority});
  auto done = [this, host = request.url.authority,
               then = std::move(then)](const http::ClientResult& response) {
    if (!response) return give_up(fmt::format("{}: {}", host, response.error().message));
    if (response->status != 200)
      return give_up(fmt::format("{} responded with {}", host, describe_refusal(*response)));
    then(response->body);
  };
  refresh_->request = http::Client(parts_.lane, **transport).send(std::move(message), std::move(done));
}

void CredentialChain::give_up(std::string_view reason) {
  finish(invalid_config(fmt::format("no {}: {}", describe_source(refresh_->source), reason)));
}

void CredentialChain::adopt(IssuedCredentials issued) {
  constexpr Duration kReread = std::chrono::seconds(10), kEarly = std::chrono::minutes(5);
  if (parts_.logs && (!keys_ || !error_.empty()))
    parts_.runtime.logger().info("tiered", "using " + describe_source(refresh_->source));
  settings_.options.source = refresh_->source;
  keys_ = std::move(issued.keys);
  error_.clear();
  const io::Clock& clock = parts_.lane.clock();
  const Duration left =
      issued.expires_ms ? from_ms(ms_between(clock.wall_ms(), *issued.expires_ms)) : Duration();
  // Keys that seem to have expired on arrival are left to the store: this machine's clock may be wrong.
  const bool expires = left > Duration();
  refresh_at_ = clock.now() + (expires ? left - std::min(left / 2, kEarly) : kReread);
  valid_until_ = clock.now() + (expires ? left - std::min(left / 2, kEarly) / 10 : kForever);
}

void CredentialChain::finish(Result<IssuedCredentials> issued) {
  if (issued) {
    adopt(*std::move(issued));
  } else if (error_ != issued.error().message) {
    error_ = std::move(issued.error().message);
    if (parts_.logs) parts_.runtime.logger().limited(io::Level::kWarn, "tiered", error_);
  }
  refresh_.reset();
  is_rejected_ = false;
  next_attempt_ = parts_.lane.clock().now() + kMinInterval;
  const StoreResult<Credentials> result = current();
  for (Done& done : std::exchange(waiting_, {})) done(result);
}

}  // namespace moldau::object_store
