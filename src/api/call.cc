#include "api/call.h"

#include <fmt/format.h>

#include "protocol/error_response.h"
#include "protocol/field_access.h"
#include "protocol/frame.h"
#include "protocol/messages/describe_quorum.h"
#include "protocol/messages/produce.h"

namespace moldau::api {
namespace {

int32_t* throttle_time_of(const protocol::MessageInfo& info, void* response) {
  return protocol::top_level_field<int32_t>(info, response, "throttleTimeMs");
}

// Also true for the versions before the field was added. Kafka sends them an empty response too, as for Fetch v6.
bool has_top_level_error(const protocol::MessageInfo& response, int16_t version) {
  return std::ranges::any_of(response.root->all(), [version](const protocol::FieldInfo& field) {
    return std::string_view(field.name) == "errorCode" && version <= field.versions.last;
  });
}

bool may_hold_error(const protocol::FieldInfo& field) {
  if (!field.is(protocol::FieldInfo::kArray)) return field.type == protocol::FieldType::kInt16;
  return field.structure && std::ranges::any_of(field.structure->all(), may_hold_error);
}

// Field by field, so that each partition of a fetch costs one comparison.
void count_errors(const protocol::StructInfo& info, const void* first, size_t count, Response& response) {
  for (const protocol::FieldInfo& field : info.all()) {
    if (!may_hold_error(field)) continue;
    for (size_t i = 0; i < count; ++i) {
      const void* at = protocol::member(static_cast<const char*>(first) + i * info.size, field);
      if (field.structure) {
        const protocol::StructArray parts = protocol::struct_array(field, at);
        if (parts.count > 0) count_errors(*field.structure, parts.first, parts.count, response);
        continue;
      }
      const ErrorCode code{protocol::as<int16_t>(at)};
      if (code == ErrorCode::kNone || !std::string_view(field.name).ends_with("rrorCode")) continue;
      const auto known = std::ranges::find(response.errors, code, &std::pair<ErrorCode, uint32_t>::first);
      ++(known == response.errors.end() ? response.errors.emplace_back(code, 0) : *known).second;
    }
  }
}

}  // namespace

bool Call::decode_into(const protocol::MessageInfo& info, void* message) {
  protocol::Decoder in(Bytes(request_.frame).subspan(body_position_));
  const Status decoded = protocol::decode(info, in, version_, message);
  if (!decoded)
    close(
        fmt::format("a malformed {} request, version {}: {}", api_->name, version_, decoded.error().message));
  return decoded.has_value();
}

std::optional<protocol::AnyMessage> Call::decode_any() {
  protocol::AnyMessage message(*api_->request);
  if (!decode_into(message.info(), message.get())) return std::nullopt;
  return message;
}

void Call::throttle(int32_t time_ms) {
  if (time_ms <= throttle_time_ms_) return;
  throttle_time_ms_ = time_ms;
  responder_.mute(from_ms(time_ms));
}

void Call::reply(protocol::AnyMessage& response) {
  if (const int32_t* time_ms = throttle_time_of(response.info(), response.get())) throttle(*time_ms);
  respond(response.info(), response.get(), version_, {});
}

void Call::respond(const protocol::MessageInfo& info, void* message, int16_t version,
                   std::vector<io::FileRange> ranges) {
  if (throttle_time_ms_ > 0) {
    if (int32_t* time_ms = throttle_time_of(info, message)) *time_ms = std::max(*time_ms, throttle_time_ms_);
    responder_.mute(from_ms(throttle_time_ms_));
  }
  protocol::Encoder out(256);
  out.i32(0);  // the length, which net fills in
  out.i32(correlation_id_);
  if (protocol::response_header_version(*api_, version) >= 1) out.uvarint(0);  // no tagged fields
  protocol::encode(info, message, version, out);
  // A sentence about a long name may be longer than a string can be; it leaves cut, and the client is none
  // the wiser. So out.ok() isn't asked.
  protocol::Encoded encoded = out.take();
  Response response;
  // Only NOT_CONTROLLER in the Envelope's own response makes a Kafka broker look for the new controller.
  const ErrorCode not_active = api_->key == protocol::DescribeQuorumRequest::kApiKey
                                   ? ErrorCode::kNotLeaderOrFollower
                                   : ErrorCode::kNotController;
  response.not_controller = request_.from_envelope && protocol::has_error(*info.root, message, not_active);
  count_errors(*info.root, message, 1, response);
  response.bytes = std::move(encoded.bytes);
  response.splices.reserve(encoded.splices.size());
  for (const protocol::Splice& splice : encoded.splices) {
    response.splices.push_back({splice.position, std::move(ranges[splice.token])});
  }
  responder_.send(std::move(response));
}

void Call::reply_encoded(Bytes response) {
  Response passed_on;
  protocol::Decoder in(response);
  protocol::AnyMessage message(*api_->response);
  if (protocol::decode_response_header(in, *api_, version_) &&
      protocol::decode(message.info(), in, version_, message.get())) {
    if (quotas_) return reply(message);  // otherwise neither this node nor the controller throttles
    count_errors(*message.info().root, message.get(), 1, passed_on);
  }
  protocol::Encoder out(4 + response.size());
  out.i32(0);  // the length, which net fills in
  out.raw(response);
  passed_on.bytes = out.take().bytes;
  responder_.send(std::move(passed_on));
}

void Call::refuse(const Error& error) {
  if (const auto request = decode_any()) respond_with_error(request->get(), error);
}

void Call::refuse_whole(const Error& error) {
  if (!has_top_level_error(*api_->response, version_))
    return close(fmt::format("a {} request failed: {}", api_->name, error_name(error.code)));
  const protocol::AnyMessage names_nothing(*api_->request);
  respond_with_error(names_nothing.get(), error);
}

void Call::respond_with_error(const void* request, const Error& error) {
  // Such a producer reads no response. As in Kafka, the closed connection makes it refresh its metadata.
  if (api_->key == protocol::ProduceRequest::kApiKey &&
      static_cast<const protocol::ProduceRequest*>(request)->acks == 0)
    return close(fmt::format("a produce with acks=0 failed: {}", error_name(error.code)));
  protocol::AnyMessage response(*api_->response);
  protocol::fill_error_response(api_->key, request, version_, error, response.get());
  reply(response);
}

}  // namespace moldau::api
