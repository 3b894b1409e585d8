#include "server/faults/failed_responses.h"

#include <algorithm>

#include "protocol/error_response.h"
#include "protocol/frame.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/metadata.h"
#include "protocol/messages/produce.h"

namespace moldau::server {
namespace {

constexpr size_t kFrameLengthBytes = sizeof(int32_t);

Error requested_error(ErrorCode code) {
  return {code, "A fault rule of the test has failed this request."};
}

// Gets the true response, and decides what the client gets.
class Interceptor final : public api::ResponseSink {
 public:
  using Reaction = std::move_only_function<void(api::Call&, const api::Response&)>;

  Interceptor(api::Call call, Reaction react) : call_(std::move(call)), react_(std::move(react)) {}

  void send(uint64_t /*ticket*/, api::Response response) override { react_(call_, response); }
  void send_nothing(uint64_t /*ticket*/) override { call_.reply_nothing(); }
  void close(uint64_t /*ticket*/, std::string reason) override { call_.close(std::move(reason)); }
  void mute(Duration time) override {
    if (call_.responder()) call_.responder().mute(time);
  }

 private:
  api::Call call_;
  Reaction react_;
};

void intercept(api::Request request, api::Call call, api::RequestHandler& next, Interceptor::Reaction react) {
  io::Lane& lane = *request.lane;
  next.handle(std::move(request),
              api::Responder(std::make_shared<Interceptor>(std::move(call), std::move(react)), 0, lane));
}

// Without its length. It reads the files on the lane, which only a test can afford.
io::IoResult<std::string> whole_bytes(const api::Response& response) {
  const std::string_view own = as_text(Bytes(response.bytes));
  std::string bytes;
  size_t from = kFrameLengthBytes;
  for (const auto& [at, range] : response.splices) {
    bytes += own.substr(from, at - from);
    from = at;
    std::vector<uint8_t> records(static_cast<size_t>(range.length));
    TRY_ASSIGN(const size_t count, range.file->read_at(range.position, records));
    bytes += as_text(Bytes(records).first(count));
  }
  return bytes += own.substr(from);
}

template <class Response>
Interceptor::Reaction edit_response(auto edit) {
  return [edit = std::move(edit)](api::Call& call, const api::Response& encoded) {
    const std::string bytes = whole_bytes(encoded).value_or("");
    protocol::Decoder in(as_bytes(bytes));
    Response response;
    if (!protocol::decode_response_header(in, call.api(), call.version()) ||
        !protocol::decode(in, call.version(), response))
      return call.close("the records of a response cannot be read");
    edit(response);
    call.reply(response);
  };
}

// The request with another body. It is no longer than the one that was decoded, so it has an encoding.
api::Request with_body(const DecodedRequest& decoded, const auto& body) {
  const auto frame =
      protocol::encode_request(body, decoded.version, decoded.correlation_id, decoded.client_id);
  api::Request request = decoded.request;
  request.frame = Buffer::copy_of(Bytes(frame.value().bytes).subspan(kFrameLengthBytes));
  return request;
}

void fail_produce(const DecodedRequest& decoded, api::Call call, ErrorCode code, const FaultTopic& topic,
                  api::RequestHandler& next) {
  protocol::ProduceRequest failed = decoded.body->as<protocol::ProduceRequest>(), rest = failed;
  const auto is_hit = [&](const auto& data) { return topic.is(data.name, data.topic_id); };
  std::erase_if(rest.topic_data, is_hit);
  std::erase_if(failed.topic_data, std::not_fn(is_hit));
  if (rest.topic_data.empty() || rest.acks == 0) return call.refuse(requested_error(code));
  // `failed` points into the frame that the call keeps.
  intercept(with_body(decoded, rest), std::move(call), next,
            edit_response<protocol::ProduceResponse>(
                [failed, version = decoded.version, error = requested_error(code)](auto& response) {
                  std::ranges::move(protocol::error_response(failed, version, error).responses,
                                    std::back_inserter(response.responses));
                }));
}

// Clients hide an error at the top level from their application.
void fail_fetch(const DecodedRequest& decoded, api::Call call, ErrorCode code, const FaultTopic& topic,
                api::RequestHandler& next) {
  protocol::FetchRequest rest = decoded.body->as<protocol::FetchRequest>();
  protocol::FetchResponse failed;
  std::erase_if(rest.topics, [&](const auto& wanted) {
    if (!topic.is(wanted.topic, wanted.topic_id)) return false;
    failed.responses.push_back({.topic = wanted.topic, .topic_id = wanted.topic_id});
    for (const auto& partition : wanted.partitions)
      failed.responses.back().partitions.push_back({.partition_index = partition.partition,
                                                    .error_code = std::to_underlying(code),
                                                    .high_watermark = -1,
                                                    .records = protocol::Records()});
    return true;
  });
  if (rest.topics.empty()) return call.reply(failed);
  rest.session_epoch = -1;  // a session would lack the failed topic
  intercept(with_body(decoded, rest), std::move(call), next,
            edit_response<protocol::FetchResponse>([failed](auto& response) {
              std::ranges::copy(failed.responses, std::back_inserter(response.responses));
            }));
}

// Clients ignore a response without brokers.
void fail_metadata(api::Request request, api::Call call, ErrorCode code, const FaultTopic& topic,
                   api::RequestHandler& next) {
  intercept(std::move(request), std::move(call), next,
            edit_response<protocol::MetadataResponse>([code, topic](auto& response) {
              for (auto& described : response.topics) {
                if (!topic.is(described.name.value_or(""), described.topic_id)) continue;
                described.error_code = std::to_underlying(code);
                described.partitions.clear();
              }
            }));
}

bool is_of_metadata_topics(const DecodedRequest& request, ErrorCode error) {
  return request.api->key == protocol::MetadataRequest::kApiKey && error != ErrorCode::kRebootstrapRequired;
}

bool is_of_fetched_partitions(const DecodedRequest& request, ErrorCode error) {
  return request.api->key == protocol::FetchRequest::kApiKey && error != ErrorCode::kFetchSessionIdNotFound &&
         error != ErrorCode::kInvalidFetchSessionEpoch;
}

}  // namespace

std::optional<DecodedRequest> decode_request(const api::Request& request) {
  protocol::Decoder in(request.frame);
  const auto head = protocol::decode_request_header(in);
  if (!head) return std::nullopt;
  const protocol::RequestHeader& header = head->header;
  if (!protocol::is_served(*head->api, header.request_api_version, protocol::ListenerKind::kBroker, false))
    return std::nullopt;
  DecodedRequest decoded{request,
                         head->api,
                         header.request_api_version,
                         header.correlation_id,
                         header.client_id.value_or(""),
                         in.position(),
                         std::make_unique<protocol::AnyMessage>(*head->api->request)};
  if (!protocol::decode(decoded.body->info(), in, decoded.version, decoded.body->get())) return std::nullopt;
  return decoded;
}

bool can_fail(const DecodedRequest& request, ErrorCode error) {
  if (is_of_fetched_partitions(request, error))
    return !request.body->as<protocol::FetchRequest>().topics.empty();
  if (!is_of_metadata_topics(request, error)) return true;
  const auto& topics = request.body->as<protocol::MetadataRequest>().topics;
  return !topics || !topics->empty();
}

void fail_request(const DecodedRequest& request, api::Responder responder, ErrorCode error,
                  const FaultTopic& topic, api::RequestHandler& next) {
  api::Call call = request.call(std::move(responder));
  if (request.api->key == protocol::ProduceRequest::kApiKey)
    return fail_produce(request, std::move(call), error, topic, next);
  if (is_of_fetched_partitions(request, error))
    return fail_fetch(request, std::move(call), error, topic, next);
  if (is_of_metadata_topics(request, error))
    return fail_metadata(request.request, std::move(call), error, topic, next);
  call.refuse(requested_error(error));
}

void drop_response(const DecodedRequest& request, api::Responder responder, api::RequestHandler& next) {
  intercept(request.request, request.call(std::move(responder)), next,
            [](api::Call& call, const api::Response& /*dropped*/) {
              call.close("a fault rule of the test has dropped a response");
            });
}

}  // namespace moldau::server
