#include "api/groups/find_coordinator.h"

#include <algorithm>

#include "api/access.h"
#include "api/cluster/outdated_lookups.h"
#include "api/services.h"
#include "api/share_state/share_state.h"
#include "api/waiting_call.h"
#include "metadata/topic_names.h"
#include "protocol/messages/find_coordinator.h"

namespace moldau::api {
namespace {

using protocol::FindCoordinatorRequest;
using protocol::FindCoordinatorResponse;

constexpr int8_t kShareKeyType = 2;
constexpr int16_t kFirstWithSeveralKeys = 4;  // KIP-699
constexpr int16_t kFirstWithShareKeys = 6;
constexpr Duration kCreationWait = std::chrono::seconds(5);

struct Found {
  ErrorCode error = ErrorCode::kNone;
  BrokerId node = kNoBroker;
  const RegisteredListener* at = nullptr;
};

// A type of key that has a coordinator.
struct KeyType {
  int8_t id;
  ResourceType resource;  // the client needs DESCRIBE on the key
  std::string_view topic;
  PartitionId (*partition_for)(const Services&, const io::Lane&, const TopicImage&, std::string_view key);
};

constexpr KeyType kKeyTypes[] = {
    {0, ResourceType::kGroup, kConsumerOffsetsTopic,
     [](const Services& s, const io::Lane& lane, const TopicImage& topic, std::string_view key) {
       return s.broker->groups.partition_for(lane, topic, key);
     }},
    {1, ResourceType::kTransactionalId, kTransactionStateTopic,
     [](const Services& s, const io::Lane& lane, const TopicImage& topic, std::string_view key) {
       return s.broker->transactions.partition_for(lane, topic, key);
     }},
    {kShareKeyType, ResourceType::kCluster, kShareGroupStateTopic,
     [](const Services& s, const io::Lane& lane, const TopicImage& topic, std::string_view key) {
       return s.broker->share_coordinator.partition_for(lane, topic, *canonical_share_key(key));
     }},
};

struct CoordinatorKey {
  std::string text;
  ErrorCode denial = ErrorCode::kNone;
};

// `type` is null if it is unknown. Then every key is denied.
CoordinatorKey authorized_key(const Access& access, const KeyType* type, std::string_view key) {
  if (!type) return {std::string(key), ErrorCode::kInvalidRequest};
  if (type->id == kShareKeyType)  // the request as a whole was authorized
    return {std::string(key), canonical_share_key(key) ? ErrorCode::kNone : ErrorCode::kInvalidRequest};
  const bool allowed = access.allows(AclOperation::kDescribe, type->resource, key);
  return {std::string(key), allowed ? ErrorCode::kNone : denial(type->resource).code};
}

Found find(const Services& services, const Call& call, const KeyType* type, const CoordinatorKey& key) {
  if (key.denial != ErrorCode::kNone) return {key.denial};
  const Found unavailable{ErrorCode::kCoordinatorNotAvailable};
  const ClusterImage& image = services.image(call.lane());
  const TopicImage* topic = image.topic(type->topic);
  if (!topic || topic->partitions.empty()) return unavailable;
  const PartitionId index = type->partition_for(services, call.lane(), *topic, key.text);
  const PartitionRegistration* partition = topic->partition(index);
  const BrokerRegistration* broker = partition ? image.broker(partition->leader) : nullptr;
  if (!broker || broker->fenced) return unavailable;
  const RegisteredListener* at = broker->listener(call.client().listener);
  return at ? Found{ErrorCode::kNone, partition->leader, at} : unavailable;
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

void answer(Services& services, Call& call, const KeyType* type, const std::vector<CoordinatorKey>& keys) {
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
  if (!request || send_away_if_cut_off(services, call)) return;
  const KeyType* type = std::ranges::find(kKeyTypes, request->key_type, &KeyType::id);
  if (type == std::end(kKeyTypes) || (type->id == kShareKeyType && call.version() < kFirstWithShareKeys))
    type = nullptr;
  if (request->key_type == kShareKeyType && call.version() >= kFirstWithShareKeys &&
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
  if (!any_allowed || services.image(lane).topic(type->topic)) return answer(services, call, type, keys);

  auto respond = [&services, type, keys = std::move(keys)](Call& open) {
    answer(services, open, type, keys);
  };
  auto waiting = WaitingCall::start(std::move(call), kCreationWait, respond);
  create_missing_topics(services, {.lane = &lane}, {type->topic}, [waiting, respond = std::move(respond)] {
    if (Call* open = waiting->settle()) respond(*open);
  });
}

}  // namespace moldau::api
