#include "api/cluster/telemetry.h"

#include "api/services.h"
#include "protocol/messages/get_telemetry_subscriptions.h"
#include "protocol/messages/push_telemetry.h"
#include "telemetry/driver/collector.h"

namespace moldau::api {
namespace {

telemetry::ClientIdentity telemetry_identity(const Call& call, Uuid instance) {
  const ConnectedClient& client = call.client();
  const auto or_unknown = [](const std::string& text) { return text.empty() ? "unknown" : text; };
  return {instance,
          call.client_id(),
          or_unknown(client.client_software),
          or_unknown(client.client_version),
          client.address.host,
          client.address.port,
          client.gone};
}

}  // namespace

bool is_telemetry(protocol::ApiKey key) {
  return key == protocol::GetTelemetrySubscriptionsRequest::kApiKey ||
         key == protocol::PushTelemetryRequest::kApiKey;
}

void handle_get_telemetry_subscriptions(Services& services, Call call) {
  const auto request = call.decode<protocol::GetTelemetrySubscriptionsRequest>();
  if (!request) return;
  if (!services.telemetry) return call.refuse_whole({ErrorCode::kUnsupportedVersion});
  const Uuid instance =
      request->client_instance_id.is_zero() ? services.runtime.random().uuid() : request->client_instance_id;
  telemetry::ClientIdentity client = telemetry_identity(call, instance);
  call.take_frame();
  services.telemetry->subscribe(
      std::move(client), [call = std::move(call), instance, max_bytes = services.telemetry->max_bytes()](
                             const Result<telemetry::ClientSubscription>& subscription) mutable {
        if (!subscription) return call.refuse_whole(subscription.error());
        protocol::GetTelemetrySubscriptionsResponse response;
        response.client_instance_id = instance;
        response.subscription_id = subscription->id;
        for (const Codec codec : {Codec::kZstd, Codec::kLz4, Codec::kGzip, Codec::kSnappy})
          response.accepted_compression_types.push_back(static_cast<int8_t>(codec));
        response.push_interval_ms = subscription->interval_ms;
        response.telemetry_max_bytes = max_bytes;
        response.delta_temporality = true;
        response.requested_metrics.assign(subscription->metrics.begin(), subscription->metrics.end());
        call.reply(response);
      });
}

void handle_push_telemetry(Services& services, Call call) {
  const auto request = call.decode<protocol::PushTelemetryRequest>();
  if (!request) return;
  if (!services.telemetry) return call.refuse_whole({ErrorCode::kUnsupportedVersion});
  telemetry::ClientIdentity client = telemetry_identity(call, request->client_instance_id);
  // A copy, because the frame can be much larger. One byte over the limit is enough for the refusal.
  const size_t kept =
      std::min(request->metrics.size(), static_cast<size_t>(services.telemetry->max_bytes()) + 1);
  telemetry::Push push{request->subscription_id, request->terminating, request->compression_type,
                       Buffer::copy_of(request->metrics.first(kept))};
  call.take_frame();
  services.telemetry->push(
      std::move(client), std::move(push), [call = std::move(call)](ErrorCode error) mutable {
        call.reply(protocol::PushTelemetryResponse{.error_code = static_cast<int16_t>(error)});
      });
}

}  // namespace moldau::api
