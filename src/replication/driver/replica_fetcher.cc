#include "replication/driver/replica_fetcher.h"

#include <absl/container/inlined_vector.h>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/planted_bug.h"
#include "protocol/messages/offset_for_leader_epoch.h"

namespace moldau {
namespace {

using protocol::FetchRequest;
using protocol::FetchResponse;
using protocol::ListOffsetsRequest;

constexpr protocol::VersionRange kFetchVersions{13, 18};   // with topic ids
constexpr protocol::VersionRange kListVersions{4, 11};     // with the leader's epoch
constexpr protocol::VersionRange kEpochEndVersions{3, 4};  // with the replica's id
constexpr Duration kHeldBack =
    std::chrono::milliseconds(100);  // then a throttled partition looks whether it may fetch again
// A request that takes longer waits for something to come, or brings so much that all wait for it anyway.
constexpr Duration kPatience = std::chrono::milliseconds(10);
// Naming all costs both ends: with thousands of partitions that is dearer than what is left of the wait.
constexpr Duration kBetweenGivingUp = std::chrono::milliseconds(200);
constexpr Duration kForEachNamed = std::chrono::microseconds(200);
// Between two requests during a sync. It grows with the sync, so that a slow disk causes few requests.
constexpr Duration kMinSyncPause = std::chrono::microseconds(250);
constexpr Duration kMaxSyncPause = std::chrono::milliseconds(10);

}  // namespace

// What one answer brings for the logs of one lane.
struct ReplicaFetcher::Batch {
  struct Work {
    Finished finished;
    PartitionFollower::Fetched fetched;
  };
  size_t lane = 0;
  absl::InlinedVector<Work, 4> works;
  size_t missing = 0;
  std::shared_ptr<ReplicaFetcher> fetcher;

  static void finish_one(const std::shared_ptr<Batch>& batch) {
    if (--batch->missing > 0) return;
    io::Lane& home = batch->fetcher->lane_;
    home.run([batch] { std::exchange(batch->fetcher, nullptr)->on_appended(*batch); });
  }
};

struct ReplicaFetcher::RangeQuestion {
  TopicPartition id;
  LeaderEpoch epoch;
  Offset own_end;
  size_t missing = 0;
  LeaderRange range{Offset(-1), Offset(-1)};
  ErrorCode error = ErrorCode::kNone;
  // The last record that need not be copied. Until ask_epoch_before(), the epoch is that of the next record.
  OffsetAndEpoch last_remote{Offset(-1), kNoLeaderEpoch};

  void take(WallMs which, ErrorCode failure, OffsetAndEpoch found) {
    if (failure != ErrorCode::kNone) {
      if (which != ports::kEarliestPendingUpload)
        error = failure;  // an older leader does not know that query
    } else if (which == ports::kLatest || which == ports::kEarliest) {
      (which == ports::kLatest ? range.end : range.start) = found.offset;
    } else if (found.offset > Offset(0)) {
      last_remote = std::max(last_remote, OffsetAndEpoch{found.offset - 1, found.epoch});
    }
  }
  bool needs_tier() const {
    return error == ErrorCode::kNone && last_remote.offset >= std::max(range.start, own_end);
  }
};

ReplicaFetcher::ReplicaFetcher(io::Lane& lane, io::Logger& logger, Partitions& partitions, Connect connect,
                               BrokerId leader, const io::Endpoint& at, std::string name,
                               const ReplicaFetchOptions& options)
    : lane_(lane),
      logger_(logger),
      all_(partitions),
      connect_(std::move(connect)),
      leader_(connect_(at)),
      leader_id_(leader),
      name_(std::move(name)),
      options_(options) {
  if (options_.silent_leaders) options_.silent_leaders->watch(leader, responses_);
}

// ---- which partitions

ReplicaFetcher::Followed* ReplicaFetcher::find(const TopicPartition& id) {
  const auto at = partitions_.find(id);
  return at == partitions_.end() ? nullptr : &at->second;
}

void ReplicaFetcher::follow(FollowOrder order) {
  if (stopped_) return;
  const auto [at, is_new] =
      partitions_.try_emplace(order.id, Followed{order.topic, Follower(order.epoch, order.position)});
  if (!is_new) at->second.follower.start(order.epoch, order.position);
  if (!order.in_sync) joining_since_ = lane_.clock().now();
  refresh(order.id);
  wake();
  if (order.position.durable) return;
  work_on(order.id, order.epoch, [epoch = order.epoch](Partition& partition, PartitionFollower::Done done) {
    partition.follower().durable_position(epoch, std::move(done));
  });
}

void ReplicaFetcher::unfollow(const TopicPartition& id) {
  const Followed* followed = find(id);
  if (!followed) return;
  syncing_ -= followed->awaits_sync ? 1 : 0;
  partitions_.erase(id);
  watched_.erase(id);
  session_.leave(id);
  wake();
}

void ReplicaFetcher::move_to(const io::Endpoint& at) {
  connected_ = false;  // closing the old connection is no loss
  leader_->move_to(at);
}

void ReplicaFetcher::stop() {
  stopped_ = true;
  responses_->due = SilentLeaders::kNothingDue;
  partitions_.clear();
  watched_.clear();
  leader_.reset();
  pause_.cancel();
  look_timer_.cancel();
  patience_.cancel();
  sync_pause_.cancel();
}

// Tells the session where the partition stands.
void ReplicaFetcher::refresh(const TopicPartition& id) {
  if (Followed* it = find(id)) refresh(id, *it, lane_.clock().now());
}

void ReplicaFetcher::refresh(const TopicPartition& id, Followed& followed, Instant now) {
  const Follower& follower = followed.follower;
  const bool fetching = follower.state() == Follower::State::kFetching;
  const bool ready = follower.ready(now);
  const bool watched = fetching && (!ready || !has_caught_up(followed));
  if (std::exchange(followed.watched, watched) != watched) {
    if (watched)
      watched_.insert(id);
    else
      watched_.erase(id);
  }
  if (std::exchange(followed.awaits_sync, follower.awaits_sync()) != follower.awaits_sync()) {
    if (syncing_ == 0) last_sync_ = now;
    followed.awaits_sync ? ++syncing_ : --syncing_;
  }
  const bool held_back = ready && is_held_back(id, followed, now);
  if (ready && !held_back) {
    const LogPosition& at = follower.position();
    session_.want(id, {at.end, at.start, follower.epoch(), follower.last_fetched_epoch(), at.cleaned,
                       at.defended, follower.synced_end().value_or(Offset(-1))});
    if (asking_ && !session_.asked(id)) wait_no_longer();
    return;
  }
  session_.leave(id);
  if (fetching && !look_timer_)
    look_timer_ = lane_.at(held_back ? now + kHeldBack : follower.not_before(), [this] { look_again(); });
}

bool ReplicaFetcher::has_caught_up(const Followed& followed) {
  return followed.leader_high_watermark &&
         followed.follower.position().end >= *followed.leader_high_watermark;
}

// A replica that isn't in sync waits while those of its kind have fetched more than they may.
bool ReplicaFetcher::is_held_back(const TopicPartition& id, const Followed& followed, Instant now) const {
  if (!options_.quota || has_caught_up(followed) || !options_.quota->is_throttled(id)) return false;
  return options_.quota->is_exceeded(now) && !(options_.in_quorum_isr && options_.in_quorum_isr(lane_, id));
}

// Some back-off is over. A timer that comes too early for others comes again.
void ReplicaFetcher::look_again() {
  look_timer_.cancel();
  for (const TopicPartition& id : std::vector(watched_.begin(), watched_.end()))
    if (find(id)->follower.state() == Follower::State::kFetching) refresh(id);
  wake();
}

void ReplicaFetcher::wait_no_longer() {
  if (!asking_ || patience_) return;
  const Duration pause = std::max<Duration>(kBetweenGivingUp, kForEachNamed * partitions_.size());
  const Instant at = std::max(lane_.clock().now() + kPatience, gave_up_ + pause);
  patience_ = lane_.at(at, [this] { give_up_request(); });
}

// What it would have brought comes again: nothing was taken from it yet. Questions on the same connection would have no answer,
// and nobody would ask them again.
void ReplicaFetcher::give_up_request() {
  patience_.cancel();
  if (questions_ > 0) {
    patience_ = lane_.after(kPatience, [this] { give_up_request(); });
    return;
  }
  gave_up_ = lane_.clock().now();
  leader_ = connect_(leader_->at());
  asking_ = false;
  session_.on_lost();
  wake();
}

// ---- rounds

void ReplicaFetcher::wake() {
  if (std::exchange(waking_, true)) return;
  lane_.post([self = shared_from_this()] {
    self->waking_ = false;
    self->round();
  });
}

// Those that an answer had no room for are still wanted: each request looks anew.
void ReplicaFetcher::hold_back() {
  if (watched_.empty() || !options_.quota || !options_.quota->is_exceeded(lane_.clock().now())) return;
  for (const TopicPartition& id : std::vector(watched_.begin(), watched_.end()))
    if (options_.quota->is_throttled(id)) refresh(id);
}

void ReplicaFetcher::round_or_pause() {
  if (syncing_ == 0 || has_news_) return round();
  const Duration pause = std::clamp((lane_.clock().now() - last_sync_) / 4, kMinSyncPause, kMaxSyncPause);
  sync_pause_ = lane_.after(pause, [this] { round(); });
}

void ReplicaFetcher::round() {
  if (!asking_ && session_.empty()) responses_->due = SilentLeaders::kNothingDue;
  if (stopped_ || asking_ || appending_ > 0 || pause_ || session_.empty()) return;
  hold_back();
  const ReplicaFetchSession::Request wanted = session_.next();
  if (session_.empty() && wanted.forget.empty()) return;  // all have left before they were told
  asking_ = true;
  has_news_ = false;
  sync_pause_.cancel();
  // Large responses take their time while all partitions catch up.
  if (!connected_ || watched_.size() < partitions_.size())
    responses_->due = std::min(responses_->due.load(), lane_.clock().now() + from_ms(options_.max_wait_ms));
  ports::ask<FetchRequest>(
      *leader_, request(wanted), options_.timeout,
      [weak = weak_from_this()](Result<Response> response) {
        if (const auto self = weak.lock()) self->on_response(std::move(response));
      },
      kFetchVersions);
}

// A replica joins the ISR with a fetch that comes after the leader has seen its broker unfenced. So after a start, the first fetches
// wait only briefly.
int32_t ReplicaFetcher::max_wait_ms() const {
  constexpr int64_t kMinWaitMs = 25;
  if (syncing_ > 0) return 0;
  if (!joining_since_) return options_.max_wait_ms;
  const int64_t brief_ms = std::max(kMinWaitMs, to_ms(lane_.clock().now() - *joining_since_) / 2);
  return static_cast<int32_t>(std::min<int64_t>(brief_ms, options_.max_wait_ms));
}

ports::Kept<FetchRequest> ReplicaFetcher::request(const ReplicaFetchSession::Request& wanted) const {
  FetchRequest request;
  request.replica_id = options_.self.value;
  request.replica_state = {options_.self.value, broker_epoch_.value};
  request.max_wait_ms = max_wait_ms();
  request.min_bytes = options_.min_bytes;
  request.max_bytes = options_.max_bytes;
  request.session_id = wanted.session_id;
  request.session_epoch = wanted.epoch;
  for (const auto& [id, point] : wanted.fetch) {
    if (request.topics.empty() || request.topics.back().topic_id != id.topic_id)
      request.topics.emplace_back().topic_id = id.topic_id;
    if (request.topics.size() == 1) request.topics.back().partitions.reserve(wanted.fetch.size());
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition = id.partition.value;
    partition.current_leader_epoch = point.current_epoch.value;
    partition.fetch_offset = point.offset.value;
    partition.last_fetched_epoch = point.last_fetched_epoch.value;
    partition.log_start_offset = point.log_start.value;
    partition.cleaned_offset = point.cleaned.value;
    partition.defended_offset = point.defended.value;
    partition.synced_offset = point.synced.value;
    partition.partition_max_bytes = options_.partition_bytes;
  }
  for (const TopicPartition& id : wanted.forget) {
    if (request.forgotten_topics_data.empty() || request.forgotten_topics_data.back().topic_id != id.topic_id)
      request.forgotten_topics_data.emplace_back().topic_id = id.topic_id;
    request.forgotten_topics_data.back().partitions.push_back(id.partition.value);
  }
  return {std::move(request), {}, {}};
}

void ReplicaFetcher::on_response(Result<Response> response) {
  asking_ = false;
  patience_.cancel();
  if (stopped_) return;
  const bool was_connected = std::exchange(connected_, response.has_value());
  if (!response) {
    if (was_connected && response.error().code == ErrorCode::kNetworkException && options_.on_leader_lost)
      options_.on_leader_lost(leader_id_);
    if (!std::exchange(failing_, true))
      logger_.warn("replication", fmt::format("{}: cannot fetch from {}:{}: {} {}", name_, leader_->at().host,
                                              leader_->at().port, error_name(response.error().code),
                                              response.error().message));
    session_.on_lost();
    pause_ = lane_.after(options_.backoff, [this] {
      pause_.cancel();
      wake();
    });
    return;
  }
  failing_ = false;
  responses_->due = SilentLeaders::kNothingDue;
  const FetchResponse& message = response->message;
  size_t count = 0;
  for (const auto& topic : message.responses) count += topic.partitions.size();
  std::vector<TopicPartition> answered;
  answered.reserve(count);
  for (const auto& topic : message.responses)
    for (const auto& data : topic.partitions)
      answered.push_back({topic.topic_id, PartitionId(data.partition_index)});
  if (!session_.on_answer(static_cast<ErrorCode>(message.error_code), message.session_id, answered))
    return wake();
  std::vector<std::shared_ptr<Batch>> batches;  // ordered by lane
  batches.reserve(std::min(count, all_.lanes()));
  const Instant now = lane_.clock().now();
  responses_->latest = now;
  for (const auto& topic : message.responses)
    for (const auto& data : topic.partitions)
      take({topic.topic_id, PartitionId(data.partition_index)}, data, *response, now, batches);
  if (batches.empty()) return round_or_pause();
  appending_ += batches.size();  // the last one to finish starts the next round
  // Other lanes get theirs first, and append while this lane does.
  for (auto& batch : batches)
    if (&all_.lane(batch->lane).lane() != &lane_) run(std::move(batch));
  for (auto& batch : batches)
    if (batch) run(std::move(batch));
}

void ReplicaFetcher::take(const TopicPartition& id, const FetchResponse::PartitionData& data,
                          const Response& from, Instant now, std::vector<std::shared_ptr<Batch>>& batches) {
  Followed* it = find(id);
  const FetchPoint* asked = session_.asked(id);
  if (!it || !asked) return;
  const auto error = static_cast<ErrorCode>(data.error_code);
  const EpochEnd diverging{LeaderEpoch(data.diverging_epoch.epoch), Offset(data.diverging_epoch.end_offset)};
  const Follower::Answer answer{asked->current_epoch, asked->offset, error, diverging.epoch.value >= 0};
  const LeaderEpoch epoch = asked->current_epoch;
  switch (it->follower.on_answer(answer, now, options_.backoff)) {
    case Follower::Step::kAppend: {
      const size_t lane = all_.lane_of(id);
      it->leader_high_watermark = Offset(data.high_watermark);
      if (options_.quota && data.records && options_.quota->is_throttled(id))
        options_.quota->record(static_cast<int64_t>(data.records->bytes().size()), now);
      auto batch = std::ranges::lower_bound(batches, lane, {}, &Batch::lane);
      if (batch == batches.end() || (*batch)->lane != lane)
        batch = batches.insert(batch, std::make_shared<Batch>());
      (*batch)->lane = lane;
      const Bytes records = data.records ? data.records->bytes() : Bytes();
      const bool is_behind = !records.empty() && asked->offset < Offset(data.high_watermark);
      has_news_ |= is_behind || std::ssize(records) >= options_.partition_bytes / 2;
      (*batch)->works.push_back({{id, epoch, {}},
                                 {epoch, asked->offset, records, from.frame, Offset(data.high_watermark),
                                  Offset(data.log_start_offset), Offset(data.removal_bound),
                                  from.message.takes_synced_offsets ? reports_of(lane) : nullptr,
                                  is_behind && options_.in_quorum_isr && options_.in_quorum_isr(lane_, id)}});
      return;  // its place in the session is the same until it is known where it goes on
    }
    case Follower::Step::kTruncate:
      if (is_planted(PlantedBug::kFollowerHighWatermarkTooEarly)) {
        PartitionLane& lane = all_.lane(all_.lane_of(id));
        lane.lane().post([&lane, id, epoch, at = asked->offset, hw = Offset(data.high_watermark)] {
          if (const auto partition = lane.find(id))
            partition->follower().append_fetched({epoch, at, {}, {}, hw, Offset(0)},
                                                 [](const PartitionFollower::Followed&) {});
        });
      }
      work_on(id, epoch,
              [epoch, diverging, has_epochs = it->follower.position().last_epoch != kNoLeaderEpoch](
                  Partition& partition, PartitionFollower::Done done) {
                // Without epochs of its own the follower keeps at least what Kafka keeps: everything below its high watermark.
                const Offset end =
                    has_epochs ? diverging.end : std::max(diverging.end, partition.high_watermark());
                partition.follower().truncate_diverging(epoch, {diverging.epoch, end}, std::move(done));
              });
      break;
    case Follower::Step::kAskRange:
      ask_range(id, epoch, error == ErrorCode::kOffsetMovedToTieredStorage);
      break;
    default:
      if (error != ErrorCode::kNone)
        logger_.limited(error == ErrorCode::kKafkaStorageError || error == ErrorCode::kCorruptMessage
                            ? io::Level::kWarn
                            : io::Level::kInfo,
                        "replication",
                        fmt::format("{}: {}-{}: the leader returned {}", name_, it->topic, id.partition.value,
                                    error_name(error)));
      break;
  }
  refresh(id);
}

// ---- logs

void ReplicaFetcher::run(std::shared_ptr<Batch> batch) {
  PartitionLane& lane = all_.lane(batch->lane);
  batch->fetcher = shared_from_this();
  lane.lane().run([&lane, batch = std::move(batch)]() mutable {
    batch->missing = batch->works.size() + 1;
    for (Batch::Work& work : batch->works) {
      // Small enough for a PartitionFollower::Done to hold it without an allocation.
      auto done = [batch, &work](PartitionFollower::Followed outcome) {
        work.finished.outcome = outcome;
        Batch::finish_one(batch);
      };
      PartitionFollower::Fetched fetched = std::move(work.fetched);  // the batch must not keep the frame
      const auto partition = lane.find(work.finished.id);
      if (!partition)
        done({.error = ErrorCode::kNotLeaderOrFollower});
      else if (!partition->paused())
        partition->follower().append_fetched(std::move(fetched), std::move(done));
      else
        partition->when_resumed([&resumed = *partition, fetched = std::move(fetched), done]() mutable {
          resumed.follower().append_fetched(std::move(fetched), done);
        });
    }
    Batch::finish_one(batch);
  });
}

void ReplicaFetcher::on_appended(const Batch& batch) {
  --appending_;
  const Instant now = lane_.clock().now();
  for (const Batch::Work& work : batch.works) apply(work.finished, now);
  if (appending_ == 0) round_or_pause();
}

const std::shared_ptr<SyncReports>& ReplicaFetcher::reports_of(size_t lane) {
  sync_reports_.resize(all_.lanes());
  if (!sync_reports_[lane]) {
    sync_reports_[lane] = std::make_shared<SyncReports>(all_.lane(lane).lane(), lane_,
                                                        [weak = weak_from_this()](const auto& reports) {
                                                          if (const auto self = weak.lock())
                                                            self->on_synced(reports);
                                                        });
  }
  return sync_reports_[lane];
}

void ReplicaFetcher::on_synced(const std::vector<SyncReports::Synced>& reports) {
  last_sync_ = lane_.clock().now();
  for (const auto& [id, epoch, end] : reports) {
    Followed* it = find(id);
    if (!it) continue;
    it->follower.on_synced(epoch, end);
    if (it->follower.state() == Follower::State::kFetching)
      refresh(id, *it, last_sync_);  // else its work will
  }
  has_news_ = true;
  wake();
}

void ReplicaFetcher::on_worked(const Finished& finished) {
  apply(finished, lane_.clock().now());
}

void ReplicaFetcher::apply(const Finished& finished, Instant now) {
  Followed* it = find(finished.id);
  if (!it) return;
  const Offset before = it->follower.position().end;
  it->follower.on_log(finished.epoch, finished.outcome.position, finished.outcome.error, now,
                      options_.backoff);
  has_news_ |= it->follower.position().end != before && !it->follower.awaits_sync();
  refresh(finished.id, *it, now);
  if (finished.outcome.log_start_pending) await_log_start(finished.id, *it);
}

// The leader is told a log start offset only once it is checkpointed. Fetching goes on meanwhile.
void ReplicaFetcher::await_log_start(const TopicPartition& id, Followed& followed) {
  if (std::exchange(followed.awaits_log_start, true)) return;
  const LeaderEpoch epoch = followed.follower.epoch();
  work_on(
      id, epoch,
      [epoch](Partition& partition, PartitionFollower::Done done) {
        partition.follower().checkpointed_position(epoch, std::move(done));
      },
      &ReplicaFetcher::on_log_start);
}

void ReplicaFetcher::on_log_start(const Finished& finished) {
  Followed* it = find(finished.id);
  if (!it) return;
  it->awaits_log_start = false;
  if (finished.outcome.error != ErrorCode::kNone || finished.epoch != it->follower.epoch()) {
    if (it->follower.state() == Follower::State::kStopped) return;
    it->log_start_retry = lane_.after(std::max<Duration>(options_.backoff, kHeldBack),
                                      [this, id = finished.id] { await_log_start(id, *find(id)); });
    return;
  }
  if (it->follower.state() == Follower::State::kFetching) {  // otherwise the work under way reports the start
    it->follower.set_log_start(finished.outcome.position.start);
    refresh(finished.id);
  }
  if (finished.outcome.log_start_pending) await_log_start(finished.id, *it);
}

void ReplicaFetcher::work_on(const TopicPartition& id, LeaderEpoch epoch, LogWork work,
                             void (ReplicaFetcher::*then)(const Finished&)) {
  auto done = [self = shared_from_this(), id, epoch, then](PartitionFollower::Followed outcome) {
    self->lane_.run([self, then, finished = Finished{id, epoch, outcome}] {
      (*self.*then)(finished);
      self->wake();
    });
  };
  PartitionLane& lane = all_.lane(all_.lane_of(id));
  lane.lane().run([&lane, id, work = std::move(work), done = std::move(done)]() mutable {
    const auto partition = lane.find(id);
    if (!partition) return done({.error = ErrorCode::kNotLeaderOrFollower});
    partition->when_resumed([&resumed = *partition, work = std::move(work),
                             done = std::move(done)]() mutable { work(resumed, std::move(done)); });
  });
}

// ---- where the leader's log lies

void ReplicaFetcher::ask_range(const TopicPartition& id, LeaderEpoch epoch, bool moved_to_tier) {
  const LogPosition position = find(id)->follower.position();
  std::vector<WallMs> wanted{ports::kLatest, ports::kEarliest};
  if (moved_to_tier) wanted.push_back(ports::kEarliestLocal);
  if (position.end <= position.start && all_.lane(all_.lane_of(id)).host()->start_at_pending_upload)
    wanted.push_back(ports::kEarliestPendingUpload);  // KIP-1023
  auto question = std::make_shared<RangeQuestion>(RangeQuestion{id, epoch, position.end, wanted.size()});
  ++questions_;
  for (const WallMs which : wanted) ask_end(question, which);
}

void ReplicaFetcher::ask_end(const std::shared_ptr<RangeQuestion>& question, WallMs which) {
  const Followed* it = find(question->id);
  ports::Kept<ListOffsetsRequest> request;
  request.message.replica_id = options_.self.value;
  auto& topic = request.message.topics.emplace_back();
  topic.name = request.arena.keep(it->topic);
  topic.partitions.push_back({question->id.partition.value, question->epoch.value, which});
  ports::ask<ListOffsetsRequest>(
      *leader_, std::move(request), options_.timeout,
      [weak = weak_from_this(), question,
       which](Result<ports::Replied<protocol::ListOffsetsResponse>> reply) {
        const auto self = weak.lock();
        if (!self || self->stopped_) return;
        const bool whole =
            reply && reply->message.topics.size() == 1 && reply->message.topics[0].partitions.size() == 1;
        if (whole) {
          const auto& answer = reply->message.topics[0].partitions[0];
          question->take(which, static_cast<ErrorCode>(answer.error_code),
                         {Offset(answer.offset), LeaderEpoch(answer.leader_epoch)});
        } else {
          question->take(which, reply ? ErrorCode::kUnknownServerError : reply.error().code, {});
        }
        if (--question->missing == 0) self->ask_epoch_before(question);
      },
      kListVersions);
}

// Remote segments are looked up by leader epoch, and an epoch may begin exactly where the copying does.
void ReplicaFetcher::ask_epoch_before(const std::shared_ptr<RangeQuestion>& question) {
  const Followed* it = find(question->id);
  if (!it || !question->needs_tier() || question->last_remote.epoch.value <= 0) return on_range(*question);
  ports::Kept<protocol::OffsetForLeaderEpochRequest> request;
  request.message.replica_id = options_.self.value;
  auto& topic = request.message.topics.emplace_back();
  topic.topic = request.arena.keep(it->topic);
  topic.partitions.push_back(
      {question->id.partition.value, question->epoch.value, question->last_remote.epoch.value - 1});
  ports::ask<protocol::OffsetForLeaderEpochRequest>(
      *leader_, std::move(request), options_.timeout,
      [weak = weak_from_this(),
       question](Result<ports::Replied<protocol::OffsetForLeaderEpochResponse>> reply) {
        const auto self = weak.lock();
        if (!self || self->stopped_) return;
        if (reply && reply->message.topics.size() == 1 && reply->message.topics[0].partitions.size() == 1) {
          const auto& earlier = reply->message.topics[0].partitions[0];
          question->error = static_cast<ErrorCode>(earlier.error_code);
          if (Offset(earlier.end_offset) > question->last_remote.offset)
            question->last_remote.epoch = LeaderEpoch(earlier.leader_epoch);
        } else {
          question->error = reply ? ErrorCode::kUnknownServerError : reply.error().code;
        }
        self->on_range(*question);
      },
      kEpochEndVersions);
}

void ReplicaFetcher::on_range(const RangeQuestion& question) {
  --questions_;
  Followed* it = find(question.id);
  if (!it) return;
  const auto step =
      it->follower.on_leader_range(question.epoch, question.error, lane_.clock().now(), options_.backoff);
  if (step != Follower::Step::kRestart) {
    refresh(question.id);
    return wake();
  }
  work_on(question.id, question.epoch, [question](Partition& partition, PartitionFollower::Done done) {
    if (question.needs_tier())
      partition.follower().restart_after(question.epoch, question.range.start, question.last_remote,
                                         std::move(done));
    else
      partition.follower().restart_in(question.epoch, question.range, std::move(done));
  });
}

}  // namespace moldau
