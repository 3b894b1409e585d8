#include "api/groups/find_coordinator.h"

#include <algorithm>

#include "api/access.h"
#include "api/services.h"
#include "api/waiting_call.h"
#include "metadata/topic_names.h"
#include "protocol/messages/find_coordinator.h"

namespace moldau::api {
namespace {

using protocol::FindCoordinatorRequest;
using protocol::FindCoordinatorResponse;

enum class KeyType : int8_t { kGroup = 0, kTransaction = 1, kShare = 2 };

constexpr int16_t kFirstWithSeveralKeys = 4;  // KIP-699
constexpr int16_t kFirstWithShareKeys = 6;
constexpr Duration kCreationWait = std::chrono::seconds(5);

struct Found {
  ErrorCode error = ErrorCode::kNone;
  BrokerId node = kNoBroker;
  const RegisteredListener* at = nullptr;
};

// Empty: this type of key has no coordinator now.
std::string_view coordinator_topic(const Services& services, const io::Lane& lane, int8_t type) {
  if (type == static_cast<int8_t>(KeyType::kGroup)) return kConsumerOffsetsTopic;
  if (type == static_cast<int8_t>(KeyType::kTransaction) && services.broker->transactions.available(lane))
    return kTransactionStateTopic;
  return {};
}

Found find_leader(const Services& services, const Call& call, int8_t type, std::string_view key) {
  const Found unavailable{ErrorCode::kCoordinatorNotAvailable};
  const ClusterImage& image = services.image(call.lane());
  const TopicImage* topic = image.topic(coordinator_topic(services, call.lane(), type));
  if (!topic || topic->partitions.empty()) return unavailable;
  const PartitionId index = type == static_cast<int8_t>(KeyType::kGroup)
                                ? services.broker->groups.partition_for(call.lane(), *topic, key)
                                : services.broker->transactions.partition_for(call.lane(), *topic, key);
  const PartitionRegistration* partition = topic->partition(index);
  const BrokerRegistration* broker = partition ? image.broker(partition->leader) : nullptr;
  if (!broker || broker->fenced) return unavailable;
  const RegisteredListener* at = broker->listener(call.client().listener);
  return at ? Found{ErrorCode::kNone, partition->leader, at} : unavailable;
}

struct CoordinatorKey {
  std::string text;
  ErrorCode denial = ErrorCode::kNone;
};

CoordinatorKey authorized_key(const Access& access, int8_t type, std::string_view key) {
  const bool is_group = type == static_cast<int8_t>(KeyType::kGroup);
  if (!is_group && type != static_cast<int8_t>(KeyType::kTransaction)) return {std::string(key)};
  const ResourceType resource = is_group ? ResourceType::kGroup : ResourceType::kTransactionalId;
  return {std::string(key),
          access.allows(AclOperation::kDescribe, resource, key) ? ErrorCode::kNone : denial(resource).code};
}

Found find(const Services& services, const Call& call, int8_t type, const CoordinatorKey& key) {
  if (key.denial != ErrorCode::kNone) return {key.denial};
  switch (static_cast<KeyType>(type)) {
    case KeyType::kGroup:
    case KeyType::kTransaction: return find_leader(services, call, type, key.text);
    default: return {ErrorCode::kInvalidRequest};
  }
}

// Whatever has a node, a host, a port and an error.
template <class Place>
void fill(Place& place, const Found& found) {
  place.error_code = static_cast<int16_t>(found.error);
  place.node_id = found.node.value;
  place.port = -1;
  if (!found.at) return;
  place.host = found.at->host;
  place.port = found.at->port;
}

void answer(Services& services, Call& call, int8_t type, const std::vector<CoordinatorKey>& keys) {
  FindCoordinatorResponse response;
  if (call.version() < kFirstWithSeveralKeys) {
    fill(response, find(services, call, type, keys.front()));
    response.error_message = error_name(static_cast<ErrorCode>(response.error_code));
  } else {
    for (const CoordinatorKey& key : keys) {
      auto& place = response.coordinators.emplace_back();
      place.key = key.text;
      fill(place, find(services, call, type, key));
    }
  }
  call.reply(response);
}

}  // namespace

void handle_find_coordinator(Services& services, Call call) {
  const auto request = call.decode<FindCoordinatorRequest>();
  if (!request) return;
  const int8_t type = request->key_type;
  if (type == static_cast<int8_t>(KeyType::kShare) && call.version() >= kFirstWithShareKeys &&
      !require(services, call, AclOperation::kClusterAction, ResourceType::kCluster, kClusterResource))
    return;
  const Access access(services, call);
  std::vector<CoordinatorKey> keys;
  if (call.version() < kFirstWithSeveralKeys) keys.push_back(authorized_key(access, type, request->key));
  for (const std::string_view key : request->coordinator_keys)
    keys.push_back(authorized_key(access, type, key));
  // The internal topic is created in this broker's name, and only for a client that may use it.
  const bool any_allowed = std::ranges::find(keys, ErrorCode::kNone, &CoordinatorKey::denial) != keys.end();
  io::Lane& lane = call.lane();
  const std::string_view topic = coordinator_topic(services, lane, type);
  if (topic.empty() || !any_allowed || services.image(lane).topic(topic))
    return answer(services, call, type, keys);

  auto respond = [&services, type, keys = std::move(keys)](Call& open) {
    answer(services, open, type, keys);
  };
  auto waiting = WaitingCall::start(std::move(call), kCreationWait, respond);
  create_missing_topics(services, {.lane = &lane}, {topic}, [waiting, respond = std::move(respond)] {
    if (Call* open = waiting->settle()) respond(*open);
  });
}

}  // namespace moldau::api
