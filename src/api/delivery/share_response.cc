#include "api/delivery/share_response.h"

#include <utility>

#include "api/audit/topic_uses.h"
#include "api/cluster/outdated_lookups.h"
#include "api/data/current_leader.h"
#include "api/throttling.h"
#include "protocol/messages/share_acknowledge.h"
#include "protocol/messages/share_fetch.h"

namespace moldau::api {
namespace {

void put_share_status(const Status& status, int16_t& code, std::optional<std::string_view>& message) {
  if (status) return;
  code = static_cast<int16_t>(status.error().code);
  if (!status.error().message.empty()) message = status.error().message;
}

template <class Response>
auto& add_share_result(Response& response, const TopicPartition& id, const Status& status) {
  auto& topics = response.responses;
  if (topics.empty() || topics.back().topic_id != id.topic_id) topics.emplace_back().topic_id = id.topic_id;
  auto& data = topics.back().partitions.emplace_back();
  data.partition_index = id.partition.value;
  put_share_status(status, data.error_code, data.error_message);
  return data;
}

template <class Response>
void add_share_leaders(const Services& services, Call& call, Response& response) {
  const ClusterImage& image = services.image(call.lane());
  std::set<BrokerId> leaders;
  for (auto& topic : response.responses) {
    for (auto& data : topic.partitions) {
      if (!tells_leader(data.error_code)) continue;
      data.current_leader = {kNoBroker.value, kNoLeaderEpoch.value};  // the default would name broker 0
      if (!is_cut_off(services))
        set_current_leader(image, {topic.topic_id, PartitionId(data.partition_index)}, data, leaders);
    }
  }
  add_node_endpoints(image, call.client().listener, leaders, response);
}

}  // namespace

void reply_to_share_fetch(Services& services, Call& call, SharePartitionResults results,
                          int32_t lock_duration_ms) {
  constexpr int64_t kResponseBytes = 16, kPartitionBytes = 40;  // approximately, without records
  protocol::ShareFetchResponse response;
  response.acquisition_lock_timeout_ms = lock_duration_ms;
  std::vector<io::FileRange> ranges;
  int64_t bytes = kResponseBytes;
  for (auto& [id, result] : results) {
    ports::ShareFetched& fetched = result.fetched;
    auto& data = add_share_result(response, id, fetched.status);
    put_share_status(result.acknowledged, data.acknowledge_error_code, data.acknowledge_error_message);
    data.acquired_records.reserve(fetched.acquired.size());
    for (const AcquiredRange& range : fetched.acquired)
      data.acquired_records.push_back({range.first.value, range.last.value, range.delivery_count});
    const auto length = static_cast<uint32_t>(fetched.records.length);
    bytes += kPartitionBytes + length;
    if (length == 0) continue;
    pruned_fetch_counters(services, call.lane()).answered(id, length, false);
    if (services.topic_uses)
      services.topic_uses->note(audit::Kind::kRead, call, id.topic_id, call.lane(),
                                services.image(call.lane()));
    if (fetched.copy.empty()) {
      data.records = protocol::Records::external(ranges.size(), length);
      ranges.push_back(std::move(fetched.records));
    } else {
      data.records = protocol::Records(Bytes(fetched.copy).first(length));
    }
  }
  add_share_leaders(services, call, response);
  if (call.quotas() && !call.is_throttled()) charge_share_fetch(call, bytes);
  call.reply(response, std::move(ranges));
}

void reply_to_share_acknowledge(const Services& services, Call& call, const SharePartitionResults& results,
                                int32_t lock_duration_ms) {
  protocol::ShareAcknowledgeResponse response;
  response.acquisition_lock_timeout_ms = lock_duration_ms;
  for (const auto& [id, result] : results) add_share_result(response, id, result.acknowledged);
  add_share_leaders(services, call, response);
  call.reply(response);
}

}  // namespace moldau::api
