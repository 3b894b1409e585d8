#include "api/data/fetch.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "api/access.h"
#include "api/audit/topic_uses.h"
#include "api/cluster/outdated_lookups.h"
#include "api/data/current_leader.h"
#include "api/data/fetch_topics.h"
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
// A session with more topics counts its idle partitions in the metrics only every kCountInterval.
constexpr size_t kTopicsCountedAtOnce = 16;
constexpr Duration kCountInterval = std::chrono::seconds(2);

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
  std::vector<ports::Fetched> fetched;   // the subscribed partitions that were read, by turn
  std::vector<FetchPosition*> replaced;  // their topic has a successor; answered in their turn
  std::vector<FetchPosition*> refused;   // answered last
};

FetchPosition& position_of(const ports::Fetched& fetched) {
  return static_cast<FetchPosition&>(*fetched.cursor);
}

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

// Any negative number says that there is none.
LeaderEpoch epoch_given(int32_t epoch) {
  return epoch < 0 ? kNoLeaderEpoch : LeaderEpoch(epoch);
}

void put_positions(const FetchRequest& request, TopicNames& names, FetchSession& session) {
  for (const auto& topic : request.topics) {
    FetchKey key{names.of(topic.topic), topic.topic_id};
    for (const auto& p : topic.partitions) {
      key.partition = p.partition;
      session.put(key, {.offset = Offset(p.fetch_offset),
                        .max_bytes = p.partition_max_bytes,
                        .current_leader_epoch = epoch_given(p.current_leader_epoch),
                        .last_fetched_epoch = epoch_given(p.last_fetched_epoch),
                        .log_start = Offset(p.log_start_offset),
                        .cleaned_offset = Offset(p.cleaned_offset),
                        .defended_offset = Offset(p.defended_offset),
                        .synced_offset = Offset(p.synced_offset)});
    }
  }
}

FetchSessions& sessions_of(const Fetch& fetch) {
  return fetch.services.fetch_sessions[static_cast<size_t>(fetch.lane.index())];
}

// What a full fetch wants; kept as a session if it asks for that. The connection's last full fetch was probably much the same.
std::shared_ptr<FetchSession> new_session(const Fetch& fetch) {
  auto session = sessions_of(fetch).last_fetches().take(fetch.call.client().gone);
  if (!session || session->by_topic_id != by_id(fetch.call)) {
    session = std::make_shared<FetchSession>();
    session->subscription = fetch.services.broker->partitions.subscribe(fetch.lane);
    session->by_topic_id = by_id(fetch.call);
  }
  TopicNames names;
  session->begin_list();
  put_positions(fetch.request, names, *session);
  session->end_list();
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
  FetchSessions& sessions = sessions_of(fetch);
  const bool full = request.session_epoch == 0 || request.session_epoch == -1;
  if (!full) return continue_session(fetch, sessions);
  if (request.session_id != 0) sessions.remove(request.session_id);
  fetch.session = new_session(fetch);
  return ErrorCode::kNone;
}

bool is_from_replica(const FetchRequest& request) {
  return request.replica_id >= 0 || request.replica_state.replica_id >= 0 || request.repair != 0;
}

ports::FetchingReplica fetching_replica(const FetchRequest& request) {
  const auto& state = request.replica_state;
  if (state.replica_id >= 0) return {BrokerId(state.replica_id), BrokerEpoch(state.replica_epoch)};
  return {BrokerId(request.replica_id)};
}

ports::FetchRequest port_request(const Fetch& fetch) {
  ports::FetchRequest wanted;
  const FetchRequest& request = fetch.request;
  wanted.max_bytes = std::min({request.max_bytes, fetch.services.fetch_limits.max_bytes, kMostRecords});
  if (fetch.call.quotas() && !is_from_replica(request))
    wanted.max_bytes = std::min(wanted.max_bytes, max_fetch_bytes(fetch.call));
  wanted.min_bytes = std::min(request.min_bytes, wanted.max_bytes);
  wanted.max_wait = from_ms(std::max(request.max_wait_ms, 0));
  wanted.files = fetch.services.fetch_limits.files;
  wanted.client_gone = fetch.call.client().gone;
  if (request.repair != 0) {
    wanted.repair = static_cast<ports::RepairFetch>(request.repair);
    wanted.read_committed = request.isolation_level == kReadCommitted;
  } else if (is_from_replica(request)) {
    wanted.replica = fetching_replica(request);
  } else {
    wanted.read_committed = request.isolation_level == kReadCommitted;
    wanted.any_replica = fetch.call.version() >= 11;  // whoever could be told of a follower
    wanted.max_wait = std::min(wanted.max_wait, fetch.services.fetch_limits.max_wait);
    if (fetch.services.fetch_limits.by_rack) wanted.rack = fetch.rack;
  }
  return wanted;
}

void sort_refusals(Fetch& fetch) {
  for (const auto& [turn, position] : fetch.session->unsubscribed())
    (position->refusal == ErrorCode::kInconsistentTopicId ? fetch.replaced : fetch.refused)
        .push_back(position);
  // Kafka names unknown ids before unknown partitions.
  std::ranges::stable_partition(fetch.refused, [](const FetchPosition* position) {
    return position->refusal == ErrorCode::kUnknownTopicId;
  });
}

// Whether an incremental answer must name the partition; remembers what the client is told.
bool is_news(FetchPosition& position, const ports::FetchOutcome& outcome) {
  bool news = outcome.records.length > 0;
  position.told_last_stable_offset = outcome.last_stable_offset.value;
  if (position.told_high_watermark != outcome.high_watermark.value) {
    news = true;
    position.told_high_watermark = outcome.high_watermark.value;
  }
  if (position.told_log_start != outcome.log_start.value) {
    news = true;
    position.told_log_start = outcome.log_start.value;
  }
  news |=
      std::exchange(position.told_removal_bound, outcome.removal_bound.value) != outcome.removal_bound.value;
  if (outcome.error != ErrorCode::kNone || outcome.diverging) {
    news = true;
    position.told_high_watermark = -1;  // the client can't use it, so it is told again afterwards
  }
  return news || outcome.preferred_replica;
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
  data.removal_bound = outcome.removal_bound.value;
  data.intact_from = outcome.intact_from.value;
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
  return fetch.refused.size() <= kMaxUnknownInSession &&
         std::ranges::all_of(fetch.refused, [](const FetchPosition* position) {
           return position->key->topic.text().size() <= kLongestTopicName;
         });
}

void keep_session(Fetch& fetch, FetchResponse& response) {
  FetchSession& session = *fetch.session;
  FetchSessions& sessions = sessions_of(fetch);
  session.in_use = false;
  if (!is_worth_keeping(fetch)) {
    if (fetch.incremental) sessions.remove(session.id);  // session id 0 tells the client
  } else if (fetch.incremental) {
    response.session_id = session.id;
  } else if (!*fetch.call.client().gone) {
    const Instant now = fetch.lane.clock().now();
    if (fetch.request.session_epoch == 0 && fetch.call.version() >= 7) {
      session.of_follower =
          is_from_replica(fetch.request) && Access(fetch.services, fetch.call, fetch.lane)
                                                .allows_on_cluster_quietly(AclOperation::kClusterAction);
      if (sessions.add(fetch.session, now, fetch.services.runtime.random().next())) {
        response.session_id = session.id;
        return;
      }
    }
    sessions.last_fetches().keep(fetch.call.client().gone, fetch.session, session.size(), now);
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

// `left`: how many more may follow. Most responses have one topic, which gets room for all.
FetchResponse::PartitionData& add_partition(FetchResponse& response, const FetchKey& key, size_t left) {
  auto& topics = response.responses;
  const std::string_view name = key.topic.text();
  const bool same_name =
      !topics.empty() && (topics.back().topic.data() == name.data() || topics.back().topic == name);
  if (!same_name || topics.back().topic_id != key.topic_id) {
    topics.push_back({name, key.topic_id, {}});
    if (topics.size() == 1) topics.back().partitions.reserve(left + 1);
  }
  return topics.back().partitions.emplace_back();
}

// A throttled consumer gets an empty response. What was read is read again for its next fetch.
bool answer_throttled(Fetch& fetch) {
  if (!fetch.call.quotas() || is_from_replica(fetch.request)) return false;
  constexpr int64_t kResponseBytes = 16, kPartitionBytes = 40;  // approximately, without records
  const size_t named = fetch.incremental ? fetch.refused.size() : fetch.session->size();
  int64_t bytes = kResponseBytes + kPartitionBytes * static_cast<int64_t>(named);
  for (const auto& [cursor, outcome] : fetch.fetched)
    if (outcome.records.length > 0)
      bytes += (fetch.incremental ? kPartitionBytes : 0) + outcome.records.length;
  if (!throttle_fetch(fetch.call, bytes, fetch.lane.clock().now())) return false;
  for (const ports::Fetched& each : fetch.fetched) fetch.session->unsubscribe(position_of(each));
  FetchResponse response;
  if (fetch.incremental) keep_session(fetch, response);
  fetch.call.reply(response);
  return true;
}

// As in Kafka, each fetch counts as a request to each of its partitions, and bytesout leaves out replication.
void count(Fetch& fetch) {
  auto& counters = pruned_fetch_counters(fetch.services, fetch.lane);
  FetchSession& session = *fetch.session;
  const bool is_consumer = !is_from_replica(fetch.request);
  for (const auto& [cursor, outcome] : fetch.fetched) {
    const Uuid& topic = cursor->part.partition.topic_id;
    counters.answered(cursor->part.partition, is_consumer ? static_cast<uint64_t>(outcome.records.length) : 0,
                      outcome.error != ErrorCode::kNone);
    ++session.topics()[topic].reads;
  }
  ++session.uncounted_fetches;
  if (session.topics().size() > kTopicsCountedAtOnce) {
    const Instant now = fetch.lane.clock().now();
    if (now - session.counted < kCountInterval) return;
    session.counted = now;
  }
  for (auto& [id, topic] : session.topics()) {
    const uint64_t requests = topic.partitions * session.uncounted_fetches;
    const uint64_t reads = std::exchange(topic.reads, 0);
    if (requests > reads) counters.answered_nothing(id, requests - reads);
  }
  session.uncounted_fetches = 0;
}

void audit_reads(const Fetch& fetch) {
  const Uuid* last = nullptr;
  for (const auto& [cursor, outcome] : fetch.fetched) {
    const Uuid& topic = cursor->part.partition.topic_id;
    if (outcome.records.length == 0 || (last && *last == topic)) continue;
    last = &topic;
    fetch.services.topic_uses->note(audit::Kind::kRead, fetch.call, topic, fetch.lane,
                                    fetch.services.image(fetch.lane));
  }
}

// The partitions whose outcomes may be news, by turn.
std::vector<FetchPosition*> changed_positions(const Fetch& fetch) {
  std::vector<FetchPosition*> positions;
  positions.reserve(fetch.fetched.size() + fetch.replaced.size());
  for (const ports::Fetched& each : fetch.fetched) positions.push_back(&position_of(each));
  if (fetch.replaced.empty()) return positions;
  positions.insert(positions.end(), fetch.replaced.begin(), fetch.replaced.end());
  std::ranges::sort(positions, {}, &FetchPosition::turn);
  return positions;
}

// A full response repeats what the client was told of a partition that wasn't read.
void repeat_idle(const Fetch& fetch, const FetchPosition& position, FetchResponse::PartitionData& data) {
  data.partition_index = position.part.partition.partition.value;
  data.high_watermark = position.told_high_watermark;
  data.last_stable_offset = position.told_last_stable_offset;
  data.log_start_offset = position.told_log_start;
  data.removal_bound = position.told_removal_bound;
  if (fetch.request.isolation_level != kReadCommitted) data.aborted_transactions.reset();
  data.records.emplace();
}

void answer(Fetch& fetch) {
  if (answer_throttled(fetch)) return;
  count(fetch);
  if (fetch.services.topic_uses && !is_from_replica(fetch.request)) audit_reads(fetch);
  FetchResponse response;
  response.takes_synced_offsets = is_from_replica(fetch.request);
  std::vector<io::FileRange> ranges;
  std::vector<FetchPosition*> changed;
  if (fetch.incremental) changed = changed_positions(fetch);
  const std::vector<FetchPosition*>& positions = fetch.incremental ? changed : fetch.session->listed();
  size_t left = positions.size();
  const auto tell = [&](FetchPosition& position, ports::FetchOutcome& outcome) {
    if (!is_news(position, outcome) && fetch.incremental) return;
    if (outcome.records.length > 0 && fetch.incremental) fetch.session->rotate(position);
    add_partition(response, *position.key, left) = to_data(fetch, position.key->partition, outcome, ranges);
  };
  auto next = fetch.fetched.begin();
  for (FetchPosition* position : positions) {
    --left;
    if (next != fetch.fetched.end() && next->cursor == position) {
      tell(*position, (next++)->outcome);
    } else if (position->subscribed) {
      repeat_idle(fetch, *position, add_partition(response, *position->key, left));
    } else if (position->refusal == ErrorCode::kInconsistentTopicId) {
      ports::FetchOutcome outcome{.error = position->refusal};
      tell(*position, outcome);
    }
  }
  for (FetchPosition* position : fetch.refused) {
    is_news(*position, {.error = position->refusal});
    add_partition(response, *position->key, 0) = refused_data(position->key->partition, position->refusal);
  }
  if (fetch.call.version() >= 16 && !is_cut_off(fetch.services))
    add_leaders(fetch, fetch.services.image(fetch.lane), response);
  keep_session(fetch, response);
  fetch.call.reply(response, std::move(ranges));
}

void run(Services& services, io::Lane& lane, Call call, FetchRequest request) {
  auto fetch = std::make_unique<Fetch>(services, lane, std::move(call), std::move(request));
  if (const ErrorCode error = open_session(*fetch); error != ErrorCode::kNone) {
    return fetch->call.refuse_whole({error});
  }
  fetch->call.take_frame();  // the wait may be long
  FetchSession& session = *fetch->session;
  subscribe_positions(session, services.image(lane), Access(services, fetch->call, lane),
                      is_from_replica(fetch->request));
  sort_refusals(*fetch);
  if (session.topics().empty()) return answer(*fetch);
  ports::FetchRequest wanted = port_request(*fetch);
  session.subscription->fetch(std::move(wanted),
                              [fetch = std::move(fetch)](std::vector<ports::Fetched> fetched) {
                                fetch->fetched = std::move(fetched);
                                answer(*fetch);
                              });
}

}  // namespace

void handle_fetch(Services& services, Call call) {
  auto request = call.decode<FetchRequest>();
  if (!request) return;
  if (request->isolation_level != kReadUncommitted && request->isolation_level != kReadCommitted)
    return call.refuse(*request, {ErrorCode::kInvalidRequest});
  if (request->repair < 0 || request->repair > static_cast<int8_t>(ports::RepairFetch::kUpload))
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
