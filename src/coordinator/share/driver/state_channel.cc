#include "coordinator/share/driver/state_channel.h"

#include <fmt/format.h>

#include <set>

#include "base/backoff.h"
#include "base/quote.h"
#include "base/simulation_hooks.h"
#include "metadata/topic_names.h"
#include "protocol/messages/delete_share_group_state.h"
#include "protocol/messages/initialize_share_group_state.h"
#include "protocol/messages/read_share_group_state.h"
#include "protocol/messages/read_share_group_state_summary.h"
#include "protocol/messages/write_share_group_state.h"

namespace moldau::share_state {
namespace {

// Longer than the default broker session, so that a call outlasts a coordinator's crash.
constexpr Duration kStateCallTimeout = std::chrono::seconds(15);
constexpr Backoff kStateBackoff{std::chrono::milliseconds(10), std::chrono::milliseconds(500)};
// With the largest windows, a message then has 50 MB.
constexpr size_t kMaxCallsPerRequest = 250;

using StateResults = std::vector<Result<ShareState>>;

// Kafka does not keep the request's order.
template <class Response>
StateResults results_in_order(const std::map<TopicPartition, size_t>& positions, const Response& response) {
  StateResults results(positions.size(), fail(ErrorCode::kUnknownServerError));
  for (const auto& topic : response.results) {
    for (const auto& partition : topic.partitions) {
      const auto at = positions.find({topic.topic_id, PartitionId(partition.partition)});
      if (at == positions.end()) continue;
      if (partition.error_code == 0)
        results[at->second] = from_wire_state(partition);
      else
        results[at->second] = fail(static_cast<ErrorCode>(partition.error_code),
                                   std::string(partition.error_message.value_or("")));
    }
  }
  return results;
}

template <class Request>
void send_state_as(ports::Peer& peer, const ShareStateRequest& request, Duration timeout,
                   ports::ShareCoordinatorPort::Done done) {
  std::map<TopicPartition, size_t> positions;
  for (size_t i = 0; i < request.parts.size(); ++i) positions.emplace(request.parts[i].partition, i);
  ports::Kept<Request> wire;
  wire.message.group_id = wire.arena.keep(request.group);
  auto& topics = wire.message.topics;
  for (const auto& [id, position] : positions) {
    if (topics.empty() || topics.back().topic_id != id.topic_id) topics.emplace_back().topic_id = id.topic_id;
    auto& partition = topics.back().partitions.emplace_back();
    partition.partition = id.partition.value;
    to_wire_state(request.parts[position].state, partition);
  }
  ports::ask<Request>(peer, std::move(wire), timeout,
                      [positions = std::move(positions), done = std::move(done)](
                          const Result<ports::Replied<typename Request::Response>>& reply) mutable {
                        done(reply ? results_in_order(positions, reply->message)
                                   : StateResults(positions.size(),
                                                  fail(ErrorCode::kNetworkException, reply.error().message)));
                      });
}

auto state_sender_for(ShareStateAction action) {
  switch (action) {
    case ShareStateAction::kInitialize: return &send_state_as<protocol::InitializeShareGroupStateRequest>;
    case ShareStateAction::kRead: return &send_state_as<protocol::ReadShareGroupStateRequest>;
    case ShareStateAction::kWrite: return &send_state_as<protocol::WriteShareGroupStateRequest>;
    case ShareStateAction::kDelete: return &send_state_as<protocol::DeleteShareGroupStateRequest>;
    case ShareStateAction::kReadSummary: break;
  }
  return &send_state_as<protocol::ReadShareGroupStateSummaryRequest>;
}

}  // namespace

StateChannel::StateChannel(const ChannelParts& parts, ports::ShareCoordinatorPort& local, StateCounts& counts,
                           std::function<void()> on_missing_topic)
    : LeaderChannel(parts, fmt::format("Persister-client-{}", parts.self.value)),
      local_(local),
      counts_(counts),
      on_missing_topic_(std::move(on_missing_topic)) {}

void StateChannel::start(StateCall call) {
  call.deadline = parts().lane.clock().now() + kStateCallTimeout;
  submit(std::make_shared<StateCall>(std::move(call)));
}

std::expected<ItemDestination, ErrorCode> StateChannel::destination_of(const Call& call) const {
  const TopicImage* topic = image().topic(kShareGroupStateTopic);
  if (!topic) on_missing_topic_();
  if (!topic || topic->partitions.empty()) return std::unexpected(ErrorCode::kCoordinatorNotAvailable);
  const std::string key = share_coordinator_key(call->key.group, call->key.partition);
  const PartitionRegistration* partition = topic->partition(local_.partition_for(parts().lane, *topic, key));
  if (!partition) return std::unexpected(ErrorCode::kCoordinatorNotAvailable);
  return destination(*topic, *partition);
}

// A response has one result for each partition. The calls for one share partition keep their order.
std::vector<StateChannel::Call> StateChannel::take(std::deque<Call>& queue) const {
  const StateCall& first = *queue.front();
  const size_t count =
      std::min(queue.size(), internal_limit("share state calls per request", kMaxCallsPerRequest));
  const auto end = queue.begin() + static_cast<ptrdiff_t>(count);
  std::vector<Call> calls;
  std::set<TopicPartition> seen;
  for (auto at = queue.begin(); at != end; ++at) {
    const StateCall& call = **at;
    if (call.key.group == first.key.group && seen.insert(call.key.partition).second &&
        call.action == first.action)
      calls.push_back(std::exchange(*at, nullptr));
  }
  queue.erase(std::remove(queue.begin(), end, nullptr), end);
  return calls;
}

void StateChannel::send(ports::Peer* peer, const std::vector<Call>& calls, ErrorsDone done) {
  // The queue of a broker that does not respond must not take a request timeout for each of its requests.
  const Instant now = parts().lane.clock().now();
  if (std::ranges::all_of(calls, [now](const Call& call) { return call->deadline <= now; }))
    return deferred(std::move(done))(std::vector(calls.size(), ErrorCode::kRequestTimedOut));
  ShareStateRequest request{calls.front()->action, calls.front()->key.group};
  request.parts.reserve(calls.size());
  for (const Call& call : calls) request.parts.push_back({call->key.partition, call->given});
  if (!peer) done = deferred(std::move(done));
  auto on_results = [calls, done = std::move(done)](StateResults results) mutable {
    std::vector errors(calls.size(), ErrorCode::kNone);
    for (size_t i = 0; i < calls.size(); ++i) {
      if (!results.at(i)) errors[i] = results[i].error().code;
      calls[i]->result = std::move(results[i]);
    }
    done(std::move(errors));
  };
  if (peer)
    return state_sender_for(request.action)(*peer, request, parts().request_timeout, std::move(on_results));
  local_.execute(parts().lane, std::move(request), std::move(on_results));
}

bool StateChannel::should_retry(const StateCall& call, ErrorCode error) const {
  switch (error) {
    case ErrorCode::kCoordinatorNotAvailable:
    case ErrorCode::kCoordinatorLoadInProgress:
    case ErrorCode::kNotCoordinator:
    case ErrorCode::kLeaderNotAvailable:
    case ErrorCode::kNetworkException:
    case ErrorCode::kRequestTimedOut: return true;
    // The coordinator may not know a new partition yet.
    case ErrorCode::kUnknownTopicOrPartition: return image().partition(call.key.partition) != nullptr;
    default: return false;
  }
}

void StateChannel::on_result(Call call, ErrorCode error) {
  if (!should_retry(*call, error)) {
    ASSERT(error == (call->result ? ErrorCode::kNone : call->result.error().code),
           "only a response ends a call early");
    return std::exchange(call->done, nullptr)(std::move(call->result));
  }
  if (const auto delay =
          kStateBackoff.delay_before(call->deadline, call->failures++, parts().lane.clock().now())) {
    ++counts_.client_retries;
    return submit_after(*delay, std::move(call));
  }
  ++counts_.client_timeouts;
  std::string message =
      fmt::format("the share coordinator of {} is not available: {}",
                  quote(share_coordinator_key(call->key.group, call->key.partition)), error_name(error));
  parts().logger.limited(io::Level::kWarn, "coordinator", message);
  std::exchange(call->done, nullptr)(fail(ErrorCode::kCoordinatorNotAvailable, std::move(message)));
}

}  // namespace moldau::share_state
