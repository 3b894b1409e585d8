#include "client/consumer/share_session.h"

#include <fmt/format.h>

#include <utility>

namespace moldau::client {
namespace {

constexpr int32_t kOpeningEpoch = 0, kClosingEpoch = -1;
constexpr int8_t kRecordLimitMode = 1;  // KIP-1206
constexpr int32_t kShareFetchBytes = 1 << 20;

}  // namespace

template <class Request>
Result<Reply<typename Request::Response>> ShareSession::send(Request& request, Duration limit) {
  request.group_id = group_;
  request.member_id = member_;
  request.share_session_epoch = std::exchange(epoch_, kOpeningEpoch);
  TRY_ASSIGN(auto reply, cluster_.ask_broker(broker_, request, limit));
  if (reply->error_code != 0)
    return std::unexpected(answer_error(fmt::format("group {} on broker {}", group_, broker_.value),
                                        reply->error_code, reply->error_message));
  epoch_ = request.share_session_epoch == INT32_MAX ? 1 : request.share_session_epoch + 1;
  return reply;
}

Result<Reply<protocol::ShareFetchResponse>> ShareSession::fetch(int32_t max_records, int32_t max_wait_ms) {
  protocol::ShareFetchRequest request{.max_wait_ms = max_wait_ms,
                                      .min_bytes = 1,
                                      .max_bytes = kShareFetchBytes,
                                      .max_records = max_records,
                                      .batch_size = max_records,
                                      .share_acquire_mode = kRecordLimitMode};
  if (epoch_ == kOpeningEpoch) {
    for (const auto& [id, indexes] : partitions_) {
      request.topics.push_back({.topic_id = id});
      for (const int32_t index : indexes)
        request.topics.back().partitions.push_back({.partition_index = index});
    }
  }
  return send(request, cluster_.timeout());
}

Status ShareSession::acknowledge(protocol::ShareAcknowledgeRequest request) {
  TRY_ASSIGN(const auto reply, send(request, cluster_.timeout()));
  for (const auto& topic : reply->responses)
    for (const auto& partition : topic.partitions)
      if (partition.error_code != 0)
        return std::unexpected(
            answer_error(fmt::format("group {}", group_), partition.error_code, partition.error_message));
  return {};
}

void ShareSession::close() {
  if (epoch_ == kOpeningEpoch) return;
  epoch_ = kClosingEpoch;
  protocol::ShareAcknowledgeRequest request;
  (void)send(request, cluster_.short_timeout());  // otherwise the session ends with its connection
}

}  // namespace moldau::client
