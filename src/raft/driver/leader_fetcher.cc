// RaftDriver: what a follower or an observer fetches: batches, where its log parts from the leader's, snapshots.
//
//   fetch ──► batches ─► append ─► sync (a voter) ─► the leader's high watermark ─► fetch …
//     ├─────► diverging ─► cut the log there ─────────────────────────────────────► fetch …
//     └─────► a snapshot ─► fetch it in pieces ─► the log begins behind it ───────► fetch …
#include <algorithm>

#include "raft/driver/raft_directory.h"
#include "raft/driver/raft_driver.h"
#include "raft/driver/raft_wire.h"
#include "raft/driver/voter_records.h"
#include "record/fetched_batches.h"

namespace moldau {
namespace {

constexpr Duration kMostWait = std::chrono::milliseconds(500);  // at the leader, as Kafka's
// A full disk may be cleaned up; a node that learns nothing new is of no use, and holds up who counts on it.
constexpr Duration kLongestWithoutRoom = std::chrono::seconds(10);
constexpr Duration kLogUnreachableEvery = std::chrono::seconds(5);

}  // namespace

struct RaftDriver::SnapshotFetching {
  OffsetAndEpoch id;
  LeaderEpoch epoch;  // in which it is fetched
  std::shared_ptr<SnapshotReceiver> receiver;
};

void RaftDriver::fetch_more() {
  if (following_ || snapshot_fetch_ || when_idle_ || !options_.peers) return;
  if (quorum_.is_voter() && durable_ < end_.offset)
    return;  // D6: to ask for what follows is to say that it is
  if (const auto target = quorum_.fetch_target(lane_.clock().now())) send_fetch(*target);
}

void RaftDriver::send_fetch(const FetchTarget& target) {
  channel_.connect(fetch_peer_, {target.at.host, target.at.port});
  ports::Kept<protocol::FetchRequest> request;
  protocol::FetchRequest& message = request.message;
  message.cluster_id = cluster_.own();
  message.replica_state.replica_id = options_.node_id.value;
  // An idle leader must answer well within the fetch timeout.
  message.max_wait_ms = static_cast<int32_t>(to_ms(std::min(kMostWait, options_.times.fetch_timeout / 2)));
  message.max_bytes = options_.fetch_bytes;
  auto& topic = message.topics.emplace_back();
  topic.topic_id = kClusterMetadataTopicId;
  auto& partition = topic.partitions.emplace_back();
  partition.current_leader_epoch = target.epoch.value;
  partition.fetch_offset = end_.offset.value;
  partition.last_fetched_epoch = end_.epoch.value;
  partition.partition_max_bytes = options_.fetch_bytes;
  partition.replica_directory_id = options_.directory_id;
  partition.high_watermark = quorum_.high_watermark().value_or(Offset(-1)).value;
  ports::ask<protocol::FetchRequest>(
      *fetch_peer_, std::move(request), kMostWait + options_.request_timeout,
      [this, life = std::weak_ptr(life_), number = ++fetch_number_,
       epoch = target.epoch](Result<ports::Replied<protocol::FetchResponse>> reply) mutable {
        if (!life.expired()) on_fetched(number, epoch, std::move(reply));
      },
      kRaftFetchVersions);
}

void RaftDriver::on_fetched(uint64_t number, LeaderEpoch asked_in,
                            Result<ports::Replied<protocol::FetchResponse>> reply) {
  auto shared = std::make_shared<Result<ports::Replied<protocol::FetchResponse>>>(std::move(reply));
  enter([this, number, asked_in, shared] {
    if (number != fetch_number_) return;
    if (*shared) return take_fetched(asked_in, (**shared).message);
    log_unreachable_leader(shared->error());
    if (shared->error().code == ErrorCode::kNetworkException)
      return quorum_.on_fetch_disconnected(lane_.clock().now());
    quorum_.on_fetch_lost(lane_.clock().now());
  });
}

void RaftDriver::log_unreachable_leader(const Error& error) {
  const LeaderAndEpoch known = leader();
  const Instant now = lane_.clock().now();
  if (known.endpoint != fetch_peer_->at() || now < log_unreachable_at_) return;
  log_unreachable_at_ = now + kLogUnreachableEvery;
  runtime_.logger().warn(kComponent, "can't fetch the metadata log from leader " +
                                         std::to_string(known.leader.value) + " at " +
                                         fetch_peer_->at().text() + ": " +
                                         std::string(error_name(error.code)) + ": " + error.message);
}

void RaftDriver::take_fetched(LeaderEpoch asked_in, const protocol::FetchResponse& response) {
  const Instant now = lane_.clock().now();
  const bool whole = response.error_code == 0 && response.responses.size() == 1 &&
                     response.responses[0].partitions.size() == 1;
  if (!whole) {
    const auto error = static_cast<ErrorCode>(response.error_code);
    if (std::exchange(refused_with_, error) != error)  // it is asked again every few milliseconds
      runtime_.logger().limited(
          io::Level::kWarn, kComponent,
          fetch_peer_->at().text() + " refuses to send the metadata log: " + std::string(error_name(error)));
    if (error == ErrorCode::kInconsistentClusterId) ask_which_cluster(*fetch_peer_);
    return quorum_.on_fetch_lost(now);
  }
  refused_with_ = ErrorCode::kNone;
  refused_by_.clear();
  const auto& partition = response.responses[0].partitions[0];
  const EpochLeader leader{BrokerId(partition.current_leader.leader_id),
                           LeaderEpoch(partition.current_leader.leader_epoch)};
  if (!quorum_.on_fetch_answer(static_cast<ErrorCode>(partition.error_code), leader,
                               endpoints_of(response, leader.leader), asked_in, now))
    return;
  following_ = Following{quorum_.epoch(), Offset(partition.high_watermark), end_.offset};
  if (partition.diverging_epoch.epoch >= 0) {
    const OffsetAndEpoch diverging{Offset(partition.diverging_epoch.end_offset),
                                   LeaderEpoch(partition.diverging_epoch.epoch)};
    following_->cuts = true;
    when_idle_ = [this, diverging] { truncate(diverging); };  // once this input is done, at the earliest
    return;
  }
  if (partition.snapshot_id.end_offset >= 0 && partition.snapshot_id.epoch >= 0)
    return fetch_snapshot(
        {Offset(partition.snapshot_id.end_offset), LeaderEpoch(partition.snapshot_id.epoch)});
  const Bytes records = partition.records ? partition.records->bytes() : Bytes();
  if (!records.empty() && !append_fetched(records, quorum_.epoch())) {
    following_.reset();
    return;
  }
  if (following_) following_->end = end_.offset;
  followed();
}

bool RaftDriver::append_fetched(Bytes records, LeaderEpoch epoch) {
  const Result<Bytes> batches = whole_batches(records, epoch);
  if (!batches) {
    runtime_.logger().limited(io::Level::kError, kComponent,
                              "the leader sent a damaged batch: " + batches.error().message);
    return quorum_.on_fetch_lost(lane_.clock().now()), false;
  }
  if (batches->empty()) return true;
  AppendOptions how;
  how.origin = AppendOrigin::kReplication;
  how.leader_epoch = epoch;
  how.now_ms = runtime_.clock().wall_ms();
  if (const auto appended = log_->append_as_follower(*batches, how); !appended) {
    not_appended(appended.error());
    return quorum_.on_fetch_lost(lane_.clock().now()), false;
  }
  meter_.on_fetched(log_->log_end() - end_.offset, lane_.clock().now());
  on_log_end();
  note_voters(*batches);
  flush_soon();
  return true;
}

// It is fetched again within milliseconds: said once. Apache Kafka's nodes end at once.
void RaftDriver::not_appended(const Error& error) {
  const Instant now = lane_.clock().now();
  if (lacks_descriptors(error) && !log_->fenced())  // D9
    return runtime_.logger().limited(io::Level::kWarn, kComponent,
                                     "couldn't append to the metadata log, retrying: " + error.message);
  if (!without_room_since_) {
    without_room_since_ = now;
    runtime_.logger().error(kComponent, "couldn't append to the metadata log: " + error.message);
  }
  if (log_->fenced() || now - *without_room_since_ >= kLongestWithoutRoom) fault(error);
}

// D6: a voter goes on when it has on disk what it was sent. An observer's disk decides nothing.
void RaftDriver::followed() {
  if (!following_ || following_->cuts || snapshot_fetch_) return;
  if (quorum_.is_voter() && durable_ < following_->end && following_->epoch == quorum_.epoch()) return;
  const Following done = *following_;
  following_.reset();
  quorum_.on_leader_high_watermark(done.epoch, done.high_watermark);
}

void RaftDriver::truncate(const OffsetAndEpoch& diverging) {
  const bool still =
      following_ && quorum_.role() == Quorum::Role::kFollower && quorum_.epoch() == following_->epoch;
  following_.reset();
  if (ended()) return;
  // Flushes and deliveries have waited for the cut; the input's end asks whoever leads now.
  if (!still) return enter([this] { flush(), deliver(); });
  Offset to = diverging.offset;
  if (const auto own = log_->end_offset_for_epoch(diverging.epoch)) to = std::min(to, own->end_offset);
  if (to < committed_)
    return fault({ErrorCode::kKafkaStorageError,
                  "the leader of epoch " + std::to_string(quorum_.epoch().value) +
                      " has different records below offset " + std::to_string(committed_.value) +
                      ", up to which this node's log is committed. The leader has lost data "
                      "or belongs to another cluster. Stop it and check which log is correct"});
  runtime_.logger().info(kComponent, "truncating the metadata log to offset " + std::to_string(to.value) +
                                         ": it diverges from the leader's log (epoch " +
                                         std::to_string(quorum_.epoch().value) + ")");
  cut_log([to](Log& log, WallMs now) { return log.truncate_to(to, now); },
          [this] {
            on_log_end();  // before `to`, if that lay inside a batch
            while (!appended_.empty() && appended_.back().base >= end_.offset) appended_.pop_back();
            history_.truncate_to(end_.offset);
            voters_changed();
            durable_ = std::min(durable_, end_.offset);
            quorum_.on_durable(durable_);
            deliver();
          });
}

// ---- snapshots

void RaftDriver::fetch_snapshot(const OffsetAndEpoch& id) {
  following_.reset();
  if (id.offset <= committed_ && !snapshots_.empty() && snapshots_.back().id >= id)
    return quorum_.on_fetch_lost(lane_.clock().now());
  runtime_.logger().limited(io::Level::kInfo, kComponent,
                            "fetching the leader's snapshot " + snapshot_name(id));
  auto fetching = std::make_shared<SnapshotFetching>(SnapshotFetching{id, quorum_.epoch(), nullptr});
  snapshot_fetch_ = fetching;
  auto opened = std::make_shared<Result<std::unique_ptr<SnapshotReceiver>>>();
  in_pool([&files = runtime_.files(), dir = directory_, id,
           opened] { *opened = SnapshotReceiver::open(files, dir, id); },
          [this, fetching, opened] {
            if (!*opened) {
              runtime_.logger().limited(io::Level::kError, kComponent, opened->error().message);
              return end_snapshot_fetch();
            }
            fetching->receiver = std::move(**opened);
            fetch_snapshot_part();
          });
}

void RaftDriver::fetch_snapshot_part() {
  const auto fetching = snapshot_fetch_;
  if (ended()) return;
  ports::Kept<protocol::FetchSnapshotRequest> request;
  protocol::FetchSnapshotRequest& message = request.message;
  message.cluster_id = cluster_.own();
  message.replica_id = options_.node_id.value;
  message.max_bytes = options_.snapshot_fetch_bytes;
  auto& topic = message.topics.emplace_back();
  topic.name = kClusterMetadataTopic;
  auto& partition = topic.partitions.emplace_back();
  partition.current_leader_epoch = fetching->epoch.value;
  partition.snapshot_id = {fetching->id.offset.value, fetching->id.epoch.value};
  partition.position = fetching->receiver->size();
  partition.replica_directory_id = options_.directory_id;
  ports::ask<protocol::FetchSnapshotRequest>(
      *fetch_peer_, std::move(request), options_.request_timeout,
      [this, life = std::weak_ptr(life_),
       fetching](Result<ports::Replied<protocol::FetchSnapshotResponse>> reply) mutable {
        if (life.expired() || snapshot_fetch_ != fetching) return;
        auto shared =
            std::make_shared<Result<ports::Replied<protocol::FetchSnapshotResponse>>>(std::move(reply));
        enter([this, fetching, shared] {
          if (snapshot_fetch_ != fetching) return;
          if (*shared) return take_snapshot_part((**shared).message);
          end_snapshot_fetch();
        });
      });
}

void RaftDriver::take_snapshot_part(const protocol::FetchSnapshotResponse& response) {
  const auto fetching = snapshot_fetch_;
  const bool whole =
      response.error_code == 0 && response.topics.size() == 1 && response.topics[0].partitions.size() == 1;
  if (!whole) return end_snapshot_fetch();
  const auto& partition = response.topics[0].partitions[0];
  const EpochLeader leader{BrokerId(partition.current_leader.leader_id),
                           LeaderEpoch(partition.current_leader.leader_epoch)};
  const bool ours =
      quorum_.on_fetch_answer(static_cast<ErrorCode>(partition.error_code), leader,
                              endpoints_of(response, leader.leader), fetching->epoch, lane_.clock().now());
  const Bytes piece = partition.unaligned_records.bytes();
  const int64_t position = fetching->receiver->size();
  if (!ours || partition.position != position || (piece.empty() && position < partition.size))
    return end_snapshot_fetch();
  auto outcome = std::make_shared<Status>();
  in_pool([fetching, outcome, bytes = Buffer::copy_of(piece)] { *outcome = fetching->receiver->add(bytes); },
          [this, fetching, outcome, size = partition.size] {
            if (!*outcome) {
              runtime_.logger().limited(io::Level::kError, kComponent, outcome->error().message);
              return end_snapshot_fetch();
            }
            if (fetching->receiver->size() < size) return fetch_snapshot_part();
            snapshot_fetched();
          });
}

void RaftDriver::snapshot_fetched() {
  const auto fetching = snapshot_fetch_;
  auto info = std::make_shared<Result<SnapshotInfo>>();
  in_pool([fetching, info] { *info = fetching->receiver->finish(); },
          [this, fetching, info] {
            if (!*info) {
              runtime_.logger().limited(io::Level::kError, kComponent, info->error().message);
              return end_snapshot_fetch();
            }
            when_idle_ = [this, fetching, snapshot = **info] {
              if (ended()) return;
              // Should it have become a leader meanwhile: it can't have, with a log that lacks what is committed.
              cut_log([start = fetching->id.offset](
                          Log& log, WallMs now) { return log.truncate_fully_and_start_at(start, now); },
                      [this, fetching, snapshot] { begin_behind(*fetching, snapshot); });
            };
          });
}

// The log is empty, and begins where the snapshot ends.
void RaftDriver::begin_behind(const SnapshotFetching& fetched, const SnapshotInfo& snapshot) {
  snapshots_.push_back(snapshot);
  remove_old_snapshots(fetched.id);  // the log won't reach back to them
  appended_.clear();
  on_log_end();
  history_.truncate_to(kBootstrapVotersOffset);  // of all
  add_snapshot_voters(snapshot, history_);
  voters_changed();
  durable_ = end_.offset;
  committed_ = std::max(committed_, fetched.id.offset);
  delivered_ = fetched.id.offset;
  loading_snapshot_ = true;
  snapshot_fetch_.reset();
  load_snapshot();
  quorum_.on_durable(durable_);
  quorum_.on_committed(fetched.epoch, fetched.id.offset);
}

// It couldn't be fetched; the next Fetch says what to do.
void RaftDriver::end_snapshot_fetch() {
  const auto fetching = std::exchange(snapshot_fetch_, nullptr);
  if (fetching && fetching->receiver) in_pool([fetching] { fetching->receiver->discard(); }, [] {});
  enter([this] { quorum_.on_fetch_lost(lane_.clock().now()); });
}

}  // namespace moldau
