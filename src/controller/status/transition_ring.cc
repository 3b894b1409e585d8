#include "controller/status/transition_ring.h"

#include <algorithm>
#include <set>

namespace moldau {
namespace {

constexpr PartitionId kWholeTopic{-1};

BrokerRegistration availability_of(const BrokerRegistration* broker) {
  if (!broker) return {};
  return {.fenced = broker->fenced,
          .in_controlled_shutdown = broker->in_controlled_shutdown,
          .log_dirs = broker->log_dirs};
}

}  // namespace

Transition& TransitionRing::next(const TopicPartition& which) {
  if (entries_.size() < kMost) entries_.emplace_back();
  Transition& t = entries_[next_];
  next_ = (next_ + 1) % kMost;
  t.which = which;
  t.offset = offset_;
  t.at = at_;
  t.cause = cause_;
  t.record.assign(as_text(record_));
  t.broker.reset();
  t.topic.clear();
  return t;
}

void TransitionRing::note(const TopicPartition& which, const PartitionRegistration* before,
                          const PartitionRegistration& after) {
  Transition& t = next(which);
  t.from = state_of(before);
  t.to = state_of(&after);
  t.before = before ? PartitionShape(*before) : PartitionShape();
  t.after = PartitionShape(after);
  if (before) t.cause = true_cause(which, *before, after);
}

// A hand-over and a move end with the leader's request for an ISR change. That record belongs to what began them.
Cause TransitionRing::true_cause(const TopicPartition& which, const PartitionRegistration& before,
                                 const PartitionRegistration& after) {
  Cause cause = cause_;
  const bool is_proposal = cause_.operation == Operation::kIsrChange;
  if (is_proposal && after.slack != before.slack && after.isr == before.isr)
    cause.operation = Operation::kSlack;
  if (after.hand_over && !before.hand_over) hand_overs_[which] = cause_;
  if (before.hand_over && !after.hand_over) {
    const auto begun = hand_overs_.extract(which);
    if (is_proposal && after.leader != before.leader)
      cause = begun ? begun.mapped() : Cause{Operation::kPreferredElection};
  }
  if (after.is_reassigning()) {
    if (cause_.operation == Operation::kHealing || cause_.operation == Operation::kGrowth)
      own_moves_[which] = cause_;
    else if (cause_.operation == Operation::kReassignment)
      own_moves_.erase(which);
  } else if (before.is_reassigning()) {
    const auto begun = own_moves_.extract(which);
    const bool is_complete = std::ranges::all_of(
        before.adding_replicas.raw(), [&](int32_t id) { return after.replicas.contains(BrokerId(id)); });
    if (is_proposal || (cause_.operation == Operation::kReassignment && is_complete))
      cause = begun ? begun.mapped() : Cause{Operation::kReassignment};
  }
  return cause;
}

void TransitionRing::clear() {
  entries_.clear();
  next_ = 0;
  hand_overs_.clear();
  own_moves_.clear();
}

void TransitionRing::note_broker(BrokerId id, const BrokerRegistration* before,
                                 const BrokerRegistration* after) {
  BrokerChange change{id, availability_of(before), availability_of(after)};
  const bool is_active = change.after.is_active();
  if (change.before.is_active() == is_active &&
      (!is_active || change.before.log_dirs == change.after.log_dirs))
    return;
  next({}).broker = std::make_shared<const BrokerChange>(std::move(change));
}

void TransitionRing::note_deleted(const TopicImage& topic) {
  Transition& t = next({topic.id, kWholeTopic});
  t.from = t.to = PartitionState::kNonExistent;
  t.before = t.after = {};
  t.topic = topic.name;
  for (auto* begun : {&hand_overs_, &own_moves_})
    begun->erase(begun->lower_bound({topic.id, kWholeTopic}),
                 begun->upper_bound({topic.id, PartitionId(INT32_MAX)}));
}

template <class Visit>
void TransitionRing::each(Visit&& visit) const {
  const size_t first = entries_.size() < kMost ? 0 : next_;
  for (size_t i = 0; i < entries_.size(); ++i) visit(entries_[(first + i) % entries_.size()]);
}

std::vector<Transition> TransitionRing::of(const ClusterImage& image, std::string_view topic,
                                           PartitionId partition, size_t most) const {
  std::set<Uuid> ids;  // those that have or had the name
  if (const TopicImage* now = image.topic(topic)) ids.insert(now->id);
  each([&](const Transition& t) {
    if (t.which.partition == kWholeTopic && t.topic == topic) ids.insert(t.which.topic_id);
  });
  std::vector<const Transition*> wanted;
  each([&](const Transition& t) {
    const bool is_own = (t.which.partition == partition || t.which.partition == kWholeTopic) &&
                        ids.contains(t.which.topic_id);
    if (t.broker || is_own) wanted.push_back(&t);
  });
  size_t first = wanted.size();
  for (size_t own = 0; first > 0 && (own < most || wanted[first - 1]->broker); --first)
    own += !wanted[first - 1]->broker;
  std::vector<Transition> found;
  const Transition* last = nullptr;  // of the partition: what it was when the topic went
  for (const Transition* t : std::span(wanted).subspan(first)) {
    found.push_back(*t);
    if (t->broker) continue;
    if (t->which.partition == kWholeTopic && last && last->which.topic_id == t->which.topic_id)
      found.back().from = last->to, found.back().before = last->after;
    last = t;
  }
  return found;
}

}  // namespace moldau
