#include "api/share_state/share_state.h"

#include <map>
#include <utility>

#include "api/services.h"
#include "config/value.h"
#include "protocol/messages/delete_share_group_state.h"
#include "protocol/messages/initialize_share_group_state.h"
#include "protocol/messages/read_share_group_state.h"
#include "protocol/messages/read_share_group_state_summary.h"
#include "protocol/messages/write_share_group_state.h"

namespace moldau::api {
namespace {

// Each part gets a copy of the group id, so a small request could otherwise take a lot of memory.
constexpr size_t kMaxShareStateBytes = size_t{64} << 20;
constexpr size_t kShareStatePartBytes = 512;

// Kafka's leaders put several writes for one partition into a request. Of other repeated parts, only the last one counts.
template <class Message>
ShareStateRequest share_state_request(ShareStateAction action, const Message& message) {
  ShareStateRequest request{action, std::string(message.group_id)};
  std::map<TopicPartition, size_t> positions;
  for (const auto& topic : message.topics) {
    for (const auto& partition : topic.partitions) {
      const TopicPartition id{topic.topic_id, PartitionId(partition.partition)};
      size_t position = request.parts.size();
      if (action != ShareStateAction::kWrite) position = positions.try_emplace(id, position).first->second;
      if (position == request.parts.size()) request.parts.push_back({id});
      request.parts[position].state = from_wire_state(partition);
    }
  }
  std::ranges::stable_sort(request.parts, {}, &ShareStatePart::partition);
  return request;
}

// One result for each partition: an error if any of its parts has failed. The response points into `results`.
template <class Response>
Response share_state_response(const std::vector<TopicPartition>& ids,
                              const std::vector<Result<ShareState>>& results) {
  Response response;
  for (size_t i = 0; i < ids.size(); ++i) {
    if (i == 0 || ids[i].topic_id != ids[i - 1].topic_id)
      response.results.emplace_back().topic_id = ids[i].topic_id;
    auto& partitions = response.results.back().partitions;
    if (i == 0 || ids[i] != ids[i - 1]) partitions.emplace_back().partition = ids[i].partition.value;
    if (results[i]) {
      to_wire_state(*results[i], partitions.back());
      continue;
    }
    const Error& error = results[i].error();
    partitions.back().error_code = static_cast<int16_t>(error.code);
    partitions.back().error_message =
        error.message.empty() ? error_name(error.code) : std::string_view(error.message);
  }
  return response;
}

template <class Message>
void handle_share_state(Services& services, Call call, ShareStateAction action) {
  using Response = typename Message::Response;
  const auto message = call.decode<Message>();
  if (!message) return;
  // Kafka's response to an incomplete request is empty.
  if (message->group_id.empty()) return call.reply(Response{});
  size_t parts = 0;
  for (const auto& topic : message->topics) {
    if (topic.partitions.empty() && action != ShareStateAction::kInitialize) return call.reply(Response{});
    parts += topic.partitions.size();
  }
  if (parts > kMaxShareStateBytes / (kShareStatePartBytes + message->group_id.size()))
    return call.refuse(*message, {ErrorCode::kInvalidRequest, "Too many partitions."});
  ShareStateRequest request = share_state_request(action, *message);
  std::vector<TopicPartition> ids(request.parts.size());
  std::ranges::transform(request.parts, ids.begin(), &ShareStatePart::partition);
  call.take_frame();
  io::Lane& lane = call.lane();
  services.broker->share_coordinator.execute(
      lane, std::move(request),
      [call = std::move(call), ids = std::move(ids)](const std::vector<Result<ShareState>>& results) mutable {
        call.reply(share_state_response<Response>(ids, results));
      });
}

}  // namespace

void handle_initialize_share_group_state(Services& services, Call call) {
  handle_share_state<protocol::InitializeShareGroupStateRequest>(services, std::move(call),
                                                                 ShareStateAction::kInitialize);
}

void handle_read_share_group_state(Services& services, Call call) {
  handle_share_state<protocol::ReadShareGroupStateRequest>(services, std::move(call),
                                                           ShareStateAction::kRead);
}

void handle_write_share_group_state(Services& services, Call call) {
  handle_share_state<protocol::WriteShareGroupStateRequest>(services, std::move(call),
                                                            ShareStateAction::kWrite);
}

void handle_delete_share_group_state(Services& services, Call call) {
  handle_share_state<protocol::DeleteShareGroupStateRequest>(services, std::move(call),
                                                             ShareStateAction::kDelete);
}

void handle_read_share_group_state_summary(Services& services, Call call) {
  handle_share_state<protocol::ReadShareGroupStateSummaryRequest>(services, std::move(call),
                                                                  ShareStateAction::kReadSummary);
}

// The group id may contain colons.
std::optional<std::string> canonical_share_key(std::string_view key) {
  const size_t second = key.rfind(':');
  const size_t first = key.substr(0, second).rfind(':');
  if (first == std::string_view::npos) return std::nullopt;
  const std::string_view group = key.substr(0, first);
  const auto topic_id = Uuid::parse(key.substr(first + 1, second - first - 1));
  const auto partition = config::parse_integer(key.substr(second + 1));
  if (config::trim(group).empty() || !topic_id || !partition || !std::in_range<int32_t>(*partition))
    return std::nullopt;
  return share_coordinator_key(group, {*topic_id, PartitionId(static_cast<int32_t>(*partition))});
}

}  // namespace moldau::api
