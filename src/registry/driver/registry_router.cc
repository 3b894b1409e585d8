#include "registry/driver/registry_router.h"

#include <fmt/format.h>

#include <utility>

#include "metadata/schemas_topic.h"
#include "protocol/messages/call_registry.h"
#include "registry/driver/replies.h"
#include "registry/driver/standby_store.h"

namespace moldau::registry {
namespace {

constexpr Duration kRoutingPatience = std::chrono::seconds(8);  // most clients wait 10 s or longer
constexpr Duration kForwardTimeout = std::chrono::seconds(20);
constexpr Duration kRoutingBackoff = std::chrono::milliseconds(20);
constexpr Duration kTakeoverInterval = std::chrono::milliseconds(250);
constexpr Duration kCacheLifetime =
    std::chrono::seconds(10);  // so long may another broker serve a permanently deleted id
constexpr size_t kMaxCacheBytes = 4 << 20;
constexpr size_t kMaxWaitingCalls = 4096;

// Empty if the response is not cached.
std::string cache_key(const ports::RegistryCall& call) {
  constexpr std::string_view kPrefix = "/schemas/ids/";
  const std::string_view path = std::string_view(call.target).substr(0, call.target.find('?'));
  if (call.method != "GET" || !call.client || !path.starts_with(kPrefix) ||
      path.substr(kPrefix.size()).contains('/') || call.target.contains("fetchMaxId"))
    return {};
  const ports::Principal& principal = call.client->principal;
  return fmt::format("{} {} {} {}:{}", call.target.size(), call.target, call.client->address.host,
                     principal.type, principal.name);
}

ports::Kept<protocol::CallRegistryRequest> forwarded_request(const ports::RegistryCall& call) {
  ports::Kept<protocol::CallRegistryRequest> request;
  request.message.method = request.arena.keep(call.method);
  request.message.target = request.arena.keep(call.target);
  request.message.body = as_bytes(request.arena.keep(call.body));
  request.message.is_forwarded = true;
  request.message.client_id = request.arena.keep(call.client_id);
  if (!call.client) return request;
  request.message.principal_type = request.arena.keep(call.client->principal.type);
  request.message.principal_name = request.arena.keep(call.client->principal.name);
  request.message.client_host = request.arena.keep(call.client->address.host);
  return request;
}

}  // namespace

RegistryRouter::RegistryRouter(Parts parts)
    : p_(std::move(parts)),
      lane_(p_.takeover.links.lane),
      takeover_(p_.takeover, std::bind_front(&RegistryRouter::ask_leader, this)) {}

void RegistryRouter::route(ports::RegistryCall call, Done done) {
  if (!lifetime_.watch().alive()) return;
  if (call.method == "DELETE") cache_ = {};
  const Instant deadline = lane_.clock().now() + kRoutingPatience;
  std::string if_known = target_if_known({call.method, call.target, call.body});
  if (if_known.empty()) return attempt({std::move(call), std::move(done), deadline});
  // Each producer registers its schemas when it starts, and must not wait behind the check of a new one.
  ports::RegistryCall first = call;
  first.target = std::move(if_known);
  attempt({std::move(first),
           [this,
            second = Pending{std::move(call), std::move(done)}](Result<ports::RegistryReply> reply) mutable {
             second.deadline = lane_.clock().now() + kRoutingPatience;
             reply->status == 404 ? attempt(std::move(second)) : second.done(std::move(reply));
           },
           deadline});
}

void RegistryRouter::set_takeover_due(bool is_due) {
  is_due_ = is_due;
  continue_takeover();
}

// It also goes on after the call that began it has failed, so that the health check reports the obstacle for as long as it lasts.
void RegistryRouter::continue_takeover() {
  if (!lifetime_.watch().alive()) return;
  const bool has_topic = image().topic(kSchemasTopic) != nullptr;
  const bool is_ready = has_topic && is_registry_on(image());
  if (is_ready || is_standby(image())) is_called_ = false;
  p_.on_obstacle(is_due_ || is_called_ ? takeover_.obstacle() : "");
  if (!is_due_ && !is_called_) return takeover_timer_.cancel();
  // This lane gets each image a little after the caller of set_takeover_due().
  if (!is_ready && (has_topic || is_called_)) takeover_.advance();
  takeover_timer_ = lane_.after(kTakeoverInterval, [this] { continue_takeover(); });
}

void RegistryRouter::close() {
  lifetime_.end();
  retry_timer_.cancel();
  takeover_timer_.cancel();
  takeover_.close();
  links_.clear();
  waiting_.clear();
}

void RegistryRouter::attempt(Pending pending) {
  const TopicImage* topic = image().topic(kSchemasTopic);
  if (!is_registry_on(image()) && !p_.may_turn_on)
    return pending.done(reply_of(
        {Code::kOff,
         "The schema registry is off. To turn it on, set moldau.schema.registry.listener on the brokers."}));
  if (!topic || (!is_registry_on(image()) && !is_standby(image()))) {
    std::exchange(is_called_, true) ? takeover_.advance() : continue_takeover();
    return retry_later(std::move(pending), takeover_.obstacle().empty() ? "The schema registry is starting."
                                                                        : takeover_.obstacle());
  }
  std::string key = leader() == p_.self ? "" : cache_key(pending.call);
  if (const auto found = fresh_cache().bodies.find(key); found != cache_.bodies.end())
    return pending.done(ports::RegistryReply{200, found->second});
  const ports::RegistryCall call = pending.call;
  ask_leader(call, [this, key = std::move(key),
                    pending = std::move(pending)](Result<ports::RegistryReply> reply) mutable {
    if (!reply && reply.error().code == ErrorCode::kNetworkException && !is_repeatable(pending.call))
      return pending.done(unknown_outcome());
    if (!reply) return retry_later(std::move(pending), reply.error().message);
    if (!key.empty() && reply->status == 200 && fresh_cache().bytes < kMaxCacheBytes) {
      cache_.bytes += key.size() + reply->body.size();
      cache_.bodies.emplace(std::move(key), reply->body);
    }
    pending.done(std::move(reply));
  });
}

BrokerId RegistryRouter::leader() const {
  return image().topic(kSchemasTopic)->partition(PartitionId(0))->leader;
}

void RegistryRouter::ask_leader(const ports::RegistryCall& call, Done done) {
  if (leader() == p_.self) return p_.serve_here(call, lifetime_.guard(std::move(done)));
  if (net::address_of(image(), leader(), p_.takeover.links.listener))
    return forward(leader(), call, std::move(done));
  done(fail(ErrorCode::kNotCoordinator, "The topic _schemas has no leader."));
}

void RegistryRouter::forward(BrokerId leader, const ports::RegistryCall& call, Done done) {
  const Work work = work_of({call.method, call.target, call.body});
  net::BrokerLink& link = links_.try_emplace({leader, work}, p_.takeover.links, leader).first->second;
  ports::ask(
      link, forwarded_request(call), kForwardTimeout,
      [leader, done = std::move(done)](
          const Result<ports::Replied<protocol::CallRegistryResponse>>& response) mutable {
        if (!response)
          return done(fail(ErrorCode::kNetworkException,
                           fmt::format("Broker {}, which leads _schemas, does not respond.", leader.value)));
        const protocol::CallRegistryResponse& message = response->message;
        if (const auto error = static_cast<ErrorCode>(message.error_code); error != ErrorCode::kNone)
          return done(fail(ErrorCode::kNotCoordinator,
                           std::string(message.error_message.value_or(error_name(error)))));
        done(ports::RegistryReply{message.status, std::string(as_text(message.body))});
      });
}

void RegistryRouter::retry_later(Pending pending, std::string cause) {
  if (lane_.clock().now() >= pending.deadline || waiting_.size() >= kMaxWaitingCalls)
    return pending.done(reply_of({Code::kUnavailable, std::move(cause)}));
  waiting_.push_back(std::move(pending));
  if (waiting_.size() > 1) return;
  retry_timer_ = lane_.after(kRoutingBackoff, [this] {
    for (Pending& each : std::exchange(waiting_, {})) attempt(std::move(each));
  });
}

RegistryRouter::IdCache& RegistryRouter::fresh_cache() {
  const Instant now = lane_.clock().now();
  if (now >= cache_.expires || !cache_.acls.same_as(image().security().acls))
    cache_ = {.expires = now + kCacheLifetime, .acls = image().security().acls};
  return cache_;
}

}  // namespace moldau::registry
