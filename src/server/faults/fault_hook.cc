#include "server/faults/fault_hook.h"

#include <algorithm>

#include "net/node_client_id.h"
#include "ports/request_names.h"
#include "protocol/messages/fetch.h"
#include "server/faults/failed_responses.h"

namespace moldau::server {
namespace {

using ports::FaultRule;

bool is_exempt_from_faults(std::string_view client_id) {
  return net::is_client_id_of_node(client_id) || client_id == ports::kPlaygroundClientId ||
         client_id == "moldau-console";
}

// A fetch within a session names only the partitions that have changed.
bool hides_partitions(const FaultRule& rule, protocol::AnyMessage& body) {
  return rule.api == protocol::FetchRequest::kApiKey && body.as<protocol::FetchRequest>().session_epoch > 0 &&
         (rule.kind == FaultRule::Kind::kFail || rule.topic.front() != 0);
}

bool names_subject(const FaultRule& rule, const FaultTopic& topic, const protocol::AnyMessage& body) {
  const ports::RequestNames names = ports::names_in(body.info(), body.get());
  const std::string_view group = rule.group.data();
  return (group.empty() || std::ranges::count(names.groups, group) > 0) &&
         (topic.name.empty() || std::ranges::count(names.topics, topic.name) > 0 ||
          (topic.id && std::ranges::count(names.topic_ids, *topic.id) > 0));
}

FaultTopic topic_of(const FaultRule& rule, const ClusterImage& image) {
  const std::string_view name = rule.topic.data();
  const auto* topic = image.topic(name);
  return {name, topic ? std::optional(topic->id) : std::nullopt};
}

}  // namespace

void FaultHook::handle(api::Request request, api::Responder responder) {
  const auto entries = table_.entries();
  const protocol::ApiKey key{protocol::Decoder(request.frame).i16()};
  const auto may_apply = [key](const ports::FaultTable::Entry& entry) {
    return entry.rule.api == key && entry.is_active();
  };
  const auto decoded = std::ranges::any_of(entries, may_apply) ? decode_request(request) : std::nullopt;
  if (!decoded || is_exempt_from_faults(decoded->client_id))
    return next_.handle(std::move(request), std::move(responder));

  for (ports::FaultTable::Entry& entry : entries) {
    const FaultRule& rule = entry.rule;
    const std::string_view client_id = rule.client_id.data();
    if (!may_apply(entry)) continue;
    if (!client_id.empty() && client_id != decoded->client_id) continue;
    // The client then names them all. This does not count as a fault.
    if (hides_partitions(rule, *decoded->body))
      return decoded->call(std::move(responder)).refuse({ErrorCode::kFetchSessionIdNotFound, ""});
    const FaultTopic topic = topic_of(rule, images_.current(*request.lane));
    if (!names_subject(rule, topic, *decoded->body)) continue;
    if (rule.kind == FaultRule::Kind::kFail && !can_fail(*decoded, rule.error)) continue;
    if (!entry.fire()) continue;
    switch (rule.kind) {
      case FaultRule::Kind::kFail:
        return fail_request(*decoded, std::move(responder), rule.error, topic, next_);
      case FaultRule::Kind::kDropResponse: return drop_response(*decoded, std::move(responder), next_);
      case FaultRule::Kind::kDelay:
        return delay(std::move(request), std::move(responder), from_ms(rule.delay_ms));
    }
  }
  next_.handle(std::move(request), std::move(responder));
}

void FaultHook::delay(api::Request request, api::Responder responder, Duration time) {
  io::Lane& lane = *request.lane;
  std::list<io::Timer>& timers = delays_[static_cast<size_t>(lane.index())];
  const auto timer = timers.emplace(timers.end());
  const Instant due = lane.clock().now() + time;
  responder.mute(time + std::chrono::milliseconds(1));  // a later produce must not overtake this one
  *timer = lane.at(
      due, [this, &timers, timer, request = std::move(request), responder = std::move(responder)]() mutable {
        if (open_.alive()) next_.handle(std::move(request), std::move(responder));
        timers.erase(timer);
      });
}

}  // namespace moldau::server
