#include "sim/whole/checked_fetcher.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "record/batch_walk.h"
#include "sim/compaction/keyed_producer.h"

namespace moldau::sim {
namespace {

constexpr int32_t kAmpleBytes = 16 << 20;  // more than a run produces
// 10 reads only from leaders, and 13 and later use topic ids.
constexpr std::array<int16_t, 5> kFetchVersions{10, 11, 12, 13, 17};

ObservedFetch::Result observed_result(const protocol::FetchResponse::PartitionData& data) {
  ObservedFetch::Result result{.error = static_cast<ErrorCode>(data.error_code),
                               .log_start = data.log_start_offset,
                               .last_stable = data.last_stable_offset,
                               .high_watermark = data.high_watermark};
  BatchWalk walk(data.records ? data.records->bytes() : Bytes());
  for (NextBatch next = walk.next(); next.whole(); next = walk.next())
    result.batches.push_back({next.header().base_offset().value, next.header().next_offset().value,
                              static_cast<int64_t>(next.size)});
  return result;
}

}  // namespace

CheckedFetcher::CheckedFetcher(ClientWorld& world, ClusterWorld& cluster, bool uses_session)
    : ClusterClient(world),
      cluster_(cluster),
      timelines_(cluster.invariants().timelines()),
      checker_(timelines_, cluster.report()),
      uses_session_(uses_session),
      change_percent_(5 + world.prng.below(45)) {}

void CheckedFetcher::on_ready() {
  ClusterWorld::Node* broker = cluster_.by_host(at_.host);
  if (std::exchange(broker_, broker) == broker) return next();
  Prng& prng = world_.prng;
  version_ = kFetchVersions.at(prng.below(kFetchVersions.size()));
  session_id_ = session_epoch_ = 0;
  rotates_ = !uses_session_ && prng.chance(50);
  fetch_.broker = BrokerId(broker->id);
  fetch_.from_followers = version_ >= 11;
  fetch_.read_committed = prng.chance(40);
  draw_limits();
  assigned_.clear();
  dropped_.clear();
  for (uint64_t tries = 1 + prng.below(8); tries > 0; --tries) add_partition();
  next();
}

// ---- changes between requests

void CheckedFetcher::next() {
  if (world_.prng.chance(2)) return lose();  // to another broker
  if (world_.prng.chance(4)) return reconnect();
  if (world_.prng.chance(change_percent_)) vary();
  if (assigned_.empty()) add_partition();
  if (assigned_.empty()) {
    session_epoch_ = 0;
    dropped_.clear();
    return pause(moment(300));
  }
  if (rotates_) std::ranges::rotate(assigned_, assigned_.begin() + 1);
  fetch();
}

void CheckedFetcher::vary() {
  Prng& prng = world_.prng;
  if (assigned_.empty()) return;
  const size_t index = prng.below(assigned_.size());
  switch (prng.below(10)) {
    case 0:
    case 1:
    case 2: return add_partition();
    case 3: return drop_partition(index);
    case 4:
    case 5: return seek(assigned_[index]);
    case 6: fetch_.read_committed = !fetch_.read_committed; return;
    case 7: session_epoch_ = prng.chance(30) ? 0 : session_epoch_; return;
    default: return draw_limits();
  }
}

void CheckedFetcher::draw_limits() {
  Prng& prng = world_.prng;
  max_bytes_ = prng.chance(30) ? static_cast<int32_t>(prng.between(1, 1500)) : kAmpleBytes;
  fetch_.min_bytes = prng.chance(30) ? static_cast<int32_t>(prng.between(0, 4000)) : 1;
  // Only a long wait shows a lost wake-up, and only a short one lets a session go idle.
  fetch_.max_wait = from_ms(prng.chance(60) ? prng.between(2000, 4000) : prng.between(0, 300));
}

// Mostly one that the broker can serve: an error ends every wait at once.
void CheckedFetcher::add_partition() {
  Prng& prng = world_.prng;
  const auto& all = timelines_.partitions();
  if (all.empty()) return;
  const auto& [name, topic_id] = *std::next(all.begin(), static_cast<ptrdiff_t>(prng.below(all.size())));
  const auto has_it = [](const std::vector<Assigned>& list, const PartitionName& wanted) {
    return std::ranges::find(list, wanted, &Assigned::name) != list.end();
  };
  // Compaction leaves gaps in these topics.
  if (name.topic.starts_with('_') || name.topic.starts_with(kKeyedTopic) || has_it(assigned_, name) ||
      has_it(dropped_, name))
    return;
  const ReplicaState::Role role = replica(name).role;
  const bool served =
      role == ReplicaState::Role::kLeader || (role == ReplicaState::Role::kFollower && fetch_.from_followers);
  if (!served && prng.chance(80)) return;
  assigned_.push_back({name, topic_id});
  seek(assigned_.back());
}

void CheckedFetcher::drop_partition(size_t index) {
  checker_.forget(assigned_[index].name);
  dropped_.push_back(assigned_[index]);
  assigned_.erase(assigned_.begin() + static_cast<ptrdiff_t>(index));
}

// To the end or a little before it, and sometimes out of range.
void CheckedFetcher::seek(Assigned& partition) {
  Prng& prng = world_.prng;
  const ReplicaState& state = replica(partition.name);
  partition.offset = std::max<int64_t>(state.high_watermark - (prng.chance(50) ? prng.between(0, 40) : 0), 0);
  if (prng.chance(5)) partition.offset += prng.between(1, 20);
  partition.leader_epoch = prng.chance(60) ? state.leader_epoch : -1;
  partition.max_bytes = prng.chance(15) ? static_cast<int32_t>(prng.between(1, 1500)) : kAmpleBytes;
  partition.changed = true;
}

const ReplicaState& CheckedFetcher::replica(const PartitionName& name) {
  return timelines_.of(fetch_.broker, name).current();
}

// ---- requests and responses

protocol::FetchRequest CheckedFetcher::build_request() const {
  protocol::FetchRequest request;
  request.max_wait_ms = static_cast<int32_t>(to_ms(fetch_.max_wait));
  request.min_bytes = fetch_.min_bytes;
  request.max_bytes = max_bytes_;
  request.isolation_level = fetch_.read_committed ? 1 : 0;
  request.session_id = session_id_;
  request.session_epoch = uses_session_ ? session_epoch_ : -1;
  const auto partitions_of = [this](auto& topics, const Assigned& partition) -> auto& {
    const std::string_view name = by_topic_id() ? std::string_view() : partition.name.topic;
    const Uuid id = by_topic_id() ? partition.topic_id : Uuid();
    if (topics.empty() || topics.back().topic != name || topics.back().topic_id != id)
      topics.push_back({name, id, {}});
    return topics.back().partitions;
  };
  for (const Assigned& partition : assigned_)
    if (partition.changed || !fetch_.incremental)
      partitions_of(request.topics, partition)
          .push_back({.partition = partition.name.index,
                      .current_leader_epoch = partition.leader_epoch,
                      .fetch_offset = partition.offset,
                      .partition_max_bytes = partition.max_bytes});
  if (fetch_.incremental)
    for (const Assigned& partition : dropped_)
      partitions_of(request.forgotten_topics_data, partition).push_back(partition.name.index);
  return request;
}

void CheckedFetcher::fetch() {
  fetch_.incremental = session_epoch_ > 0;
  fetch_.size_limited = max_bytes_ < kAmpleBytes || cluster_.plan().byte_rate_quota > 0;
  fetch_.positions.clear();
  for (const Assigned& partition : assigned_) {
    fetch_.positions[partition.name] = {by_topic_id() ? std::optional(partition.topic_id) : std::nullopt,
                                        partition.offset, partition.leader_epoch};
    fetch_.size_limited = fetch_.size_limited || partition.max_bytes < kAmpleBytes;
  }
  fetch_.sent = cluster_.world().now();
  fetch_.lanes_ran = broker_->stands_still_until + FetchChecker::kNotificationDelay <= fetch_.sent;
  fetch_.healthy = cluster_.was_well(at_, FetchChecker::kResponseDelay);
  call(build_request(), version_,
       [this](const Reply<protocol::FetchResponse>& reply) { on_response(reply.message); });
  dropped_.clear();
  for (Assigned& partition : assigned_) partition.changed = false;
}

void CheckedFetcher::on_response(const protocol::FetchResponse& response) {
  session_id_ = response.session_id;
  session_epoch_ = session_id_ == 0 ? 0 : session_epoch_ + 1;
  if (response.throttle_time_ms > 0) {
    world_.rare.met("checked fetch: throttled");
    // The connection is muted meanwhile. The rest leaves the quota to the consumers that must make progress.
    return pause(from_ms(response.throttle_time_ms) + moment(3000));
  }
  if (const auto error = static_cast<ErrorCode>(response.error_code); error != ErrorCode::kNone) {
    world_.rare.met("checked fetch: " + std::string(error_name(error)));
    session_id_ = session_epoch_ = 0;
    return pause(moment(200));
  }
  fetch_.received = cluster_.world().now();
  const Duration took = fetch_.received - fetch_.sent;
  fetch_.healthy = fetch_.healthy && cluster_.was_well(at_, took);
  read_results(response);
  if (fetch_.broker != cluster_.invariants().victim()) checker_.check(fetch_);
  world_.rare.met(fetch_.incremental ? "checked fetch: incremental" : "checked fetch: full");
  if (fetch_.healthy && took > FetchChecker::kResponseDelay) world_.rare.met("checked fetch: a long wait");
  advance();
  pause(moment(world_.prng.chance(50) ? 30 : 900));
}

void CheckedFetcher::read_results(const protocol::FetchResponse& response) {
  fetch_.results.clear();
  for (const auto& topic : response.responses) {
    std::string name(topic.topic);
    if (by_topic_id()) {
      const auto known = std::ranges::find(assigned_, topic.topic_id, &Assigned::topic_id);
      name = known == assigned_.end() ? "an unknown topic" : known->name.topic;
    }
    for (const auto& data : topic.partitions)
      fetch_.results[{name, data.partition_index}] = observed_result(data);
  }
}

// Sometimes a position stays as it is, so that its records or its error must come again.
void CheckedFetcher::advance() {
  Prng& prng = world_.prng;
  for (size_t i = assigned_.size(); i-- > 0;) {
    Assigned& partition = assigned_[i];
    const auto found = fetch_.results.find(partition.name);
    if (found == fetch_.results.end()) continue;
    const ObservedFetch::Result& result = found->second;
    if (result.error != ErrorCode::kNone) {
      world_.rare.met("checked fetch: " + std::string(error_name(result.error)));
      if (prng.chance(50)) continue;
      prng.chance(50) ? seek(partition) : drop_partition(i);
    } else if (!result.batches.empty() && prng.chance(90)) {
      partition.offset = result.batches.back().end;
      partition.changed = true;
    } else if (result.batches.empty() && result.last_stable > partition.offset) {
      world_.rare.met("checked fetch: a partition was left over");
    }
  }
}

void CheckedFetcher::pause(Duration how_long) {
  after(how_long, static_cast<void (ClusterClient::*)()>(&CheckedFetcher::next));
}

}  // namespace moldau::sim
