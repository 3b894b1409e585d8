#include "replication/partition/partition.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/planted_bug.h"

namespace moldau {
namespace {

std::string text(const std::vector<IsrMember>& isr) {
  std::string out;
  for (const IsrMember& member : isr) out += (out.empty() ? "" : ",") + std::to_string(member.id.value);
  return out;
}

}  // namespace

Partition::Partition(std::shared_ptr<PartitionHost> host, Identity identity, TopicOptions options,
                     std::unique_ptr<Log> log)
    : host_(std::move(host)),
      identity_(std::move(identity)),
      options_(std::move(options)),
      owner_({host_->lane, host_->pool, host_->logger, host_->files,
              [this](const Status& status) { on_flushed(status); }},
             std::move(log)) {
  owner_.set_pool(host_->pool_of(owner_.log()));
  checkpoint_.log_start = owner_.log().log_start();
  if (owner_.log().unflushed() > 0) owner_.flush_within(options_.log.flush_ms);
}

// ---- its part

void Partition::lead(Leader::Term term, Offset known_high_watermark) {
  ASSERT(host_->lane.inside() && has_log(), "P4");
  const Instant now = host_->lane.clock().now();
  const bool new_epoch = term.epoch != epoch_ || !leader_;
  leader_id_ = host_->self;
  epoch_ = std::max(epoch_, term.epoch);
  if (new_epoch) {
    log().assign_epoch(term.epoch, log().log_end());
    refusals_ = ProducerRefusals(now);
    compaction_.begin_epoch(host_->self);
  }
  compaction_.set_replicas(term.replicas);
  if (!leader_) uncommitted_.restart(log().log_end());
  const Offset before = leader_ ? leader_->high_watermark() : Offset(-1);
  if (leader_) {
    if (new_epoch && !must_flush_first())
      leader_->on_append(log().log_end(), now);  // else the flush will show it
    leader_->set_rules(leader_rules());
    leader_->change(std::move(term), now);
  } else {
    leader_.emplace(host_->self, *host_->brokers, leader_rules(), std::move(term), known_high_watermark,
                    log().log_end(), now, !must_flush_first());
  }
  note_change();
  if (leader_->high_watermark() != before) grown();
  if (new_epoch) release_fetches();
  review_members();
  if (new_epoch && !leader_->is_durable()) owner_.flush();
}

bool Partition::follow(LeaderEpoch epoch, BrokerId leader, Offset known_high_watermark) {
  ASSERT(host_->lane.inside() && has_log(), "P4");
  const bool new_epoch = epoch > epoch_;
  if (epoch < epoch_) return false;
  if (new_epoch || leader != leader_id_) compaction_.begin_epoch(leader);
  if (leader_)
    stop_leading();
  else
    high_watermark_ = follower_high_watermark(known_high_watermark, log().log_start(), log().log_end());
  if (new_epoch) uncommitted_.restart(log().log_end());
  epoch_ = epoch;
  leader_id_ = leader;
  abandon_waits();
  new_epoch ? release_fetches() : note_change();
  return new_epoch;
}

void Partition::stop_leading() {
  if (!leader_) return;
  high_watermark_ = leader_->high_watermark();
  leader_.reset();
  review_timer_.cancel();
}

void Partition::abandon_waits() {
  appends_.abandon(known_leader());
  for (auto& [producer, queue] : unverified_) queue.abandon(known_leader());
  unverified_.clear();
  ack_waits_.abandon(known_leader());
  follower_deletions_.abandon();
}

void Partition::tell_consumers(int64_t bytes, bool last) {
  ++host_->news;
  consumer_watches_.notify([&](FetchWatch& watch) { return watch.note_change(identity_.id, bytes, last); });
}

void Partition::tell_followers(int64_t bytes, bool last) {
  ++host_->news;
  count_idle_fetches();
  follower_watches_.notify([&](FetchWatch& watch) { return watch.note_change(identity_.id, bytes, last); });
}

// A follower's fetches don't read an idle partition, so the leader learns here that the follower has kept up.
void Partition::count_idle_fetches() {
  if (!leader_) return;
  follower_watches_.notify([this](FetchWatch& watch) {
    leader_->on_rest(watch.replica(), watch.last_fetch(identity_.id));
    return true;
  });
}

void Partition::note_change() {
  tell_consumers(0);
  tell_followers(0);
}

void Partition::release_fetches() {
  tell_consumers(FetchWatch::kAnyBytes, true);
  tell_followers(FetchWatch::kAnyBytes, true);
}

LogPosition Partition::position() const {
  const auto latest = log().leader_epochs().latest();
  return {log().log_end(), latest ? latest->epoch : kNoLeaderEpoch,
          std::min(log().log_start(), checkpoint_.log_start), !must_flush_first(), compaction_.report(log())};
}

void Partition::set_options(TopicOptions options) {
  options_ = std::move(options);
  log().update_options(options_.log);
  if (log().unflushed() > 0) owner_.flush_within(options_.log.flush_ms);
}

ErrorCode Partition::check_epoch(LeaderEpoch current_leader_epoch) const {
  if (current_leader_epoch == kNoLeaderEpoch || current_leader_epoch == epoch_) return ErrorCode::kNone;
  return current_leader_epoch < epoch_ ? ErrorCode::kFencedLeaderEpoch : ErrorCode::kUnknownLeaderEpoch;
}

ErrorCode Partition::check_leader(LeaderEpoch current_leader_epoch) const {
  if (unavailable()) return ErrorCode::kNotLeaderOrFollower;
  if (const ErrorCode error = check_epoch(current_leader_epoch); error != ErrorCode::kNone) return error;
  return leader_ ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower;
}

// ---- growing

void Partition::show(Offset end) {
  if (!leader_ || end <= leader_->log_end()) return;
  tell_followers(uncommitted_.at_most());
  if (leader_->on_append(end, leader_->has_followers() ? host_->lane.clock().now() : Instant())) grown();
}

// The high watermark has risen.
void Partition::grown() {
  int64_t bytes = uncommitted_.commit(high_watermark(), log().log_end());
  const std::optional<Offset> unstable = log().producers().first_unstable(Offset(0));
  log().on_high_watermark(high_watermark());
  // A marker of a few bytes can release any number of records to read_committed fetches.
  if (unstable && unstable != log().producers().first_unstable(high_watermark()))
    bytes = UncommittedBytes::kUnknown;
  if (!is_planted(PlantedBug::kFetchMissesChange) || high_watermark().value % 7 != 0) tell_consumers(bytes);
  tell_followers(0);
  if (leader_) ack_waits_.release(*leader_);
  tell_listeners();
}

void Partition::tell_listeners() {
  listeners_.notify([](GrowthListener& listener) {
    listener.on_growth();
    return true;
  });
}

// The flush that was meant for some records may have failed, so every flush counts for all of them.
void Partition::on_flushed(const Status& status) {
  if (!status) {
    host_->logger.limited(io::Level::kError, "log",
                          fmt::format("{}: {}", identity_.text(), status.error().message));
    if (log().fenced()) return report_broken(status.error());
  }
  // What a new leader has found in its log counts once it is synced, even if a full disk has refused the epoch file.
  if (leader_ && leader_->on_durable(log().synced_end(), host_->lane.clock().now())) grown();
  review_members();
  if (!status) return;
  show(log().recovery_point());
  if (when_flushed_) std::exchange(when_flushed_, {})();
}

// ---- followers

void Partition::propose(const std::optional<IsrChange>& change) const {
  if (!change || !host_->propose) return;
  host_->logger.info("replication",
                     fmt::format("{}: proposing the ISR {}{}", identity_.text(), text(change->isr),
                                 change->slack ? fmt::format(" with slack {}", *change->slack) : ""));
  host_->propose(identity_.id, *change);
}

void Partition::update_rules() {
  if (!leader_ || owner_.retiring()) return;
  leader_->set_rules(leader_rules());
  if (!leader_->uses_quorum()) return;
  note_change();  // a proposal may need the followers' fetches
  if (leader_->on_append(leader_->log_end(), host_->lane.clock().now())) grown();
  review_members();
}

// After a follower's progress or the ISR has changed.
void Partition::review_members() {
  if (!leader_ || owner_.retiring()) return;
  ack_waits_.release(*leader_);
  if (!leader_->uses_quorum()) return;
  const Instant now = host_->lane.clock().now();
  propose(leader_->review(now));
  if (!leader_ || review_timer_) return;
  if (const auto next = leader_->next_review(now)) {
    review_timer_ = host_->lane.at(*next, [this] {
      review_timer_.cancel();
      review_members();
    });
  }
}

void Partition::shrink_isr() {
  if (!leader_ || owner_.retiring()) return;
  const Instant now = host_->lane.clock().now();
  count_idle_fetches();  // the watch of a session may end before the next append
  propose(leader_->shrink(now));
  // Whom the high watermark waited for may have ceased to count, with nobody else to fetch.
  if (leader_->on_append(leader_->log_end(), now)) grown();
  review_members();
}

void Partition::on_isr_answer(uint64_t number, const IsrAnswer& answer) {
  if (!leader_ || owner_.retiring()) return;
  const auto effect = leader_->on_answer(number, answer, host_->lane.clock().now());
  note_change();
  if (effect.again && host_->propose) host_->propose(identity_.id, *effect.again);
  if (effect.high_watermark_rose) grown();
  review_members();
}

// ---- its log

void Partition::expire_producers() {
  retriable_refusals_.remove_expired(host_->lane.clock().now(), ProducerRefusals::kRetryWait);
  refusals_.remove_expired(host_->lane.clock().now(), from_ms(options_.log.producer_id_expiration_ms));
  if (has_log())
    log().producers().remove_expired(host_->lane.clock().wall_ms(), options_.log.producer_id_expiration_ms);
}

void Partition::report_broken(const Error& error) const {
  if (host_->on_broken) host_->on_broken(identity_.id, error);
}

void Partition::when_back(io::Task task) {
  paused() ? task() : owner_.when_open(std::move(task));
}

void Partition::when_resumed(io::Task task) {
  paused() ? owner_.when_open(std::move(task)) : task();
}

void Partition::pause(io::Task idle) {
  if (owner_.retiring()) return;  // `idle` never runs: the partition is going away
  owner_.acquire(LogOwner::Purpose::kMove, std::move(idle));
  maintenance_.stop_cleaning();
}

void Partition::resume() {
  if (!paused()) return;
  owner_.set_pool(host_->pool_of(log()));
  owner_.release();
  release_fetches();
  tell_listeners();
}

void Partition::retire(io::Task ready) {
  host_->retiring.emplace(this, shared_from_this());
  owner_.retire([this, ready = std::move(ready)]() mutable {
    const auto last_reference = host_->retiring.extract(this);
    ready();
  });
  stop_leading();
  abandon_waits();
  checkpoint_deletions_.abandon();
  when_flushed_ = nullptr;
  release_fetches();
  maintenance_.stop_cleaning();
}

}  // namespace moldau
