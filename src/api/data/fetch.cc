#include "api/data/fetch.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "api/access.h"
#include "api/data/current_leader.h"
#include "api/services.h"
#include "api/throttling.h"
#include "metadata/topic_names.h"
#include "protocol/messages/fetch.h"

namespace moldau::api {
namespace {

using protocol::FetchRequest;
using protocol::FetchResponse;

constexpr int8_t kReadUncommitted = 0, kReadCommitted = 1;
// Of one answer: what else it says, and one batch that is larger by itself, must fit its 32-bit length too.
constexpr int32_t kMostRecords = std::numeric_limits<int32_t>::max() - (64 << 20);
constexpr size_t kMaxUnknownInSession = 1000;  // partitions

// One fetch between its request and its answer.
struct Fetch {
  Fetch(Services& s, io::Lane& at, Call c, FetchRequest r)
      : services(s), lane(at), call(std::move(c)), request(std::move(r)), rack(request.rack_id) {}

  Services& services;
  io::Lane& lane;  // the session's; the connection's if there is none
  Call call;
  FetchRequest request;  // its texts are gone once the frame is
  std::string rack;
  std::shared_ptr<FetchSession>
      session;  // of an incremental fetch; of a full one: what will be kept, if there is room
  bool incremental = false;
  bool charged = false;                                  // to the fetch quota
  std::vector<FetchSession::Positions::iterator> asked;  // in the order of the session's positions
  std::vector<ports::FetchOutcome> outcomes;             // likewise
  std::vector<uint32_t> sent;                            // which of the asked went to the port
  std::vector<Uuid> topics;                              // of those
  std::vector<uint32_t> told;     // which are answered first: those, and topics that were replaced
  std::vector<uint32_t> refused;  // which are answered last: what is unknown
};

bool by_id(const Call& call) {
  return call.version() >= 13;
}

FetchResponse::PartitionData refused_data(int32_t partition, ErrorCode error) {
  FetchResponse::PartitionData data;  // with an empty list of aborted transactions, as Kafka has it
  data.partition_index = partition;
  data.error_code = static_cast<int16_t>(error);
  data.high_watermark = -1;
  data.records.emplace();
  return data;
}

// Equal names of one request share their text, so that comparing them costs nothing.
class TopicNames {
 public:
  FetchTopicName of(std::string_view name) {
    return name.empty() ? FetchTopicName() : names_.try_emplace(name, name).first->second;
  }

 private:
  absl::flat_hash_map<std::string_view, FetchTopicName> names_;
};

void put_positions(const FetchRequest& request, TopicNames& names, FetchSession& session) {
  for (const auto& topic : request.topics) {
    const FetchTopicName name = names.of(topic.topic);
    for (const auto& p : topic.partitions) {
      FetchPosition position;
      position.key = {name, topic.topic_id, p.partition};
      position.offset = p.fetch_offset;
      position.max_bytes = p.partition_max_bytes;
      position.current_leader_epoch = p.current_leader_epoch;
      position.last_fetched_epoch = p.last_fetched_epoch;
      position.log_start = p.log_start_offset;
      session.put(std::move(position));
    }
  }
}

// What a request without a session wants; kept as one if it asks for that.
std::shared_ptr<FetchSession> new_session(const Fetch& fetch) {
  auto session = std::make_shared<FetchSession>();
  session->by_topic_id = by_id(fetch.call);
  TopicNames names;
  put_positions(fetch.request, names, *session);
  return session;
}

// Continues the session that the request names.
ErrorCode continue_session(Fetch& fetch, FetchSessions& sessions) {
  const FetchRequest& request = fetch.request;
  auto session = sessions.find(request.session_id);
  if (!session) return ErrorCode::kFetchSessionIdNotFound;
  if (session->epoch != request.session_epoch || session->in_use) return ErrorCode::kInvalidFetchSessionEpoch;
  if (session->by_topic_id != by_id(fetch.call)) return ErrorCode::kFetchSessionTopicIdError;
  TopicNames names;
  put_positions(request, names, *session);
  for (const auto& topic : request.forgotten_topics_data) {
    const FetchTopicName name = names.of(topic.topic);
    for (int32_t partition : topic.partitions) session->forget({name, topic.topic_id, partition});
  }
  if (session->size() == 0) {  // the end of it: what the request names is answered for the last time
    sessions.remove(session->id);
    fetch.session = new_session(fetch);
    return ErrorCode::kNone;
  }
  session->epoch = next_session_epoch(session->epoch);
  session->last_used = fetch.lane.clock().now();
  session->in_use = true;
  fetch.session = std::move(session);
  fetch.incremental = true;
  return ErrorCode::kNone;
}

ErrorCode open_session(Fetch& fetch) {
  const FetchRequest& request = fetch.request;
  FetchSessions& sessions = fetch.services.fetch_sessions[static_cast<size_t>(fetch.lane.index())];
  const bool full = request.session_epoch == 0 || request.session_epoch == -1;
  if (!full) return continue_session(fetch, sessions);
  if (request.session_id != 0) sessions.remove(request.session_id);
  fetch.session = new_session(fetch);
  return ErrorCode::kNone;
}

// The topic that a position means, or why there is none. A session remembers the names of its ids, as Kafka
// does: what is gone is then an unknown topic, and a new topic of the same name isn't the one that is meant.
Result<const TopicImage*> find_topic(const ClusterImage& image, FetchPosition& position, bool by_topic_id) {
  const FetchKey& key = position.key;
  const bool named = !by_topic_id;
  const TopicImage* topic = named ? image.topic(key.topic.text()) : image.topic(key.topic_id);
  if (topic && topic->partition(PartitionId(key.partition))) {
    if (!named && position.known_as.empty()) position.known_as = topic->name;
    return topic;
  }
  if (topic || named) return fail(ErrorCode::kUnknownTopicOrPartition);
  if (position.known_as.empty()) return fail(ErrorCode::kUnknownTopicId);
  const TopicImage* successor = image.topic(position.known_as);
  const bool replaced = successor && successor->partition(PartitionId(key.partition));
  return fail(replaced ? ErrorCode::kInconsistentTopicId : ErrorCode::kUnknownTopicOrPartition);
}

bool is_from_replica(const FetchRequest& request) {
  return request.replica_id >= 0 || request.replica_state.replica_id >= 0;
}

ports::FetchingReplica fetching_replica(const FetchRequest& request) {
  const auto& state = request.replica_state;
  if (state.replica_id >= 0) return {BrokerId(state.replica_id), BrokerEpoch(state.replica_epoch)};
  return {BrokerId(request.replica_id)};
}

// Any negative number says that there is none.
LeaderEpoch epoch_given(int32_t epoch) {
  return epoch < 0 ? kNoLeaderEpoch : LeaderEpoch(epoch);
}

// A follower needs ClusterAction, and a consumer Read on each topic. Every request of a session is checked, since both the
// ACLs and the sender may have changed.
class FetchAccess {
 public:
  explicit FetchAccess(const Fetch& fetch)
      : access_(fetch.services, fetch.call, fetch.lane),
        image_(fetch.services.image(fetch.lane)),
        by_topic_id_(by_id(fetch.call)),
        is_follower_(is_from_replica(fetch.request)),
        allowed_(!is_follower_ || access_.allows_on_cluster(AclOperation::kClusterAction)) {}

  bool allows(const FetchPosition& position) {
    if (is_follower_ || !access_.has_authorizer()) return allowed_;
    std::string_view name = position.key.topic.text();
    if (by_topic_id_) {
      const TopicImage* topic = image_.topic(position.key.topic_id);
      name = topic ? topic->name : position.known_as;
      if (name.empty()) return true;  // UNKNOWN_TOPIC_ID
    }
    if (!last_ || (name.data() != last_->data() && name != *last_))
      allowed_ = access_.allows(AclOperation::kRead, ResourceType::kTopic, name);
    last_ = name;
    return allowed_;
  }

 private:
  const Access access_;
  const ClusterImage& image_;
  const bool by_topic_id_, is_follower_;
  bool allowed_;
  std::optional<std::string_view> last_;  // the topic that allowed_ is for
};

// Whether the sender may still fetch all partitions of an idle session. If not, the full fetch reports the denials.
bool may_stay_idle(const Fetch& fetch, const FetchSession::Rest& rest) {
  const Access access(fetch.services, fetch.call, fetch.lane);
  if (!access.has_authorizer()) return true;
  if (is_from_replica(fetch.request) != rest.of_follower) return false;
  if (rest.of_follower) return access.allows_on_cluster_quietly(AclOperation::kClusterAction);
  return std::ranges::all_of(rest.topics, [&](const auto& entry) {
    const TopicImage* topic = fetch.services.image(fetch.lane).topic(entry.first);
    return topic && access.allows_quietly(AclOperation::kRead, ResourceType::kTopic, topic->name);
  });
}

// Turns the session's positions into parts for the port; what is unknown is answered here.
std::shared_ptr<ports::FetchRequest> plan(Fetch& fetch) {
  auto plan = std::make_shared<ports::FetchRequest>();
  const FetchRequest& request = fetch.request;
  plan->max_bytes = std::min({request.max_bytes, fetch.services.fetch_limits.max_bytes, kMostRecords});
  if (fetch.call.quotas() && !is_from_replica(request))
    plan->max_bytes = std::min(plan->max_bytes, max_fetch_bytes(fetch.call));
  plan->min_bytes = std::min(request.min_bytes, plan->max_bytes);
  plan->max_wait = from_ms(std::max(request.max_wait_ms, 0));
  plan->files = fetch.services.fetch_limits.files;
  plan->client_gone = fetch.call.client().gone;
  if (is_from_replica(request)) {
    plan->replica = fetching_replica(request);
  } else {
    plan->read_committed = request.isolation_level == kReadCommitted;
    plan->any_replica = fetch.call.version() >= 11;  // whoever could be told of a follower
    if (fetch.services.fetch_limits.by_rack) plan->rack = fetch.rack;
  }
  const ClusterImage& image = fetch.services.image(fetch.lane);
  FetchAccess access(fetch);
  auto& positions = fetch.session->positions();
  for (auto it = positions.begin(); it != positions.end(); ++it) {
    const auto place = static_cast<uint32_t>(fetch.asked.size());
    fetch.asked.push_back(it);
    ports::FetchOutcome& outcome = fetch.outcomes.emplace_back();
    const Result<const TopicImage*> topic = access.allows(*it) ? find_topic(image, *it, by_id(fetch.call))
                                                               : fail(ErrorCode::kTopicAuthorizationFailed);
    if (!topic) outcome.error = topic.error().code;
    if (outcome.error == ErrorCode::kNone) {
      fetch.sent.push_back(place);
      fetch.topics.push_back((*topic)->id);
      plan->parts.push_back({{(*topic)->id, PartitionId(it->key.partition)},
                             Offset(it->offset),
                             it->max_bytes,
                             epoch_given(it->current_leader_epoch),
                             epoch_given(it->last_fetched_epoch),
                             Offset(it->log_start)});
    }
    const bool refused =
        outcome.error != ErrorCode::kNone && outcome.error != ErrorCode::kInconsistentTopicId;
    (refused ? fetch.refused : fetch.told).push_back(place);
  }
  // Kafka names unknown ids before unknown partitions.
  std::ranges::stable_partition(
      fetch.refused, [&](uint32_t i) { return fetch.outcomes[i].error == ErrorCode::kUnknownTopicId; });
  return plan;
}

// Whether an incremental answer must name the partition; remembers what the client is told.
bool is_news(FetchPosition& position, const ports::FetchOutcome& outcome) {
  bool news = outcome.records.length > 0;
  if (position.told_high_watermark != outcome.high_watermark.value) {
    news = true;
    position.told_high_watermark = outcome.high_watermark.value;
  }
  if (position.told_log_start != outcome.log_start.value) {
    news = true;
    position.told_log_start = outcome.log_start.value;
  }
  if (outcome.error != ErrorCode::kNone) {
    news = true;
    position.told_high_watermark = -1;  // told again once it is over
  }
  return news || outcome.diverging || outcome.preferred_replica;
}

// Clients of old don't look for the leader anew after an error that they don't know.
ErrorCode told_error(ErrorCode error, int16_t version) {
  return error == ErrorCode::kKafkaStorageError && version <= 5 ? ErrorCode::kNotLeaderOrFollower : error;
}

FetchResponse::PartitionData to_data(const Fetch& fetch, int32_t partition, ports::FetchOutcome& outcome,
                                     std::vector<io::FileRange>& ranges) {
  FetchResponse::PartitionData data;
  data.partition_index = partition;
  data.error_code = static_cast<int16_t>(told_error(outcome.error, fetch.call.version()));
  data.high_watermark = outcome.high_watermark.value;
  data.last_stable_offset = outcome.last_stable_offset.value;
  data.log_start_offset = outcome.log_start.value;
  if (outcome.diverging)
    data.diverging_epoch = {outcome.diverging->first.value, outcome.diverging->second.value};
  if (outcome.preferred_replica) data.preferred_read_replica = outcome.preferred_replica->value;
  if (outcome.leader && fetch.call.version() >= 16 && tells_leader(data.error_code))
    data.current_leader = {outcome.leader->id.value, outcome.leader->epoch.value};
  if (fetch.request.isolation_level == kReadCommitted && outcome.error == ErrorCode::kNone &&
      !outcome.diverging) {
    for (const auto& aborted : outcome.aborted) {
      data.aborted_transactions->push_back({aborted.producer_id.value, aborted.first_offset.value});
    }
  } else {
    data.aborted_transactions.reset();
  }
  const auto length = static_cast<uint32_t>(outcome.records.length);
  if (length > 0 && outcome.copy.empty()) {
    data.records = protocol::Records::external(ranges.size(), length);
    ranges.push_back(std::move(outcome.records));
  } else {
    data.records = protocol::Records(Bytes(outcome.copy).first(length));
  }
  return data;
}

// Partitions that exist bound a session's size. Others would let a client grow it without end, and get a huge response to
// each empty request.
bool is_worth_keeping(const Fetch& fetch) {
  return fetch.refused.size() <= kMaxUnknownInSession && std::ranges::all_of(fetch.refused, [&](uint32_t i) {
           return fetch.asked[i]->key.topic.text().size() <= kLongestTopicName;
         });
}

void keep_session(Fetch& fetch, FetchResponse& response) {
  FetchSession& session = *fetch.session;
  FetchSessions& sessions = fetch.services.fetch_sessions[static_cast<size_t>(fetch.lane.index())];
  session.in_use = false;
  if (!is_worth_keeping(fetch)) {
    if (fetch.incremental) sessions.remove(session.id);  // session id 0 tells the client
  } else if (fetch.incremental) {
    response.session_id = session.id;
  } else if (fetch.request.session_epoch == 0 && fetch.call.version() >= 7 && !*fetch.call.client().gone) {
    session.of_follower =
        is_from_replica(fetch.request) && Access(fetch.services, fetch.call, fetch.lane)
                                              .allows_on_cluster_quietly(AclOperation::kClusterAction);
    if (sessions.add(fetch.session, fetch.lane.clock().now(), fetch.services.runtime.random().next()))
      response.session_id = session.id;
  }
}

void add_leaders(const Fetch& fetch, const ClusterImage& image, FetchResponse& response) {
  std::set<BrokerId> leaders;
  for (auto& topic : response.responses) {
    for (auto& partition : topic.partitions) {
      if (!tells_leader(partition.error_code)) continue;
      if (const TopicImage* known = image.topic(topic.topic_id))
        set_current_leader(image, {known->id, PartitionId(partition.partition_index)}, partition, leaders);
    }
  }
  if (is_from_replica(fetch.request)) return;  // Kafka's replicas know each other's addresses
  add_node_endpoints(image, fetch.call.client().listener, leaders, response);
}

void add_partition(FetchResponse& response, const FetchKey& key, FetchResponse::PartitionData data) {
  auto& topics = response.responses;
  const std::string_view name = key.topic.text();
  const bool same_name =
      !topics.empty() && (topics.back().topic.data() == name.data() || topics.back().topic == name);
  if (!same_name || topics.back().topic_id != key.topic_id) topics.push_back({name, key.topic_id, {}});
  topics.back().partitions.push_back(std::move(data));
}

// A throttled consumer gets an empty response. Its session stays as it was, so the next fetch reports what this one found.
bool answer_throttled(Fetch& fetch, const std::vector<ports::FetchOutcome>& outcomes) {
  if (!fetch.call.quotas() || std::exchange(fetch.charged, true) || is_from_replica(fetch.request))
    return false;
  constexpr int64_t kResponseBytes = 16, kPartitionBytes = 40;  // approximately, without records
  int64_t bytes = kResponseBytes + kPartitionBytes * static_cast<int64_t>(fetch.refused.size());
  for (const ports::FetchOutcome& outcome : outcomes)
    if (outcome.records.length > 0 || !fetch.incremental) bytes += kPartitionBytes + outcome.records.length;
  if (!throttle_fetch(fetch.call, bytes, fetch.lane.clock().now())) return false;
  FetchResponse response;
  if (fetch.incremental) keep_session(fetch, response);
  fetch.call.reply(response);
  return true;
}

void answer(Fetch& fetch) {
  if (answer_throttled(fetch, {})) return;
  FetchResponse response;
  std::vector<io::FileRange> ranges;
  for (uint32_t i : fetch.told) {
    FetchPosition& position = *fetch.asked[i];
    if (!is_news(position, fetch.outcomes[i]) && fetch.incremental) continue;
    const bool has_records = fetch.outcomes[i].records.length > 0;
    add_partition(response, position.key, to_data(fetch, position.key.partition, fetch.outcomes[i], ranges));
    if (has_records && fetch.incremental) fetch.session->rotate(fetch.asked[i]);
  }
  for (uint32_t i : fetch.refused) {
    FetchPosition& position = *fetch.asked[i];
    is_news(position, fetch.outcomes[i]);
    add_partition(response, position.key, refused_data(position.key.partition, fetch.outcomes[i].error));
  }
  if (fetch.call.version() >= 16) add_leaders(fetch, fetch.services.image(fetch.lane), response);
  keep_session(fetch, response);
  fetch.call.reply(response, std::move(ranges));
}

void count(const Fetch& fetch, const std::vector<ports::FetchOutcome>& outcomes) {
  auto& counters = fetch.services.fetch_counters[static_cast<size_t>(fetch.lane.index())];
  const bool is_consumer = !is_from_replica(fetch.request);  // as in Kafka, bytesout leaves out replication
  for (size_t i = 0; i < outcomes.size(); ++i) {
    counters.answered(fetch.topics[i], is_consumer ? static_cast<uint64_t>(outcomes[i].records.length) : 0,
                      outcomes[i].error != ErrorCode::kNone);
  }
}

// All positions of the session were asked for, and there is nothing new: the next request may rest on that.
void keep_rest(Fetch& fetch, std::shared_ptr<ports::FetchRest> rest) {
  if (!rest || !fetch.incremental || fetch.sent.size() != fetch.asked.size()) return;
  std::vector<std::pair<Uuid, uint64_t>> topics;
  for (const Uuid& topic : fetch.topics) {
    if (topics.empty() || topics.back().first != topic) topics.emplace_back(topic, 0);
    ++topics.back().second;
  }
  fetch.session->rest = {std::move(rest), std::move(topics), fetch.request.isolation_level == kReadCommitted,
                         is_from_replica(fetch.request)};
}

void fetch_all(std::unique_ptr<Fetch> fetch) {
  Services& services = fetch->services;
  io::Lane& lane = fetch->lane;
  auto wanted = plan(*fetch);
  if (wanted->parts.empty()) return answer(*fetch);
  services.broker->partitions.fetch(
      lane, wanted, [fetch = std::move(fetch), wanted](std::vector<ports::FetchOutcome> outcomes) {
        if (answer_throttled(*fetch, outcomes)) return;
        count(*fetch, outcomes);
        for (size_t i = 0; i < outcomes.size(); ++i) fetch->outcomes[fetch->sent[i]] = std::move(outcomes[i]);
        keep_rest(*fetch, std::move(wanted->rest));
        answer(*fetch);
      });
}

// Thousands of partitions that nothing has happened to aren't looked at one by one, twice a second.
void wait_idle(std::unique_ptr<Fetch> fetch, FetchSession::Rest rest) {
  const auto port = std::move(rest.port);
  const Instant began = fetch->lane.clock().now();
  const auto max_wait = from_ms(std::max(fetch->request.max_wait_ms, 0));
  const Duration step =
      *fetch->call.client().gone ? Duration::zero() : std::min(max_wait, ports::kClientCheckInterval);
  port->wait(step, [fetch = std::move(fetch), rest = std::move(rest), began, max_wait,
                    step](auto still) mutable {
    if (!still) {
      if (*fetch->call.client().gone) return answer(*fetch);  // its offsets may be out of date
      const Duration waited = fetch->lane.clock().now() - began;
      fetch->request.max_wait_ms = static_cast<int32_t>((max_wait - waited) / std::chrono::milliseconds(1));
      return fetch_all(std::move(fetch));
    }
    rest.port = std::move(still);
    if (step < max_wait && !*fetch->call.client().gone) {
      fetch->request.max_wait_ms = static_cast<int32_t>(to_ms(max_wait - step));
      return wait_idle(std::move(fetch), std::move(rest));
    }
    auto& counters = fetch->services.fetch_counters[static_cast<size_t>(fetch->lane.index())];
    for (const auto& [topic, partitions] : rest.topics) counters.answered_nothing(topic, partitions);
    fetch->session->rest = std::move(rest);
    answer(*fetch);
  });
}

void run(Services& services, io::Lane& lane, Call call, FetchRequest request) {
  auto fetch = std::make_unique<Fetch>(services, lane, std::move(call), std::move(request));
  if (const ErrorCode error = open_session(*fetch); error != ErrorCode::kNone) {
    return fetch->call.refuse_whole({error});
  }
  auto known = std::exchange(fetch->session->rest, std::nullopt);
  fetch->call.take_frame();  // the wait may be long
  const FetchRequest& wanted = fetch->request;
  const bool same = known && wanted.topics.empty() && wanted.forgotten_topics_data.empty() &&
                    wanted.min_bytes > 0 &&
                    known->read_committed == (wanted.isolation_level == kReadCommitted);
  if (!same || !may_stay_idle(*fetch, *known)) return fetch_all(std::move(fetch));
  wait_idle(std::move(fetch), std::move(*known));
}

}  // namespace

void handle_fetch(Services& services, Call call) {
  auto request = call.decode<FetchRequest>();
  if (!request) return;
  if (request->isolation_level != kReadUncommitted && request->isolation_level != kReadCommitted)
    return call.refuse(*request, {ErrorCode::kInvalidRequest});
  const auto lanes = services.runtime.lanes();
  const bool in_session = request->session_id > 0;
  io::Lane& lane = in_session ? *lanes[static_cast<size_t>(FetchSessions::lane_of(
                                    request->session_id, static_cast<int>(lanes.size())))]
                              : call.lane();
  lane.run([&services, &lane, call = std::move(call), request = std::move(*request)]() mutable {
    run(services, lane, std::move(call), std::move(request));
  });
}

}  // namespace moldau::api
