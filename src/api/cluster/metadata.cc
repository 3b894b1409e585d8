#include "api/cluster/metadata.h"

#include <algorithm>
#include <set>

#include "api/access.h"
#include "api/cluster/outdated_lookups.h"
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

constexpr Duration kFencingCheck = std::chrono::milliseconds(5);  // while responses are held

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

// Whether `test` is true for a partition of a topic that the request names.
template <class Test>
bool any_named_partition(const Wanted& wanted, const ClusterImage& image, const Test& test) {
  const auto any_in = [&](const auto& name_or_id) {
    bool found = false;
    if (const TopicImage* topic = image.topic(name_or_id))
      topic->partitions.for_each(
          [&](PartitionId, const PartitionRegistration& partition) { found = found || test(partition); });
    return found;
  };
  return wanted.by_id ? std::ranges::any_of(wanted.ids, any_in) : std::ranges::any_of(wanted.names, any_in);
}

HeldMetadata& held_on(Services& services, const io::Lane& lane) {
  return services.held_metadata[static_cast<size_t>(lane.index())];
}

bool names_lost_leader(Services& services, const io::Lane& lane, const Wanted& wanted) {
  const ClusterImage& image = services.image(lane);
  return std::ranges::any_of(
      held_on(services, lane).lost.awaited(image, lane.clock().now()), [&](BrokerId id) {
        return any_named_partition(wanted, image,
                                   [id](const auto& partition) { return partition.leader == id; });
      });
}

// `deadline` keeps one loss after another from adding up.
void release_when_fenced(Services& services, io::Lane& lane, Instant deadline) {
  HeldMetadata& held = held_on(services, lane);
  held.timer = lane.after(kFencingCheck, [&services, &lane, &held, deadline] {
    const Instant now = lane.clock().now();
    if (now < deadline && !held.lost.awaited(services.image(lane), now).empty())
      return release_when_fenced(services, lane, deadline);
    for (io::Task& respond : std::exchange(held.responses, {})) respond();
  });
}

void hold(Services& services, io::Lane& lane, io::Task respond) {
  HeldMetadata& held = held_on(services, lane);
  held.responses.push_back(std::move(respond));
  if (held.responses.size() == 1)
    release_when_fenced(services, lane, lane.clock().now() + LostLeaders::kAwaited);
}

// The fenced brokers that the response lists. To the client, they look like brokers whose log directories are offline.
// Version 0 cannot express that.
std::vector<BrokerId> still_listed(Services& services, const Call& call, const Wanted& wanted) {
  if (call.version() == 0) return {};
  const ClusterImage& image = services.image(call.lane());
  std::vector<BrokerId> listed = held_on(services, call.lane()).lost.listed(image, call.lane().clock().now());
  std::erase_if(listed, [&](BrokerId id) {
    return !any_named_partition(wanted, image,
                                [id](const auto& partition) { return partition.replicas.contains(id); });
  });
  return listed;
}

// Brokers that are fenced, or that the client's listener doesn't lead to, are left out. Any unfenced broker
// passes as the controller: requests for it may be sent to all of them.
void add_brokers(MetadataResponse& response, const ClusterImage& image, std::string_view listener,
                 const std::vector<BrokerId>& listed_if_fenced, io::Random& random) {
  std::vector<int32_t> unfenced;
  image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    if (broker.fenced && std::ranges::count(listed_if_fenced, id) == 0) return;
    if (!broker.fenced) unfenced.push_back(id.value);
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
  add_brokers(response, image, manner.listener, still_listed(services, call, wanted),
              services.runtime.random());
  // All are fenced, as when the last broker stops. After an empty list, librdkafka never returns to its bootstrap servers.
  if (response.brokers.empty())
    add_brokers(response, image, manner.listener, {services.node.id}, services.runtime.random());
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
  auto request = call.decode<MetadataRequest>();
  if (!request || send_away_if_cut_off(services, call)) return;
  if (!is_valid(*request, call.version())) return refuse(call, *request);
  Wanted asked = wanted(*request, call.version());
  const Manner manner(services, call, *request);
  const bool creates = services.auto_create.enabled && request->allow_auto_topic_creation;
  if (manner.access.has_authorizer()) take_denied(asked, services.image(call.lane()), manner.access, creates);
  if (creates) create_behind(services, call, missing(asked, services.image(call.lane())));
  io::Lane& lane = call.lane();
  if (!names_lost_leader(services, lane, asked)) return answer(services, call, asked, manner);
  hold(
      services, lane,
      [&services, call = std::move(call), request = std::move(*request), asked = std::move(asked)]() mutable {
        answer(services, call, asked, Manner(services, call, request));
      });
}

void note_lost_leader(Services& services, const io::Lane& lane, BrokerId leader) {
  ASSERT(lane.inside());
  held_on(services, lane).lost.on_lost(leader, services.image(lane), lane.clock().now());
}

}  // namespace moldau::api
