#include <algorithm>
#include <array>
#include <map>

#include "controller/partition/replica_states.h"
#include "controller/status/controller_status.h"
#include "controller/status/mirror_operations.h"
#include "controller/status/reassignment_steps.h"
#include "metadata/cordons.h"
#include "protocol/json.h"
#include "protocol/metadata_record.h"

namespace moldau {
namespace {

int64_t ms(Duration d) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(d).count();
}

std::string text(BrokerId id) {
  return std::to_string(id.value);
}

json::Array ids(const ReplicaList& list) {
  return json::array_of(list.raw());
}

// ---- states by count

struct Counts {
  std::array<int64_t, 4> partitions{};  // by PartitionState, as the next by ReplicaState
  std::array<int64_t, 7> replicas{};
  int64_t active = 0, fenced = 0, leaving = 0;  // brokers

  int64_t& of(PartitionState state) { return partitions[static_cast<size_t>(state)]; }
  int64_t& of(ReplicaState state) { return replicas[static_cast<size_t>(state)]; }
};

Counts count(const ControllerStatus& status, const ClusterImage& image) {
  Counts counts;
  image.topics().for_each([&](const Uuid&, const TopicImage& topic) {
    topic.partitions.for_each([&](PartitionId, const PartitionRegistration& p) {
      ++counts.of(state_of(&p));
      for (int32_t id : p.replicas.raw())
        if (id >= 0) ++counts.of(state_of(image, &p, BrokerId(id)));  // placeholders have their own count
    });
  });
  image.brokers().for_each([&](BrokerId, const BrokerRegistration& broker) {
    ++(broker.is_active() ? counts.active : broker.fenced ? counts.fenced : counts.leaving);
  });
  for (const ControllerStatus::Removals& removals : status.removals)
    counts.of(image.is_active(removals.broker) ? ReplicaState::kDeletionStarted
                                               : ReplicaState::kDeletionIneligible) += removals.replicas;
  return counts;
}

// NonExistent ones aren't anywhere, so nobody counts them.
template <class State, size_t kStates>
json::Object by_state(const std::array<int64_t, kStates>& counts) {
  json::Object out;
  for (size_t i = 0; i < kStates; ++i)
    if (static_cast<State>(i) != State::kNonExistent) out[name_of(static_cast<State>(i))] = counts[i];
  return out;
}

// ---- what an operation waits for

std::string broker_state(const ClusterImage& image, BrokerId id) {
  const BrokerRegistration* broker = image.broker(id);
  if (!broker) return "broker " + text(id) + " is not registered";
  if (broker->fenced) return "broker " + text(id) + " is fenced";
  if (broker->in_controlled_shutdown) return "broker " + text(id) + " is shutting down";
  return {};
}

std::string why_not_in_sync(const ClusterImage& image, const PartitionRegistration& p, BrokerId id) {
  if (std::string state = broker_state(image, id); !state.empty()) return state;
  if (!image.broker(id)->has_online_dir(p.directory_of(id)))
    return "the directory of the replica on broker " + text(id) + " is offline";
  return "the replica on broker " + text(id) + " has to catch up and join the ISR";
}

std::vector<std::string> why_reassigning(const ClusterImage& image, const PartitionRegistration& p) {
  std::vector<std::string> why;
  if (!p.has_leader()) why.push_back("the partition has no leader");
  for (int32_t id : p.adding_replicas.raw())
    if (!p.isr.contains(BrokerId(id))) why.push_back(why_not_in_sync(image, p, BrokerId(id)));
  if (!why.empty()) return why;
  for (int32_t id : p.replicas.raw())  // of the target, where all that are added are there
    if (!p.isr.contains(BrokerId(id)) && !p.removing_replicas.contains(BrokerId(id)))
      why.push_back(why_not_in_sync(image, p, BrokerId(id)));
  if (why.empty()) why.push_back("the leader's next change of the ISR");
  return why;
}

std::string why_unfilled(const ClusterImage& image, const PartitionRegistration& p) {
  if (p.is_reassigning()) return "the end of its reassignment";
  if (!p.has_leader()) return "a leader";
  bool anybody = false;
  image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    anybody |= broker.is_active() && !is_cordoned(image, broker) && !p.replicas.contains(id);
  });
  return anybody ? "the next pass" : "an active broker that has no replica of it";
}

// ---- operations

class Operations {
 public:
  Operations(const ControllerStatus& status, const ClusterImage& image) : status_(status), image_(image) {}

  json::Array list() && {
    for (const auto& e : status_.elections) add(e);
    for (const auto& r : status_.reassigned) add(r);
    for (const auto& d : status_.deletions) add(d);
    for (const auto& l : status_.leaving) add(l);
    for (const auto& p : status_.passes) add(p);
    for (const TopicPartition& which : status_.placeholders) add_placeholder(which);
    return std::move(all_);
  }

 private:
  void begin(std::string_view operation, std::optional<Duration> lasts) {
    current_ = {{"operation", operation}, {"running_ms", lasts ? json::Value(ms(*lasts)) : json::Value()}};
  }
  void progress(std::string_view unit, int64_t done, std::optional<int64_t> of) {
    current_["progress"] = json::Object{{"unit", unit}, {"done", done}, {"of", json::or_null(of)}};
  }
  void end(std::string_view step, std::optional<int64_t> eta_ms, const std::vector<std::string>& waits_for) {
    current_.insert(
        {{"step", step}, {"eta_ms", json::or_null(eta_ms)}, {"waits_for", json::array_of(waits_for)}});
    all_.push_back(std::move(current_));
  }
  // What is left, if it goes on as it went.
  static std::optional<int64_t> eta(Duration lasts, int64_t done, int64_t left) {
    if (done <= 0 || left < 0) return std::nullopt;
    return static_cast<int64_t>(static_cast<double>(ms(lasts)) * static_cast<double>(left) /
                                static_cast<double>(done));
  }

  void add(const AwaitedReports& e) {
    const TopicImage* topic = image_.topic(e.which.topic_id);
    if (!topic) return;
    begin(name_of(Operation::kLogEndElection), std::nullopt);
    current_.insert({{"topic", topic->name}, {"partition", e.which.partition.value}});
    progress("log ends", e.reported, e.needed);
    end("the replicas report their log ends", std::nullopt, e.waits_for);
  }

  void add(const ControllerStatus::Reassigned& r) {
    const TopicImage* topic = image_.topic(r.which.topic_id);
    const PartitionRegistration* p = topic ? topic->partition(r.which.partition) : nullptr;
    if (!p || !p->is_reassigning()) return;  // done meanwhile
    const auto reason = status_.term.healing.moves.find(r.which);
    const bool heals = reason != status_.term.healing.moves.end();
    begin(name_of(heals ? Operation::kHealing : Operation::kReassignment), r.lasts);
    if (heals) current_["reason"] = reason->second;
    current_.insert({{"topic", topic->name}, {"partition", r.which.partition.value}});
    current_.insert({{"replicas", ids(p->replicas)}, {"isr", ids(p->isr)}});
    current_.insert({{"adding", ids(p->adding_replicas)}, {"removing", ids(p->removing_replicas)}});
    const auto joined = std::ranges::count_if(p->adding_replicas.raw(),
                                              [&](int32_t id) { return p->isr.contains(BrokerId(id)); });
    progress("new replicas in the ISR", joined, static_cast<int64_t>(p->adding_replicas.size()));
    end("4 of 12: the new replicas join the ISR",
        eta(status_.reassigning_for, status_.reassignments_completed, status_.reassigning),
        why_reassigning(image_, *p));
  }

  void add(const ControllerStatus::Deletion& d) {
    begin(name_of(Operation::kTopicDeletion), d.lasts);
    current_["topic"] = d.topic;
    std::vector<std::string> why;
    bool ineligible = false;
    for (BrokerId id : d.waits_for) {
      const std::string state = broker_state(image_, id);
      ineligible |= !state.empty();
      why.push_back(state.empty() ? "broker " + text(id) + " to delete its replicas" : state);
    }
    end(std::string(name_of(ineligible ? ReplicaState::kDeletionIneligible : ReplicaState::kDeletionStarted)),
        std::nullopt, why);
  }

  void add(const ControllerStatus::LeavingBroker& l) {
    begin(name_of(Operation::kControlledShutdown), std::nullopt);
    current_.insert({{"broker", l.id.value}, {"leads", l.leads}});
    std::vector<std::string> why;
    if (l.leads > 0) why.push_back("partitions that no other broker can lead: " + std::to_string(l.leads));
    for (BrokerId id : l.behind)
      why.push_back("broker " + text(id) + " to have the metadata up to offset " +
                    std::to_string(l.until->value));
    if (why.empty()) why.push_back("its next heartbeat");
    end(l.leads > 0 ? "its leaderships move" : "the other brokers learn the new leaders", std::nullopt, why);
  }

  void add(const ControllerStatus::Pass& p) {
    begin(name_of(p.cause.operation), p.lasts);
    if (p.cause.node != kNoBroker) current_["broker"] = p.cause.node.value;
    const bool known = p.at_most >= p.so_far.records && p.at_most > 0;
    progress("records", p.so_far.records, known ? std::optional(p.at_most) : std::nullopt);
    end("pass " + std::to_string(p.so_far.passes + 1),
        known ? eta(p.lasts, p.so_far.records, p.at_most - p.so_far.records) : std::nullopt,
        {"its next pass"});
  }

  void add_placeholder(const TopicPartition& which) {
    const TopicImage* topic = image_.topic(which.topic_id);
    const PartitionRegistration* p = topic ? topic->partition(which.partition) : nullptr;
    if (!p) return;
    begin(name_of(Operation::kPlaceholderFilling), std::nullopt);
    current_.insert({{"topic", topic->name}, {"partition", which.partition.value}});
    current_["replicas"] = ids(p->replicas);
    const auto there = std::ranges::count_if(p->replicas.raw(), [](int32_t id) { return id >= 0; });
    progress("replicas", there, static_cast<int64_t>(p->replicas.size()));
    end("brokers replace the placeholders", std::nullopt, {why_unfilled(image_, *p)});
  }

  const ControllerStatus& status_;
  const ClusterImage& image_;
  json::Array all_;
  json::Object current_;
};

// ---- fenced brokers

std::string_view fencing_cause(const BrokerRegistration& broker, const Fencing* fencing) {
  if (!fencing) return broker.in_controlled_shutdown ? "shutdown" : "unknown";
  switch (fencing->cause) {
    case Operation::kBrokerCrash: return "crash";
    case Operation::kBrokerFailure: return "no_heartbeat";
    case Operation::kControlledShutdown: return "shutdown";
    case Operation::kFencing: return "own_request";
    case Operation::kBrokerRegistration: return "starting";
    default: return "unknown";
  }
}

json::Array fenced_brokers_json(const ControllerStatus& status, const ClusterImage& image) {
  const Instant now = status.term.active_since + status.active_for;
  json::Array out;
  image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    if (!broker.fenced) return;
    const auto known = status.term.fencings.find(id);
    const Fencing* fencing = known == status.term.fencings.end() ? nullptr : &known->second;
    out.push_back(json::Object{
        {"broker", id.value},
        {"cause", fencing_cause(broker, fencing)},
        {"for_ms", fencing && fencing->at ? json::Value(ms(now - *fencing->at)) : json::Value()}});
  });
  return out;
}

// ---- a partition's history

json::Object shape_json(const PartitionShape& shape) {
  json::Object out{{"leader", shape.leader.value},
                   {"leader_epoch", shape.leader_epoch.value},
                   {"replicas", ids(shape.replicas)},
                   {"isr", ids(shape.isr)}};
  if (!shape.adding.empty()) out["adding"] = ids(shape.adding);
  if (!shape.removing.empty()) out["removing"] = ids(shape.removing);
  return out;
}

json::Object preview_json(const ElectionPreview& preview) {
  json::Array replicas;
  for (const ElectionPreview::Replica& replica : preview.replicas) {
    json::Object out{{"broker", replica.id.value}, {"can_lead", replica.can_lead}};
    if (replica.log)
      out.insert(
          {{"log_end_offset", replica.log->end.value}, {"last_epoch", replica.log->last_epoch().value}});
    if (replica.lost)
      out.insert({{"lost_offsets", *replica.lost}, {"lost_committed_offsets", *replica.committed_lost}});
    replicas.push_back(std::move(out));
  }
  return {{"winner", preview.winner.value}, {"replicas", std::move(replicas)}};
}

void add_record(json::Object& out, const Transition& t) {
  const auto decoded = protocol::decode_metadata_record(as_bytes(t.record));
  if (!decoded) return;
  const auto [name, data] = std::visit(
      [&]<class R>(const R& record) {
        return std::pair(std::string_view(R::kName),
                         protocol::to_json_value(R::kInfo, &record, decoded->version));
      },
      decoded->record);
  out.insert({{"record", name}, {"record_version", decoded->version}, {"data", data}});
}

json::Array replica_changes_json(const std::vector<ReplicaChange>& changes) {
  json::Array out;
  for (const ReplicaChange& change : changes) {
    json::Array states;
    for (const ReplicaState state : change.states) states.emplace_back(name_of(state));
    out.push_back(json::Object{{"broker", change.broker.value}, {"states", std::move(states)}});
  }
  return out;
}

json::Array steps_json(const std::vector<ReassignmentStep>& steps) {
  json::Array out;
  for (const ReassignmentStep& step : steps)
    out.push_back(json::Object{{"step", json::or_null(step.number)},
                               {"action", step.action},
                               {"replicas", ids(step.replicas)},
                               {"leader", step.leader.value},
                               {"isr", ids(step.isr)}});
  return out;
}

json::Object transition_json(const HistoryEntry& t, Offset committed_end) {
  json::Object out{{"offset", t.offset.value},
                   {"committed", t.offset < committed_end},
                   {"at_ms", t.at},
                   {"cause", name_of(t.cause.operation)}};
  if (t.cause.node != kNoBroker) out["broker"] = t.cause.node.value;
  if (t.cause.operation == Operation::kBrokerCrash) out["crashed"] = true;
  out["topic_id"] = t.which.topic_id.text();
  json::Array& states = out["states"].emplace_array();
  if (t.from != t.to || t.to != PartitionState::kNonExistent)  // else nobody remembers what it was
    states.emplace_back(name_of(t.from));
  // A creation goes through it inside of its record.
  if (t.from == PartitionState::kNonExistent && t.to != PartitionState::kNonExistent)
    states.emplace_back(name_of(PartitionState::kNew));
  states.emplace_back(name_of(t.to));
  if (t.from != PartitionState::kNonExistent) out["before"] = shape_json(t.before);
  if (t.to != PartitionState::kNonExistent) out["after"] = shape_json(t.after);
  out["replica_transitions"] = replica_changes_json(t.replicas);
  if (const auto steps = reassignment_steps(t); !steps.empty()) out["reassignment_steps"] = steps_json(steps);
  add_record(out, t);
  return out;
}

}  // namespace

std::string status_json(const ControllerStatus& status, const ClusterImage& image) {
  const Counts counts = count(status, image);
  const Vacancies::Counts& vacancies = status.term.vacancies;
  json::Object out{{"active", true},
                   {"node_id", status.node.value},
                   {"leader", status.node.value},
                   {"epoch", status.term.epoch.value},
                   {"active_ms", ms(status.active_for)},
                   {"log_end_offset", status.term.applied_end.value},
                   {"committed_end_offset", status.term.committed_end.value}};
  out["brokers"] = json::Object{
      {"active", counts.active}, {"fenced", counts.fenced}, {"in_controlled_shutdown", counts.leaving}};
  out["partitions"] = by_state<PartitionState>(counts.partitions);
  out["replicas"] = by_state<ReplicaState>(counts.replicas);
  out["running"] =
      json::Object{{"reassignments", status.reassigning},
                   {"reassignments_completed", status.reassigning > 0 ? status.reassignments_completed : 0},
                   {"deletions", status.deletions.size()},
                   {"controlled_shutdowns", status.leaving.size()},
                   {"unfinished_passes", status.passes.size()},
                   {"partitions_with_placeholders", status.with_placeholders}};
  out["vacancies"] = json::Object{{"partitions", vacancies.partitions},
                                  {"vacancies", vacancies.vacancies},
                                  {"catching_up", vacancies.catching_up},
                                  {"filled", vacancies.filled}};
  const HealingStatus& healer = status.term.healing;
  out["healing"] =
      json::Object{{"state", healer.state()},       {"waits_for", json::array_of(healer.waits_for)},
                   {"moves", healer.moves.size()},  {"completed", healer.completed},
                   {"cancelled", healer.cancelled}, {"lost_replicas", healer.lost_replicas}};
  out["operations"] = Operations(status, image).list();
  add_mirror_operations(image, out["operations"].as_array());
  out["refused_transitions"] = json::Object{{"count", status.term.illegal_transitions},
                                            {"last", json::array_of(status.term.last_refused)}};
  json::Array crashes;
  for (const DetectedCrash& crash : status.term.last_crashes)
    crashes.push_back(
        json::Object{{"broker", crash.broker.value}, {"at_ms", crash.at}, {"evidence", crash.evidence}});
  out["detected_crashes"] = json::Object{{"count", status.term.crashes}, {"last", std::move(crashes)}};
  json::Array degraded;
  for (const ControllerStatus::Degraded& broker : status.degraded)
    degraded.push_back(
        json::Object{{"broker", broker.id.value}, {"cause", broker.cause}, {"for_ms", to_ms(broker.lasts)}});
  out["degraded_brokers"] = std::move(degraded);
  out["fenced_brokers"] = fenced_brokers_json(status, image);
  json::Array demoted;
  for (const BrokerId id : status.demoted) demoted.push_back(id.value);
  out["demoted_brokers"] = std::move(demoted);
  return json::serialize(std::move(out)) + "\n";
}

std::string standby_json(BrokerId node, BrokerId leader) {
  return json::serialize(
             json::Object{{"active", false},
                          {"node_id", node.value},
                          {"leader", leader == kNoBroker ? json::Value() : json::Value(leader.value)}}) +
         "\n";
}

std::string history_json(const PartitionHistory& history) {
  json::Object out{{"topic", history.topic},
                   {"partition", history.partition.value},
                   {"state", name_of(state_of(history.now ? &*history.now : nullptr))}};
  if (history.now) {
    json::Object now = shape_json(PartitionShape(*history.now));
    if (!history.now->in_conflict.empty()) now["in_conflict"] = ids(history.now->in_conflict);
    if (!history.now->may_truncate.empty()) now["may_truncate"] = ids(history.now->may_truncate);
    out["now"] = std::move(now);
    json::Array& replicas = out["replicas"].emplace_array();
    for (const auto& [id, state] : history.replica_states)
      replicas.push_back(json::Object{{"broker", id.value}, {"state", state}});
  }
  if (history.election) out["election"] = preview_json(*history.election);
  json::Array& transitions = out["transitions"].emplace_array();
  for (const HistoryEntry& t : history.transitions)
    transitions.push_back(transition_json(t, history.committed_end));
  return json::serialize(std::move(out)) + "\n";
}

}  // namespace moldau
