// The moves between running brokers: off filling disks, into unused racks, and to new or emptier brokers.
#include <fmt/format.h>

#include <algorithm>

#include "controller/configs/topic_configs.h"
#include "controller/healing/pass.h"
#include "metadata/balance/planner.h"

namespace moldau::healing {
namespace {

constexpr int64_t kReliefMarginPercent = 5;

// With fewer replicas than min.insync.replicas, an older leader would refuse acks=all until the added replica is in sync.
size_t min_replicas_to_move(const Pass& pass, const TopicImage& topic) {
  return static_cast<size_t>(min_isr_in_force(pass.view.image, topic.name, pass.view.options));
}

bool is_ready(const Pass& pass, const TopicPartition& which) {
  return !pass.journal.moves.contains(which) && pass.obstacle(which).empty();
}

// Visits the partitions that may be moved between running brokers, now or later.
template <class Visit>
void for_each_movable(const Pass& pass, const Visit& visit) {
  pass.view.image.topics().for_each([&](const Uuid& id, const TopicImage& topic) {
    if (pass.settings.excluded_topics.contains(topic.name)) return;
    const size_t min_replicas = min_replicas_to_move(pass, topic);
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& p) {
      const bool all_up = std::ranges::all_of(
          p.replicas.raw(), [&](int32_t broker) { return broker >= 0 && !pass.survey.broker(broker).down; });
      if (all_up && p.replicas.size() >= min_replicas) visit(TopicPartition{id, index}, p);
    });
  });
}

// H6
bool can_take(const Pass& pass, const TopicPartition& which, std::span<const int32_t> replicas, size_t place,
              int32_t id) {
  const SurveyedBroker& broker = pass.survey.broker(id);
  return broker.accepts && broker.settled && !pass.survey.broker(replicas[place]).excluded &&
         pass.survey.keeps_racks(replicas, place, id) && pass.survey.space_with(id, which) == Space::kAmple;
}

void move_replica(Pass& pass, Reason reason, const TopicPartition& which, size_t place, int32_t to) {
  const std::vector<int32_t> replicas = pass.partition(which).replicas.to_vector();
  Move move{reason, replicas, replicas};
  move.target[place] = to;
  pass.start(which, move);
}

// The replica need not be in sync: on a full disk it cannot be.
bool move_off_disk(Pass& pass, const TopicPartition& which, int32_t from) {
  const PartitionRegistration* p = pass.view.image.partition(which);
  if (!p || !p->replicas.contains(BrokerId(from)) || !is_ready(pass, which) ||
      p->replicas.size() < min_replicas_to_move(pass, *pass.view.image.topic(which.topic_id)))
    return false;
  const auto replicas = p->replicas.raw();
  if (std::ranges::any_of(replicas, [&](int32_t id) { return pass.survey.broker(id).lost; })) return false;
  const auto place = static_cast<size_t>(std::ranges::find(replicas, from) - replicas.begin());
  const auto to = pass.survey.choose(which, replicas, place, [&](int32_t id) -> std::optional<int> {
    if (pass.survey.broker(id).disks.empty() || !can_take(pass, which, replicas, place, id))
      return std::nullopt;
    return pass.survey.shares_rack(replicas, place, id) ? 1 : 0;
  });
  if (to) move_replica(pass, Reason::kFillingDisk, which, place, *to);
  return to.has_value();
}

// Moves the largest replicas that fit elsewhere. Returns false if none does.
bool relieve(Pass& pass, int32_t id, const Disk& disk) {
  double excess = bytes_above(disk, pass.settings.disk_percent - kReliefMarginPercent);
  bool moved = false;
  for (const auto& replica : disk.largest) {
    if (excess <= 0 || replica.size_bytes <= 0 || !pass.has_free_slot()) break;
    if (!move_off_disk(pass, {replica.topic_id, PartitionId(replica.partition)}, id)) continue;
    excess -= static_cast<double>(replica.size_bytes);
    moved = true;
  }
  return moved;
}

bool is_being_relieved(const Pass& pass, int32_t id) {
  return std::ranges::any_of(pass.journal.moves, [&](const auto& entry) {
    return entry.second.reason == Reason::kFillingDisk &&
           entry.second.assignment().removing.contains(BrokerId(id));
  });
}

// Of the replicas that share a rack, the position of the one on the fullest broker.
std::optional<size_t> crowded_place(const Survey& survey, std::span<const int32_t> replicas) {
  std::optional<size_t> found;
  for (size_t place = 0; place < replicas.size(); ++place) {
    const SurveyedBroker& broker = survey.broker(replicas[place]);
    if (broker.rack.empty() || broker.excluded || !survey.shares_rack(replicas, place, replicas[place]))
      continue;
    if (!found || survey.totals().gap(replicas[place], replicas[*found]).replicas >= 0) found = place;
  }
  return found;
}

// The partitions that healing gives to the planner.
class PlannedPartitions {
 public:
  // The partitions of one topic must be added in a row.
  void add(const TopicPartition& which, const PartitionRegistration& p, double bytes, bool pinned) {
    const bool is_new_topic = !names.empty() && names.back().topic_id != which.topic_id;
    const size_t topic = (placed.empty() ? 0 : placed.back().topic) + (is_new_topic ? 1 : 0);
    names.push_back(which);
    placed.push_back(
        {.topic = topic, .holders = target_of(p).to_vector(), .load = {bytes}, .pinned = pinned});
  }

  std::vector<TopicPartition> names;
  std::vector<PlacedPartition> placed;
};

// Only a part of the plan starts, so each move must be an improvement by itself.
void start_if_it_fills(Pass& pass, const TopicPartition& which, const PlacedPartition& planned) {
  for (size_t place = 0; place < planned.holders.size(); ++place) {
    const int32_t from = planned.holders[place], to = planned.replicas[place];
    if (from == to) continue;
    const int32_t in_topic = pass.survey.counts_of(which.topic_id).gap(from, to).replicas;
    const bool improves = in_topic > 1 || (in_topic == 1 && pass.survey.totals().gap(from, to).replicas > 1);
    if (improves && can_take(pass, which, planned.holders, place, to))
      return move_replica(pass, Reason::kNewBroker, which, place, to);
  }
}

void move_to_new_brokers(Pass& pass, const std::set<TopicPartition>& movable,
                         const std::set<int32_t>& receivers) {
  constexpr int64_t kMaxTrials = 10'000'000;  // the control lane waits for them
  PlacementBrokers brokers;
  for (const auto& [id, broker] : pass.survey.brokers())
    if (!broker.down && !broker.excluded)
      brokers[id] = {broker.rack, receivers.contains(id) ? BrokerRole::kReceives : BrokerRole::kGives};
  PlannedPartitions all;
  pass.view.image.topics().for_each([&](const Uuid& id, const TopicImage& topic) {
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& p) {
      all.add({id, index}, p, pass.survey.size_of({id, index}), !movable.contains({id, index}));
    });
  });
  if (!plan_placement(all.placed, brokers, {.counts = true, .reorders = false, .max_trials = kMaxTrials}))
    return;
  for (size_t i = 0; i < all.placed.size() && pass.has_free_slot(); ++i)
    start_if_it_fills(pass, all.names[i], all.placed[i]);
}

using BrokerSizes = std::map<int32_t, double>;

// Of the brokers that take part in balancing. Empty if one of them has not reported.
BrokerSizes reported_sizes(Pass& pass) {
  BrokerSizes sizes;
  for (const auto& [id, broker] : pass.survey.brokers()) {
    if (!broker.accepts) continue;
    if (broker.disks.empty() || std::ranges::min(broker.disks, {}, &Disk::replica_bytes).replica_bytes < 0) {
      pass.wait_for(fmt::format("broker {} reports no sizes to balance by", id));
      return {};
    }
    for (const Disk& disk : broker.disks) sizes[id] += static_cast<double>(disk.replica_bytes);
  }
  return sizes;
}

// Only a part of the plan starts, and a move may be cancelled, so each must be an improvement by itself.
void start_if_it_evens(Pass& pass, const TopicPartition& which, const PlacedPartition& planned,
                       BrokerSizes& sizes) {
  for (size_t place = 0; place < planned.holders.size(); ++place) {
    const int32_t from = planned.holders[place], to = planned.replicas[place];
    if (std::ranges::count(planned.holders, to) > 0 ||
        planned.load.bytes >= kMaxShareOfGap * (sizes.at(from) - sizes.at(to)) ||
        !can_take(pass, which, planned.holders, place, to))
      continue;
    pass.journal.established.insert(from);  // or it would be filled by count again
    sizes[from] -= planned.load.bytes;
    sizes[to] += planned.load.bytes;
    return move_replica(pass, Reason::kUnevenSize, which, place, to);
  }
}

}  // namespace

void relieve_disks(Pass& pass) {
  for (const auto& [id, broker] : pass.survey.brokers()) {
    if (broker.down || broker.excluded) continue;
    for (const Disk& disk : broker.disks) {
      // One disk of a broker at a time: two directories may share a file system.
      if (bytes_above(disk, pass.settings.disk_percent) <= 0 || is_being_relieved(pass, id)) continue;
      std::string_view why;
      if (!broker.settled || pass.memory.relieved_at.contains(id))
        why = "its usage may still be falling";
      else if (!pass.has_free_slot())
        why = "auto.heal.max.moves is reached";
      else if (!relieve(pass, id, disk))
        why = "no other broker can take one of its largest replicas";
      if (!why.empty())
        pass.wait_for(fmt::format("a disk of broker {} is above auto.heal.disk.percent, but {}", id, why));
    }
  }
}

void spread_over_racks(Pass& pass) {
  const Survey& survey = pass.survey;
  std::map<std::string_view, int32_t> racks;  // with one broker of each
  for (const auto& [id, broker] : survey.brokers())
    if (broker.accepts && !broker.rack.empty()) racks.emplace(broker.rack, id);
  bool has_slot = pass.has_free_slot();
  if (racks.empty() || !has_slot) return;
  int64_t blocked = 0;
  for_each_movable(pass, [&](const TopicPartition& which, const PartitionRegistration& p) {
    const auto replicas = p.replicas.raw();
    const auto place =
        has_slot && p.isr.size() == replicas.size() ? crowded_place(survey, replicas) : std::nullopt;
    if (!place) return;
    const auto adds_rack = [&](int32_t id) {
      return !survey.broker(id).rack.empty() && !survey.shares_rack(replicas, *place, id);
    };
    if (std::ranges::none_of(racks, [&](const auto& rack) { return adds_rack(rack.second); }) ||
        !is_ready(pass, which))
      return;
    const auto to = survey.choose(which, replicas, *place, [&](int32_t id) {
      return adds_rack(id) && can_take(pass, which, replicas, *place, id) ? std::optional(0) : std::nullopt;
    });
    if (!to) {
      ++blocked;
      return;
    }
    move_replica(pass, Reason::kRackSpread, which, *place, *to);
    has_slot = pass.has_free_slot();
  });
  if (blocked > 0)
    pass.wait_for(
        fmt::format("{} partition(s) could use another rack, but its brokers lack disk space", blocked));
}

void fill_new_brokers(Pass& pass) {
  std::set<int32_t> receivers;
  for (const auto& [id, broker] : pass.survey.brokers()) {
    if (!broker.accepts || pass.journal.established.contains(id)) continue;
    if (pass.survey.space(id) == Space::kAmple)
      receivers.insert(id);
    else
      pass.wait_for(
          fmt::format("new broker {} lacks disk space for more replicas: it must stay 10 points below "
                      "auto.heal.disk.percent",
                      id));
  }
  if (receivers.empty() || !pass.has_free_slot()) return;
  std::set<TopicPartition> movable;
  bool saw_all = true;
  for_each_movable(pass, [&](const TopicPartition& which, const PartitionRegistration& p) {
    if (std::ranges::all_of(receivers, [&](int32_t id) { return p.replicas.contains(BrokerId(id)); })) return;
    if (p.isr.size() == p.replicas.size() && is_ready(pass, which))
      movable.insert(which);
    else
      saw_all = false;
  });
  if (!movable.empty()) move_to_new_brokers(pass, movable, receivers);
  if (saw_all && pass.journal.moves.empty() && pass.plan.records.empty())
    pass.journal.established.merge(receivers);
}

void even_out_sizes(Pass& pass) {
  constexpr int64_t kMaxTrials = 1'000'000;  // the control lane waits for them
  // Sizes change without a record, so look again later.
  pass.deadlines.has_passed(pass.deadlines.now() +
                            std::max<Duration>(pass.settings.settle_time(), std::chrono::seconds(1)));
  // The brokers' reports must show the last round first.
  if (!pass.journal.moves.empty() || !pass.plan.records.empty()) return;
  if (!pass.memory.relieved_at.empty())
    return pass.wait_for("the sizes of the brokers may still be changing after a move");
  BrokerSizes sizes = reported_sizes(pass);
  if (sizes.empty()) return;
  const auto [least, most] = std::ranges::minmax_element(sizes, {}, &BrokerSizes::value_type::second);
  if (most->second - least->second < static_cast<double>(pass.settings.balance_min_bytes)) return;
  PlacementBrokers brokers;
  for (const auto& [id, bytes] : sizes)
    brokers[id] = {pass.survey.broker(id).rack, BrokerRole::kReceives, pass.survey.room(id), bytes};
  PlannedPartitions sample;
  for_each_movable(pass, [&](const TopicPartition& which, const PartitionRegistration& p) {
    const auto rest = pass.memory.size_rests.find(which);
    if (rest != pass.memory.size_rests.end() && !pass.deadlines.has_passed(rest->second.until)) return;
    const double bytes = pass.survey.size_of(which);
    if (bytes <= 0 || p.isr.size() < p.replicas.size() || !is_ready(pass, which)) return;
    sample.add(which, p, bytes, false);
    for (const int32_t id : p.replicas.raw())
      if (brokers.contains(id)) brokers[id].other_bytes -= bytes;
  });
  const PlacementGoal goal{.size = true, .reorders = false, .negligible_bytes = 0, .max_trials = kMaxTrials};
  if (!plan_placement(sample.placed, brokers, goal)) return;
  for (size_t i = 0; i < sample.placed.size() && pass.has_free_slot(); ++i)
    start_if_it_evens(pass, sample.names[i], sample.placed[i], sizes);
}

}  // namespace moldau::healing
