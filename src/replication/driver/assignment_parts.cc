// Assignment: what part a partition takes: leader, follower, or neither.
#include <utility>

#include "base/planted_bug.h"
#include "metadata/backup/topic_restore.h"
#include "replication/driver/assignment_step.h"

namespace moldau {
namespace {

std::vector<BrokerId> replicas_that_cannot_join(const ClusterImage& image,
                                                const PartitionRegistration& partition) {
  std::vector<BrokerId> offline;
  if (is_planted(PlantedBug::kRepeatsRefusedProposal)) return offline;
  for (const int32_t id : partition.replicas.raw()) {
    const BrokerRegistration* broker = image.broker(BrokerId(id));
    if (!broker || !broker->is_active() || !broker->has_online_dir(partition.directory_of(broker->id)))
      offline.emplace_back(id);
  }
  return offline;
}

bool owes_sync(const Partition& partition) {
  return partition.options().log.flush_messages <= 1 &&
         partition.log().synced_end() < partition.log().log_end();
}

}  // namespace

// A replica with flush.messages=1 stays eligible after a power loss, so it must not win an election with records that it could
// still lose. It reports its log end after a flush, which no step waits for.
struct Assignment::LateReport {
  Assignment& assignment;
  TopicPartition id;

  // On the partition's lane. A flush that fails on a full disk may still have synced the records.
  void flush(Partition& partition) const {
    partition.flush([*this](const Status& flushed) {
      assignment.p_.lane.post([*this, delay_ms = flushed ? 0 : kRetryAfterShortageMs] {
        if (!assignment.closing_) assignment.load_retries_.add([*this] { report(); }, delay_ms);
      });
    });
  }

  void report() const {
    const PartitionRegistration* partition = assignment.image_->partition(id);
    if (assignment.closing_ || !assignment.hosted_.contains(id) || !partition || partition->has_leader())
      return;
    const auto step = std::make_shared<Step>();
    step->image = assignment.image_;
    step->begin([&owner = assignment] {
      if (owner.p_.on_late_log_end && owner.log_ends_.has_unsent()) owner.p_.on_late_log_end();
    });
    assignment.update_one(step, id, false);
    step->finish_one();
  }
};

Assignment::Part Assignment::part_of(const ClusterImage& image, const TopicPartition& id,
                                     const PartitionRegistration& partition) {
  Part part{.term = term_of(partition), .leader = partition.leader, .topic = image.topic(id.topic_id)->name};
  if (partition.has_leader() && partition.isr.contains(p_.self)) log_ends_.forget_shortfall(id);
  part.member = partition.is_member(p_.self);
  if (is_restoring(image, part.topic)) part.leader = kNoBroker;
  if (part.leader == p_.self) {
    part.term.offline = replicas_that_cannot_join(image, partition);
    return part;
  }
  part.reports_log_end = !partition.has_leader() && partition.replicas.size() > 1;
  if (const BrokerRegistration* leader = image.broker(part.leader); leader && !leader->fenced) {
    if (const RegisteredListener* listener = leader->listener(p_.following.listener))
      part.at = io::Endpoint{listener->host, listener->port};
  }
  if (part.leader.value < 0)
    part.fetches = false;
  else if (shutting_down_)
    part.fetches = partition.isr.contains(p_.self);
  return part;
}

// On the partition's lane; ends one thing that the step waits for.
void Assignment::take_part(const std::shared_ptr<Step>& step, PartitionLane& lane,
                           const std::shared_ptr<Partition>& partition, Part part, Offset high_watermark) {
  const TopicPartition id = partition->identity().id;
  std::optional<LogPosition> fetch_from;
  std::optional<LogEndReporter::Report> log_end;
  bool led = false, new_epoch = false;
  if (lane.find(id) == partition) {  // otherwise its directory has failed meanwhile
    partition->role().compaction().continuity().observe(
        {part.term.epoch, part.term.partition_epoch, lists(part.term.adding, p_.self), part.member});
    led = part.leader == p_.self;
    if (led)
      partition->lead(part.term, high_watermark);
    else
      new_epoch = partition->follow(part.term.epoch, part.leader, high_watermark);
    // Also within a leader epoch: the leader may have had no address when the epoch began.
    if (!led && (new_epoch || !is_planted(PlantedBug::kForgetsFencedLeader)))
      fetch_from = partition->follower().position();
    // The fetcher then asks for durable_position() first.
    if (fetch_from && partition->role().compaction().continuity().has_unchecked_tail())
      fetch_from->durable = false;
    if (part.reports_log_end && owes_sync(*partition))
      LateReport{*this, id}.flush(*partition);
    else if (part.reports_log_end)
      log_end = LogEndReporter::describe(part.term.epoch, partition->follower().position().end,
                                         partition->high_watermark(), partition->log().leader_epochs());
  }
  p_.lane.run([this, step, id, led, new_epoch, part = std::move(part), fetch_from, log_end] {
    if (log_end && hosted_.contains(id))
      log_ends_.set(id, *log_end);
    else
      log_ends_.forget(id);
    // The fetcher goes on where the leader epoch is the same.
    if (led || !part.fetches || (new_epoch && !part.at))
      unfollow(id);
    else if (fetch_from && part.at)
      step->orders.push_back({id, part, *fetch_from});
    if (!step->next) start_following(*step);  // A7
    step->finish_one();
  });
}

void Assignment::start_following(Step& step) {
  if (!p_.following.fetchers || closing_) return;
  for (const auto& [id, part, from] : std::exchange(step.orders, {}))
    if (hosted_.contains(id))
      p_.following.fetchers->follow(part.leader, *part.at, {id, part.topic, part.term.epoch, from});
}

void Assignment::unfollow(const TopicPartition& id) {
  if (p_.following.fetchers) p_.following.fetchers->unfollow(id);
}

}  // namespace moldau
