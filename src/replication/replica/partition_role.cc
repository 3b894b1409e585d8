#include "replication/replica/partition_role.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/planted_bug.h"
#include "metadata/degraded_deadline.h"
#include "replication/follower.h"
#include "replication/replica/mirror_rules.h"

namespace moldau {
namespace {

std::string text(const std::vector<IsrMember>& isr) {
  std::string out;
  for (const IsrMember& member : isr) out += (out.empty() ? "" : ",") + std::to_string(member.id.value);
  return out;
}

void count_isr_change(PartitionHost& host, size_t before, size_t after) {
  host.isr_shrinks += after < before ? 1 : 0;
  host.isr_expansions += after > before ? 1 : 0;
}

}  // namespace

void PartitionRole::lead(Leader::Term term, Offset known_high_watermark) {
  const Instant now = host_.lane.clock().now();
  const bool new_epoch = !leads_in(term.epoch);
  leader_id_ = host_.self;
  epoch_ = std::max(epoch_, term.epoch);
  if (new_epoch) {
    is_cut_off_ = false;
    log().assign_epoch(term.epoch, log().log_end());
    compaction_.begin_epoch(host_.self);
    defence_.on_lead(term.epoch, log().log_end());
  }
  compaction_.set_replicas(term.replicas);
  if (!leader_) owner_.uncommitted().restart(log().log_end());
  const Offset before = leader_ ? leader_->high_watermark() : Offset(-1);
  if (leader_) {
    if (new_epoch && !owner_.must_flush_first())
      leader_->on_append(log().log_end(), now);  // else the flush will show it
    leader_->set_rules(leader_rules());
    const size_t in_sync = leader_->isr().size();
    leader_->change(std::move(term), now);
    count_isr_change(host_, in_sync, leader_->isr().size());
  } else {
    if (log().options().may_be_remote())  // only committed records are uploaded
      known_high_watermark = std::max(known_high_watermark, log().local_start());
    leader_.emplace(host_.self, *host_.brokers, leader_rules(), std::move(term), known_high_watermark,
                    log().log_end(), now, !owner_.must_flush_first());
  }
  watches_.note_change();
  if (leader_->high_watermark() != before) grown();
  if (new_epoch) watches_.release_fetches();
  review_members();
  if (new_epoch && !leader_->is_durable()) owner_.sync();
}

void PartitionRole::follow(LeaderEpoch epoch, BrokerId leader, Offset known_high_watermark) {
  const bool new_epoch = epoch > epoch_;
  if (new_epoch) is_cut_off_ = false;
  if (new_epoch || leader != leader_id_) compaction_.begin_epoch(leader);
  if (leader_)
    stop_leading();
  else
    reset_high_watermark(known_high_watermark);
  if (new_epoch) owner_.uncommitted().restart(log().log_end());
  epoch_ = epoch;
  leader_id_ = leader;
}

void PartitionRole::stop_leading() {
  if (!leader_) return;
  high_watermark_ = leader_->high_watermark();
  leader_.reset();
  review_timer_.cancel();
}

void PartitionRole::abandon_waits() {
  ack_waits_.abandon(known_leader());
  follower_deletions_.abandon();
}

void PartitionRole::set_cut_off(bool cut_off) {
  if (std::exchange(is_cut_off_, cut_off) || !cut_off) return;
  link_return_ = {};
  abandon_waits();
  watches_.wake_consumers();
  watches_.tell_listeners();
}

Duration PartitionRole::max_silence() const {
  return host_.fetch_wait + (degraded_deadline() / 2);
}

bool PartitionRole::is_deserted_since(Instant since) {
  watches_.count_idle_fetches();
  return leader_ && leader_->is_deserted(since);
}

bool PartitionRole::is_deserted() {
  const Instant now = host_.lane.clock().now();
  const bool is_silent = is_deserted_since(now - max_silence());
  if (is_cut_off_ && !is_silent) return is_deserted_since(link_return_.needs_fetch_after(now));
  link_return_ = {};
  return is_silent;
}

bool PartitionRole::may_be_replaced(Instant asked_at) {
  if (is_cut_off_) return true;
  const Instant now = host_.lane.clock().now();
  const std::optional<Instant> since = host_.lease.needs_fetch_after(now, max_silence());
  if (!since) return false;
  // Just after a pause, a follower that this leader knows as offline may have returned and replaced it.
  if (*since > now && leader_ && leader_->has_followers()) return true;
  return is_deserted_since(std::max(*since, asked_at));
}

ErrorCode PartitionRole::check_epoch(LeaderEpoch current_leader_epoch) const {
  if (current_leader_epoch == kNoLeaderEpoch || current_leader_epoch == epoch_) return ErrorCode::kNone;
  return current_leader_epoch < epoch_ ? ErrorCode::kFencedLeaderEpoch : ErrorCode::kUnknownLeaderEpoch;
}

ErrorCode PartitionRole::check_leader(LeaderEpoch current_leader_epoch) const {
  if (owner_.unavailable()) return ErrorCode::kNotLeaderOrFollower;
  if (const ErrorCode error = check_epoch(current_leader_epoch); error != ErrorCode::kNone) return error;
  return accepts_records() ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower;
}

// ---- the high watermark

void PartitionRole::show(Offset end) {
  if (!leader_) return;
  const Instant now = leader_->has_followers() ? host_.lane.clock().now() : Instant();
  if (leader_->on_synced(end, now)) grown();
  if (!leader_ || end <= leader_->log_end()) return;
  watches_.tell_followers(owner_.uncommitted().at_most());
  if (leader_->on_append(end, now)) grown();
}

void PartitionRole::show_to_followers() {
  if (!leader_ || !leader_->has_followers() || log().log_end() <= leader_->log_end()) return;
  watches_.tell_followers(owner_.uncommitted().at_most());
  leader_->on_unsynced_append(log().log_end());
}

void PartitionRole::show_when_durable() {
  if (!owner_.must_flush_first()) return show(log().log_end());
  show_to_followers();
  owner_.sync();
}

// The high watermark has risen.
void PartitionRole::grown() {
  int64_t bytes = owner_.uncommitted().commit(high_watermark(), log().log_end());
  const std::optional<Offset> unstable = log().producers().first_unstable(Offset(0));
  log().on_high_watermark(high_watermark());
  // A marker of a few bytes can release any number of records to read_committed fetches.
  if (unstable && unstable != log().producers().first_unstable(high_watermark()))
    bytes = UncommittedBytes::kUnknown;
  if (!is_planted(PlantedBug::kFetchMissesChange) || high_watermark().value % 7 != 0)
    watches_.tell_consumers(bytes);
  watches_.tell_followers(0);
  if (leader_) ack_waits_.release(*leader_);
  watches_.tell_listeners();
}

void PartitionRole::on_synced() {
  // What a new leader has found in its log counts once it is synced, even if a full disk has refused the epoch file.
  if (leader_ && leader_->on_durable(log().synced_end(), host_.lane.clock().now())) grown();
  review_members();
}

void PartitionRole::reset_high_watermark(Offset known) {
  high_watermark_ = follower_high_watermark(known, log().local_start(), log().log_end());
}

void PartitionRole::follow_high_watermark(Offset leaders) {
  const Offset before = high_watermark_;
  reset_high_watermark(std::max(leaders, before));  // a new leader may not know it yet
  if (high_watermark_ > before) grown();
}

// ---- followers

Leader::Rules PartitionRole::leader_rules() const {
  return {owner_.options().min_insync_replicas, host_.max_lag, owner_.options().quorum_required_acks,
          host_.shutting_down, owner_.options().quorum_acks_opt_in};
}

// By the place that it asks for, the follower tells how much it has.
void PartitionRole::on_follower_fetch(const ports::FetchRequest& request, const ports::FetchPart& part,
                                      ports::FetchOutcome& outcome) {
  // This log has nothing left to compare its tail with. It may join once it has deleted that tail too, as the response asks.
  if (part.offset <= log().log_start() && part.log_start >= Offset(0) && part.log_start < part.offset &&
      part.last_fetched_epoch != kNoLeaderEpoch && part.last_fetched_epoch < epoch_ &&
      !lists(leader_->isr(), request.replica->id))
    return;
  auto effect = leader_->on_fetch(
      {request.replica->id, request.replica->epoch, part.offset, part.log_start, part.synced_offset},
      outcome.readable_end, host_.lane.clock().now());
  if (effect.error != ErrorCode::kNone)
    outcome = {.error = effect.error, .leader = known_leader()};
  else if (compaction_.on_fetch(log(), request.replica->id, part))
    watches_.tell_followers(0);
  propose(effect.change);
  follower_deletions_.release();
  if (effect.high_watermark_rose) grown();
  review_members();
}

// A process that was replaced proves nothing about its replica.
void PartitionRole::on_diverging_fetch(const ports::FetchRequest& request, const ports::FetchPart& part) {
  const BrokerId follower = request.replica->id;
  const auto standing = host_.brokers->standing(follower);
  if (!standing || standing->epoch != request.replica->epoch) return;
  const bool is_longer =
      part.offset > log().log_end() && part.log_start >= log().log_start() && !defence_.is_given_up(follower);
  if (!defence_.on_diverging(epoch_, log().log_end(), {part.defended_offset >= Offset(0), is_longer})) return;
  host_.logger.warn("replication",
                    fmt::format("{}: giving up the leadership until the logs are compared: this log ends at "
                                "offset {}, and broker {} has other records, up to offset {}",
                                owner_.name(), log().log_end().value, follower.value, part.offset.value));
  if (host_.on_conflict) host_.on_conflict(owner_.identity().id, epoch_, follower);
}

void PartitionRole::propose(const std::optional<IsrChange>& change) const {
  if (!change || !host_.propose) return;
  host_.logger.limited(io::Level::kInfo, "replication",
                       fmt::format("{}: proposing the ISR {}{}", owner_.name(), text(change->isr),
                                   change->slack ? fmt::format(" with slack {}", *change->slack) : ""));
  host_.propose(owner_.identity().id, *change);
}

void PartitionRole::update_rules() {
  if (owner_.repairing()) return owner_.when_open([this] { update_rules(); });
  if (!leader_ || owner_.retiring()) return;
  leader_->set_rules(leader_rules());
  if (!leader_->uses_quorum()) return;
  watches_.note_change();  // a proposal may need the followers' fetches
  review_without_input();
}

// After a follower's progress or the ISR has changed.
void PartitionRole::review_members() {
  if (!leader_ || owner_.retiring()) return;
  ack_waits_.release(*leader_);
  if (!leader_->uses_quorum() && leader_->isr().size() > leader_->followers().size()) return;
  const Instant now = host_.lane.clock().now();
  propose(leader_->review(now));
  const auto next = leader_ ? leader_->next_review(now) : std::nullopt;
  if (!next || (review_timer_ && review_at_ <= *next)) return;
  review_at_ = *next;
  review_timer_ = host_.lane.at(*next, [this] {
    review_timer_.cancel();
    review_without_input();
  });
}

// Whom the high watermark waited for may have ceased to count, with nobody else to fetch.
void PartitionRole::review_without_input() {
  if (!leader_ || owner_.retiring()) return;
  if (!owner_.repairing() && leader_->on_append(leader_->log_end(), host_.lane.clock().now())) grown();
  review_members();
}

void PartitionRole::shrink_isr() {
  if (!leader_ || owner_.retiring() || owner_.repairing()) return;
  const Instant now = host_.lane.clock().now();
  watches_.count_idle_fetches();  // the watch of a session may end before the next append
  propose(leader_->shrink(now));
  review_without_input();
}

void PartitionRole::on_isr_answer(uint64_t number, const IsrAnswer& answer) {
  if (owner_.repairing()) return owner_.when_open([this, number, answer] { on_isr_answer(number, answer); });
  if (!leader_ || owner_.retiring()) return;
  const size_t in_sync = leader_->isr().size();
  const auto effect = leader_->on_answer(number, answer, host_.lane.clock().now());
  count_isr_change(host_, in_sync, leader_->isr().size());
  watches_.note_change();
  if (effect.again && host_.propose) host_.propose(owner_.identity().id, *effect.again);
  if (effect.high_watermark_rose) grown();
  review_members();
}

std::optional<ports::DeleteAnswer> PartitionRole::delete_records(
    const ports::DeleteQuery& query, const std::function<DeleteWaits::Done()>& later) {
  ports::DeleteAnswer answer;
  answer.error = owner_.repairing() ? ErrorCode::kNotLeaderOrFollower : check_leader(kNoLeaderEpoch);
  if (answer.error != ErrorCode::kNone) return answer;
  if (const auto refusal = mirror_refusal(owner_)) return ports::DeleteAnswer{.error = refusal->code};
  if (!owner_.options().log.cleanup_delete && owner_.options().log.cleanup_compact)
    return ports::DeleteAnswer{.error = ErrorCode::kPolicyViolation};
  const Offset end = leader_->high_watermark();
  const Offset to = query.offset == Offset(-1) ? end : query.offset;
  if (to < Offset(0) || to > end) return ports::DeleteAnswer{.error = ErrorCode::kOffsetOutOfRange};
  if (const auto moved = log().advance_log_start(to, end, "a request has deleted the records"); !moved)
    return ports::DeleteAnswer{.error = moved.error().code};
  watches_.note_change();
  owner_.note_tier_event();
  answer.low_watermark = leader_->low_watermark(log().log_start());
  if (answer.low_watermark >= to) return answer;
  follower_deletions_.add(to, host_.lane.clock().now() + from_ms(std::max(query.timeout_ms, 0)), later());
  return std::nullopt;
}

Offset PartitionRole::low_watermark() const {
  return leader_ && owner_.has_log() ? leader_->low_watermark(log().log_start()) : Offset(-1);
}

}  // namespace moldau
