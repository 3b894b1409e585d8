#include "replication/driver/cut_off_watch.h"

#include <algorithm>
#include <set>
#include <utility>

#include "metadata/degraded_deadline.h"

namespace moldau {
namespace {

constexpr Duration kCutOffReview = std::chrono::milliseconds(500);

// The partitions that the broker leads in its own metadata, but not in the controller's.
std::set<TopicPartition> replaced_leaderships(const ClusterImage& image, BrokerId self,
                                              const protocol::BrokerHeartbeatResponse& response) {
  std::set<TopicPartition> replaced;
  if (!response.kept_leaderships) return replaced;
  image.topics().for_each([&](const Uuid& id, const TopicImage& topic) {
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& partition) {
      if (partition.leader == self) replaced.insert({id, index});
    });
  });
  for (const auto& kept : *response.kept_leaderships)
    replaced.erase({kept.topic_id, PartitionId(kept.partition)});
  return replaced;
}

}  // namespace

void CutOffWatch::on_heartbeat(const protocol::BrokerHeartbeatResponse& response) {
  if (response.is_fenced || !lifetime_.watch().alive()) return;
  timer_ = p_.lane.after(std::max(degraded_deadline(), p_.heartbeat_interval * 5 / 2),
                         lifetime_.guard([this] { review_without_controller(); }));
  const auto replaced = std::make_shared<std::set<TopicPartition>>(
      replaced_leaderships(p_.images.current(p_.lane), p_.self, response));
  if (std::exchange(replaced_, replaced->size()) < replaced->size()) p_.on_replaced();
  renew_leases();
  const bool distrusts = p_.lane.clock().now() < distrusts_until_;
  if (!std::exchange(has_rule_, distrusts || replaced_ > 0) && !has_rule_) return;
  apply([replaced, distrusts](Partition& partition) {
    return (partition.leads() && replaced->contains(partition.identity().id)) ||
           (distrusts && partition.role().is_cut_off() && partition.role().is_deserted());
  });
  conclude();
}

void CutOffWatch::renew_leases() {
  const Instant now = p_.lane.clock().now();
  const Instant renewed = lease_.on_response(now);
  if (renewed == Instant::min()) note_awake();
  const bool has_waited = awake_wait_.finish(now);
  if (has_waited) awake_timer_.cancel();
  const Instant end = replaced_ == 0 && has_waited ? renewed : Instant::min();
  for (size_t i = 0; i < lanes_.size(); ++i) p_.partitions.lane(i).host()->lease.set_end(end);
}

void CutOffWatch::note_awake() {
  awake_wait_.note_awake(p_.lane.clock().now());
  awake_timer_ = p_.lane.after(AwakeWait::kTick, lifetime_.guard([this] { note_awake(); }));
}

void CutOffWatch::review_without_controller() {
  const Instant now = p_.lane.clock().now();
  has_rule_ = true;
  replaced_ = 0;
  distrusts_until_ = now + 2 * degraded_deadline();
  apply([silent = p_.leaders.overdue(now)](Partition& partition) {
    return partition.role().is_deserted() || silent.contains(partition.role().known_leader().id);
  });
  timer_ = p_.lane.after(kCutOffReview, lifetime_.guard([this] { review_without_controller(); }));
}

void CutOffWatch::apply(const Rule& rule) {
  for (size_t i = 0; i < lanes_.size(); ++i) {
    lanes_[i].next = rule;
    if (lanes_[i].is_busy)
      lanes_[i].counts = {};  // they are old
    else
      send_rule(i);
  }
}

void CutOffWatch::send_rule(size_t index) {
  lanes_[index].is_busy = static_cast<bool>(lanes_[index].next);
  if (!lanes_[index].is_busy) return;
  auto report = lifetime_.guard([this, index](Counts counts) {
    lanes_[index].counts = counts;
    conclude();
    send_rule(index);
  });
  PartitionLane& lane = p_.partitions.lane(index);
  lane.lane().post([&lane, &home = p_.lane, rule = std::exchange(lanes_[index].next, nullptr), report] {
    Counts counts;
    lane.for_each([&](const std::shared_ptr<Partition>& partition) {
      const bool cut_off = rule(*partition);
      partition->role().set_cut_off(cut_off);
      if (cut_off) partition->verifier().abandon_waits();
      const std::optional<Leader>& leader = partition->role().leader();
      (leader ? counts.has_cut_leader : counts.has_cut_follower) |= cut_off;
      counts.has_linked |=
          !cut_off && (leader ? leader->isr().size() > 1 : partition->role().known_leader().id != kNoBroker);
    });
    home.post([done = report, counts]() mutable { done(counts); });
  });
}

void CutOffWatch::conclude() {
  const auto any = [this](bool Counts::*which) {
    return std::ranges::any_of(lanes_, which, &WatchedLane::counts);
  };
  const bool cut_off = replaced_ > 0 || any(&Counts::has_cut_leader) ||
                       (any(&Counts::has_cut_follower) && !any(&Counts::has_linked));
  if (is_cut_off_.exchange(cut_off) == cut_off) return;
  if (!cut_off) return p_.logger.info("replication", "this broker no longer sends its clients away");
  reached<"a broker sends its clients away">();
  p_.logger.warn("replication",
                 replaced_ > 0 ? "sending clients away: the controller has replaced this broker as a leader"
                               : "sending clients away: neither the controller nor the other replicas "
                                 "confirm this broker's roles");
}

}  // namespace moldau
