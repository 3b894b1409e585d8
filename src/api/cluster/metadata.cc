#include "api/cluster/metadata.h"

#include <algorithm>
#include <set>

#include "api/access.h"
#include "api/cluster/partition_view.h"
#include "api/services.h"
#include "metadata/topic_names.h"
#include "protocol/messages/metadata.h"

namespace moldau::api {
namespace {

using protocol::MetadataRequest;
using protocol::MetadataResponse;
using MetadataPartition = MetadataResponse::MetadataResponsePartition;
using MetadataTopic = MetadataResponse::MetadataResponseTopic;

// The topics that a request asks for, each once, in its order.
struct Wanted {
  bool all = false;
  std::vector<std::string_view> names;  // views into the frame
  std::vector<Uuid> ids;
  bool by_id = false;                 // the request has an id, so its names don't count
  std::vector<MetadataTopic> denied;  // taken out of `names` and `ids`
};

// How one request wants to be answered.
struct Manner {
  Manner(const Services& services, const Call& call, const MetadataRequest& request)
      : access(services, call),
        version(call.version()),
        listener(call.client().listener),
        topic_operations(version >= 8 && request.include_topic_authorized_operations),
        cluster_operations(version >= 8 && version <= 10 && request.include_cluster_authorized_operations) {}

  Access access;
  int16_t version;
  std::string listener;  // the one that the client came through
  bool topic_operations;
  bool cluster_operations;
};

bool asks_for_all(const MetadataRequest& request, int16_t version) {
  return !request.topics || (version == 0 && request.topics->empty());
}

// Names are null, and ids not zero, from version 12 on only, and one of the two is there.
bool is_valid(const MetadataRequest& request, int16_t version) {
  if (!request.topics) return true;
  const bool by_id = version >= 12 && std::ranges::any_of(*request.topics, [](const auto& topic) {
                       return !topic.topic_id.is_zero();
                     });
  return by_id || std::ranges::all_of(*request.topics, [](const auto& topic) {
           return topic.name && topic.topic_id.is_zero();
         });
}

Wanted wanted(const MetadataRequest& request, int16_t version) {
  Wanted wanted;
  wanted.all = asks_for_all(request, version);
  if (wanted.all) return wanted;
  std::set<std::string_view> names;
  std::set<Uuid> ids;
  for (const auto& topic : *request.topics) {
    if (!topic.topic_id.is_zero() && ids.insert(topic.topic_id).second) wanted.ids.push_back(topic.topic_id);
    if (topic.name && names.insert(*topic.name).second) wanted.names.push_back(*topic.name);
  }
  wanted.by_id = !wanted.ids.empty();
  return wanted;
}

// Takes out the topics that the client may not describe, and those that it would create but may not. The result for a name
// does not depend on whether a forbidden topic exists, and the result for an id has no name.
void take_denied(Wanted& wanted, const ClusterImage& image, const Access& access, bool creates) {
  using enum AclOperation;
  const auto deny = [&](std::optional<std::string_view> name, const Uuid& id, bool is_internal) {
    MetadataTopic& topic = wanted.denied.emplace_back();
    topic.error_code = static_cast<int16_t>(ErrorCode::kTopicAuthorizationFailed);
    topic.name = name;
    topic.topic_id = id;
    topic.is_internal = is_internal;
    return true;
  };
  std::erase_if(wanted.ids, [&](const Uuid& id) {
    const TopicImage* known = image.topic(id);
    return known && !access.allows(kDescribe, ResourceType::kTopic, known->name) &&
           deny(std::nullopt, id, false);
  });
  if (wanted.by_id) return;
  std::erase_if(wanted.names, [&](std::string_view name) {
    if (!access.allows(kDescribe, ResourceType::kTopic, name)) return deny(name, {}, false);
    if (!creates || image.topic(name) || access.allows_on_cluster_quietly(kCreate)) return false;
    return !access.allows(kCreate, ResourceType::kTopic, name) && deny(name, {}, is_internal_topic(name));
  });
}

std::vector<std::string_view> missing(const Wanted& wanted, const ClusterImage& image) {
  std::vector<std::string_view> missing;
  if (wanted.by_id) return missing;
  std::ranges::copy_if(wanted.names, std::back_inserter(missing),
                       [&](std::string_view name) { return !image.topic(name); });
  return missing;
}

// Version 0 knows no replicas that are down: they are left out, and the partition says so.
std::vector<int32_t> available(const ClusterImage& image, const ReplicaList& replicas,
                               std::string_view listener) {
  std::vector<int32_t> available;
  std::ranges::copy_if(replicas.raw(), std::back_inserter(available),
                       [&](int32_t id) { return is_available(image, BrokerId(id), listener); });
  return available;
}

ErrorCode error_of(const ClusterImage& image, const PartitionRegistration& registered,
                   const MetadataPartition& partition, int16_t version) {
  if (partition.leader_id < 0) {
    const bool listener_missing = image.broker(registered.leader) && version >= 6;
    return listener_missing ? ErrorCode::kListenerNotFound : ErrorCode::kLeaderNotAvailable;
  }
  const bool complete = partition.replica_nodes.size() == registered.replicas.size() &&
                        partition.isr_nodes.size() == registered.isr.size();
  return complete ? ErrorCode::kNone : ErrorCode::kReplicaNotAvailable;
}

MetadataPartition describe(const ClusterImage& image, PartitionId index,
                           const PartitionRegistration& registered, const Manner& manner) {
  MetadataPartition partition;
  partition.partition_index = index.value;
  partition.leader_id = visible_leader(image, registered, manner.listener).value;
  partition.leader_epoch = registered.leader_epoch.value;
  if (manner.version == 0) {
    partition.replica_nodes = available(image, registered.replicas, manner.listener);
    partition.isr_nodes = available(image, registered.isr, manner.listener);
  } else {
    partition.replica_nodes = registered.replicas.to_vector();
    partition.isr_nodes = registered.isr.to_vector();
  }
  if (manner.version >= 5) partition.offline_replicas = offline_replicas(image, registered, manner.listener);
  partition.error_code = static_cast<int16_t>(error_of(image, registered, partition, manner.version));
  return partition;
}

void add_topic(MetadataResponse& response, const ClusterImage& image, const TopicImage& known,
               const Manner& manner) {
  MetadataTopic& topic = response.topics.emplace_back();
  topic.name = known.name;
  topic.topic_id = known.id;
  topic.is_internal = is_internal_topic(known.name);
  if (manner.topic_operations) topic.topic_authorized_operations = manner.access.topic_operations(known.name);
  topic.partitions.reserve(known.partitions.size());
  known.partitions.for_each([&](PartitionId index, const PartitionRegistration& registered) {
    topic.partitions.push_back(describe(image, index, registered, manner));
  });
}

void add_missing(MetadataResponse& response, std::string_view name, const Manner& manner) {
  MetadataTopic& topic = response.topics.emplace_back();
  topic.name = name;
  topic.is_internal = is_internal_topic(name);
  if (manner.topic_operations) topic.topic_authorized_operations = manner.access.topic_operations(name);
  topic.error_code = static_cast<int16_t>(is_legal_topic_name(name) ? ErrorCode::kUnknownTopicOrPartition
                                                                    : ErrorCode::kInvalidTopicException);
}

// Kafka's order: unknown ids, then what exists, then what doesn't.
void add_topics(MetadataResponse& response, const ClusterImage& image, const Wanted& wanted,
                const Manner& manner) {
  if (wanted.all) {
    image.topic_ids().for_each([&](const std::string& name, const Uuid& id) {
      if (manner.access.allows_quietly(AclOperation::kDescribe, ResourceType::kTopic, name))
        add_topic(response, image, *image.topic(id), manner);
    });
    return;
  }
  for (const Uuid& id : wanted.ids) {
    if (image.topic(id)) continue;
    MetadataTopic& topic = response.topics.emplace_back();
    topic.error_code = static_cast<int16_t>(ErrorCode::kUnknownTopicId);
    topic.name.reset();
    topic.topic_id = id;
  }
  for (const Uuid& id : wanted.ids) {
    if (const TopicImage* known = image.topic(id)) add_topic(response, image, *known, manner);
  }
  if (wanted.by_id) return;
  for (std::string_view name : wanted.names) {
    if (const TopicImage* known = image.topic(name)) add_topic(response, image, *known, manner);
  }
  for (std::string_view name : wanted.names) {
    if (!image.topic(name)) add_missing(response, name, manner);
  }
}

// Brokers that are fenced, or that the client's listener doesn't lead to, are left out. Any unfenced broker
// passes as the controller: requests for it may be sent to all of them.
void add_brokers(MetadataResponse& response, const ClusterImage& image, std::string_view listener,
                 io::Random& random) {
  std::vector<int32_t> unfenced;
  image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    if (broker.fenced) return;
    unfenced.push_back(id.value);
    const RegisteredListener* at = broker.listener(listener);
    if (!at) return;
    auto& node = response.brokers.emplace_back();
    node.node_id = id.value;
    node.host = at->host;
    node.port = at->port;
    if (broker.rack) node.rack = *broker.rack;
  });
  if (!unfenced.empty()) response.controller_id = unfenced[random.below(unfenced.size())];
}

void answer(Services& services, Call& call, const Wanted& wanted, const Manner& manner) {
  const ClusterImage& image = services.image(call.lane());
  MetadataResponse response;
  response.cluster_id = services.cluster_id(call.lane());
  add_brokers(response, image, manner.listener, services.runtime.random());
  add_topics(response, image, wanted, manner);
  response.topics.insert(response.topics.end(), wanted.denied.begin(), wanted.denied.end());
  if (manner.cluster_operations) response.cluster_authorized_operations = manner.access.cluster_operations();
  call.reply(response);
}

// From version 12 on, where a null name as such is legal, Kafka trips over one without an id.
void refuse(Call& call, const MetadataRequest& request) {
  call.refuse(request, {call.version() < 12 ? ErrorCode::kInvalidRequest : ErrorCode::kUnknownServerError});
}

// Each topic once, however many clients ask for it meanwhile.
void create_behind(Services& services, const Call& call, const std::vector<std::string_view>& absent) {
  io::Lane& lane = call.lane();
  auto& underway = services.being_created[static_cast<size_t>(lane.index())];
  std::vector<std::string> names;
  for (std::string_view name : absent) {
    if (is_legal_topic_name(name) && underway.emplace(name).second) names.emplace_back(name);
  }
  if (names.empty()) return;
  const std::vector<std::string_view> views(names.begin(), names.end());
  create_missing_topics(services, call.context(), views, [&underway, names = std::move(names)] {
    for (const std::string& name : names) underway.erase(name);
  });
}

}  // namespace

void handle_metadata(Services& services, Call call) {
  const auto request = call.decode<MetadataRequest>();
  if (!request) return;
  if (!is_valid(*request, call.version())) return refuse(call, *request);
  Wanted asked = wanted(*request, call.version());
  const Manner manner(services, call, *request);
  const bool creates = services.auto_create.enabled && request->allow_auto_topic_creation;
  if (manner.access.has_authorizer()) take_denied(asked, services.image(call.lane()), manner.access, creates);
  if (creates) create_behind(services, call, missing(asked, services.image(call.lane())));
  answer(services, call, asked, manner);
}

}  // namespace moldau::api
