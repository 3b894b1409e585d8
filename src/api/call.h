// Call: one request with its header decoded, and the means to answer it. A handler takes it by value,
// decodes, asks a port, and replies from the port's callback.
#pragma once
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/exchange.h"
#include "protocol/any_message.h"
#include "protocol/api_info.h"
#include "protocol/codec.h"

namespace moldau::api {

class Call {
 public:
  Call(const protocol::ApiInfo& api, int16_t version, int32_t correlation_id, std::string_view client_id,
       size_t body_position, Request request, Responder responder)
      : api_(&api),
        version_(version),
        correlation_id_(correlation_id),
        client_id_(client_id),
        body_position_(body_position),
        request_(std::move(request)),
        responder_(std::move(responder)) {}

  const protocol::ApiInfo& api() const { return *api_; }
  int16_t version() const { return version_; }
  const std::string& client_id() const { return client_id_; }
  const ConnectedClient& client() const { return *request_.client; }
  ConnectedClient& client() { return *request_.client; }
  const std::shared_ptr<ConnectedClient>& shared_client() const { return request_.client; }
  io::Lane& lane() const { return *request_.lane; }  // of the connection
  Instant received() const { return request_.received; }
  protocol::ListenerKind kind() const { return request_.kind; }  // of the listener that it came to
  bool from_envelope() const { return request_.from_envelope; }
  ports::RequestContext context() const {
    return {request_.lane, version_, request_.client, client_id_, correlation_id_, quotas_};
  }

  // The request's body. On malformed input the connection is closed, as Kafka does, and nullopt returned:
  // then return.
  template <protocol::Message T>
  std::optional<T> decode() {
    std::optional<T> message(std::in_place);
    if (!decode_into(T::kInfo, &*message)) message.reset();
    return message;
  }
  std::optional<protocol::AnyMessage> decode_any();

  // The frame, which decoded messages point into. Keep it as long as they are used; let go of it before
  // waiting.
  const Buffer& frame() const { return request_.frame; }
  Buffer take_frame() { return std::exchange(request_.frame, Buffer{}); }
  size_t body_position() const { return body_position_; }  // Records::position() counts from here

  // The response will report at least this throttle time (KIP-219), however it is made. The connection is muted from now until
  // that long after the response.
  void throttle(int32_t time_ms);
  bool is_throttled() const { return throttle_time_ms_ > 0; }
  quota::NodeQuotas* quotas() const { return quotas_; }  // null: this node has no client quota
  void set_quotas(quota::NodeQuotas& quotas) { quotas_ = &quotas; }

  // Sends the response, after writing the throttle time into it. `ranges` are the files' bytes for external records, whose
  // tokens are indexes into it.
  template <class T>
  requires protocol::Message<std::remove_reference_t<T>>
  void reply(T&& response, std::vector<io::FileRange> ranges = {}) {
    respond(std::remove_reference_t<T>::kInfo, &response, version_, std::move(ranges));
  }
  // A response of the controller. If it has a throttle time, the connection is muted.
  void reply(protocol::AnyMessage& response);
  // A response that another node made to this very request: header and body. It is encoded again only if the node has a quota.
  void reply_encoded(Bytes response);
  // The one answer whose version differs from the request's: ApiVersions to a client that is ahead of us
  // (KIP-511).
  template <protocol::Message T>
  void reply_in_version(T& response, int16_t version) {
    respond(T::kInfo, &response, version, {});
  }

  // These send the API's error response (protocol/error_response.h).
  template <protocol::Message T>
  void refuse(const T& request, const Error& error) {
    ASSERT(&T::kInfo == api_->request);
    respond_with_error(&request, error);
  }
  void refuse(const Error& error);  // decodes the request from the frame, which the call still has
  // Names no topic or resource: for a response with a top-level error code. For another one it closes the connection, because
  // the error would look like an empty success.
  void refuse_whole(const Error& error);

  Responder& responder() { return responder_; }  // for a sink that goes in between
  void reply_nothing() { responder_.send_nothing(); }
  void close(std::string reason) { responder_.close(std::move(reason)); }

 private:
  bool decode_into(const protocol::MessageInfo& info, void* message);
  void respond(const protocol::MessageInfo& info, void* message, int16_t version,
               std::vector<io::FileRange> ranges);
  void respond_with_error(const void* request, const Error& error);

  const protocol::ApiInfo* api_;
  int16_t version_;
  int32_t correlation_id_;
  std::string client_id_;
  size_t body_position_;
  Request request_;
  Responder responder_;
  int32_t throttle_time_ms_ = 0;
  quota::NodeQuotas* quotas_ = nullptr;
};

}  // namespace moldau::api
