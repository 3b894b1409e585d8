#include "api/throttling.h"

#include <algorithm>
#include <limits>

#include "api/access.h"
#include "metadata/topic_names.h"
#include "protocol/messages/add_partitions_to_txn.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/messages/produce.h"
#include "protocol/messages/write_txn_markers.h"
#include "security/quota/driver/node_quotas.h"

namespace moldau::api {
namespace {

using quota::Charge;
using quota::QuotaType;

quota::ClientName quota_name_of(const Call& call) {
  const io::Endpoint& address = call.client().address;
  return {call.client().principal.name, call.client_id(),
          std::hash<std::string>()(address.host) + address.port};
}

// A malformed request is not exempt. The handler refuses it.
bool is_produce_without_acks(const Call& call) {
  protocol::Decoder in(Bytes(call.frame()).subspan(call.body_position()));
  std::optional<std::string_view> transactional_id;
  in.string(protocol::request_header_version(call.api(), call.version()) >= 2, true, transactional_id);
  return in.i16() == 0 && in.ok();
}

bool is_follower_fetch(const Call& call) {
  protocol::Decoder in(Bytes(call.frame()).subspan(call.body_position()));
  protocol::FetchRequest request;
  return protocol::decode(in, call.version(), request).has_value() &&
         (request.replica_id >= 0 || request.replica_state.replica_id >= 0);
}

bool is_node_request(const Call& call, AccessRule rule) {
  switch (call.api().key) {
    case protocol::FetchRequest::kApiKey:
      return call.kind() == protocol::ListenerKind::kController || is_follower_fetch(call);
    case protocol::AddPartitionsToTxnRequest::kApiKey: return call.version() >= 4;
    case protocol::WriteTxnMarkersRequest::kApiKey: return true;
    default: return rule.on_cluster() == AclOperation::kClusterAction;
  }
}

// Nodes never throttle each other, even if a default quota matches them. The request in an Envelope is charged by itself.
bool is_exempt_from_request_quota(const Services& services, const Call& call, AccessRule rule) {
  if (call.api().key == protocol::ProduceRequest::kApiKey) return is_produce_without_acks(call);
  return is_node_request(call, rule) &&
         Access(services, call).allows_on_cluster_quietly(AclOperation::kClusterAction);
}

template <class Request, class Topics>
bool names_only_remote_log_metadata(const Call& call, Topics Request::*topics, const auto& is_it) {
  protocol::Decoder in(Bytes(call.frame()).subspan(call.body_position()));
  Request request;
  if (!protocol::decode(in, call.version(), request)) return false;
  if constexpr (requires { request.session_id; })
    if (request.session_id != 0) return false;  // the session may have other topics
  return !(request.*topics).empty() && std::ranges::all_of(request.*topics, is_it);
}

// Brokers use __remote_log_metadata as clients do. The client id only spares other requests the decoding.
bool is_tier_request(const Services& services, const Call& call) {
  if (!call.client_id().starts_with(kRemoteLogMetadataTopic) ||
      !Access(services, call).allows_on_cluster_quietly(AclOperation::kClusterAction))
    return false;

  const TopicImage* topic = services.image(call.lane()).topic(kRemoteLogMetadataTopic);
  if (!topic) return false;
  switch (call.api().key) {
    case protocol::ProduceRequest::kApiKey:
      return names_only_remote_log_metadata(
          call, &protocol::ProduceRequest::topic_data,
          [&](const auto& each) { return each.name == topic->name || each.topic_id == topic->id; });
    case protocol::FetchRequest::kApiKey:
      return names_only_remote_log_metadata(call, &protocol::FetchRequest::topics, [&](const auto& each) {
        return each.topic == topic->name || each.topic_id == topic->id;
      });
    case protocol::ListOffsetsRequest::kApiKey:
      return names_only_remote_log_metadata(call, &protocol::ListOffsetsRequest::topics,
                                            [&](const auto& each) { return each.name == topic->name; });
    default: return false;
  }
}

void charge_call(Call& call, QuotaType type, double amount, Charge charge, Instant now,
                 Duration max_pause = Duration::max()) {
  if (const auto throttle = call.quotas()->charge(type, quota_name_of(call), amount, charge, now))
    call.throttle(static_cast<int32_t>(to_ms(std::min(*throttle, max_pause))));
}

}  // namespace

QuotaScope::QuotaScope(const Services& services, Call& call, AccessRule rule)
    : began_(call.lane().clock().now()) {
  if (is_tier_request(services, call)) return;
  quota::NodeQuotas& quotas = *services.quotas;
  call.set_quotas(quotas);
  if (call.api().key == protocol::ProduceRequest::kApiKey)
    charge_call(call, QuotaType::kProduce, static_cast<double>(call.frame().size()), Charge::kAlways, began_);
  const bool has_request_quota = quotas.max_burst(QuotaType::kRequest, quota_name_of(call)).has_value();
  if (!has_request_quota || is_exempt_from_request_quota(services, call, rule)) return;
  charge_call(call, QuotaType::kRequest, 0, Charge::kAlways, began_);
  timed_ = call.context();
}

QuotaScope::~QuotaScope() {
  if (!timed_) return;
  const Instant now = timed_->lane->clock().now();
  timed_->quotas->charge(QuotaType::kRequest, {timed_->client->principal.name, timed_->client_id},
                         100 * quota::seconds_of(now - began_), Charge::kSilently, now);
}

int32_t max_fetch_bytes(const Call& call) {
  constexpr double kNoLimit = std::numeric_limits<int32_t>::max();
  const auto burst = call.quotas()->max_burst(QuotaType::kFetch, quota_name_of(call));
  return static_cast<int32_t>(std::min(burst.value_or(kNoLimit), kNoLimit));
}

bool throttle_fetch(Call& call, int64_t response_bytes, Instant now) {
  if (!call.is_throttled())
    charge_call(call, QuotaType::kFetch, static_cast<double>(response_bytes), Charge::kIfAllowed, now);
  return call.is_throttled();
}

bool charge_share_fetch(Call& call, int64_t response_bytes) {
  constexpr Duration kMaxPause = std::chrono::milliseconds(500);
  charge_call(call, QuotaType::kFetch, static_cast<double>(response_bytes),
              response_bytes == 0 ? Charge::kIfAllowed : Charge::kAlways, call.lane().clock().now(),
              kMaxPause);
  return call.is_throttled();
}

}  // namespace moldau::api
