#include <algorithm>
#include <array>
#include <map>

#include "controller/state/replica_states.h"
#include "controller/status/controller_status.h"
#include "controller/status/json_text.h"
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
      for (int32_t id : p.replicas.raw()) ++counts.of(state_of(image, &p, BrokerId(id)));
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
void add_counts(JsonText& out, std::string_view key, const std::array<int64_t, kStates>& counts) {
  out.key(key).open('{');
  for (size_t i = 0; i < kStates; ++i)
    if (static_cast<State>(i) != State::kNonExistent) out.member(name_of(static_cast<State>(i)), counts[i]);
  out.close('}');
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
    anybody |= broker.is_active() && broker.has_uncordoned_dir() && !p.replicas.contains(id);
  });
  return anybody ? "the next pass" : "an active broker that has no replica of it";
}

// ---- operations

class Operations {
 public:
  Operations(JsonText& out, const ControllerStatus& status, const ClusterImage& image)
      : out_(out), status_(status), image_(image) {}

  void add() {
    out_.key("operations").open('[');
    for (const auto& e : status_.elections) add(e);
    for (const auto& r : status_.reassigned) add(r);
    for (const auto& d : status_.deletions) add(d);
    for (const auto& l : status_.leaving) add(l);
    for (const auto& p : status_.passes) add(p);
    for (const TopicPartition& which : status_.placeholders) add_placeholder(which);
    out_.close(']');
  }

 private:
  void begin(std::string_view operation, std::optional<Duration> lasts) {
    out_.open('{').member("operation", operation);
    out_.member("running_ms", lasts ? std::optional(ms(*lasts)) : std::nullopt);
  }
  void progress(std::string_view unit, int64_t done, std::optional<int64_t> of) {
    out_.key("progress").open('{').member("unit", unit).member("done", done).member("of", of).close('}');
  }
  void end(std::string_view step, std::optional<int64_t> eta_ms, const std::vector<std::string>& waits_for) {
    out_.member("step", step).member("eta_ms", eta_ms).key("waits_for").open('[');
    for (const std::string& each : waits_for) out_.value(each);
    out_.close(']').close('}');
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
    out_.member("topic", topic->name).member("partition", e.which.partition.value);
    progress("log ends", e.reported, e.needed);
    end("the replicas report their log ends", std::nullopt, e.waits_for);
  }

  void add(const ControllerStatus::Reassigned& r) {
    const TopicImage* topic = image_.topic(r.which.topic_id);
    const PartitionRegistration* p = topic ? topic->partition(r.which.partition) : nullptr;
    if (!p || !p->is_reassigning()) return;  // done meanwhile
    begin(name_of(Operation::kReassignment), r.lasts);
    out_.member("topic", topic->name).member("partition", r.which.partition.value);
    out_.member("replicas", p->replicas).member("isr", p->isr);
    out_.member("adding", p->adding_replicas).member("removing", p->removing_replicas);
    const auto joined = std::ranges::count_if(p->adding_replicas.raw(),
                                              [&](int32_t id) { return p->isr.contains(BrokerId(id)); });
    progress("new replicas in the ISR", joined, static_cast<int64_t>(p->adding_replicas.size()));
    end("4 of 12: the new replicas join the ISR",
        eta(status_.reassigning_for, status_.reassignments_completed, status_.reassigning),
        why_reassigning(image_, *p));
  }

  void add(const ControllerStatus::Deletion& d) {
    begin(name_of(Operation::kTopicDeletion), d.lasts);
    out_.member("topic", d.topic);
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
    out_.member("broker", l.id.value).member("leads", l.leads);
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
    if (p.cause.node != kNoBroker) out_.member("broker", p.cause.node.value);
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
    out_.member("topic", topic->name).member("partition", which.partition.value);
    out_.member("replicas", p->replicas);
    const auto there = std::ranges::count_if(p->replicas.raw(), [](int32_t id) { return id >= 0; });
    progress("replicas", there, static_cast<int64_t>(p->replicas.size()));
    end("brokers replace the placeholders", std::nullopt, {why_unfilled(image_, *p)});
  }

  JsonText& out_;
  const ControllerStatus& status_;
  const ClusterImage& image_;
};

// ---- a partition's history

void add_shape(JsonText& out, std::string_view key, const PartitionShape& shape) {
  out.key(key)
      .open('{')
      .member("leader", shape.leader.value)
      .member("leader_epoch", shape.leader_epoch.value);
  out.member("replicas", shape.replicas).member("isr", shape.isr);
  if (!shape.adding.empty()) out.member("adding", shape.adding);
  if (!shape.removing.empty()) out.member("removing", shape.removing);
  out.close('}');
}

void add_record(JsonText& out, const Transition& t) {
  const auto decoded = protocol::decode_metadata_record(as_bytes(t.record));
  if (!decoded) return;
  std::visit(
      [&]<class R>(const R& record) {
        out.member("record", R::kName).member("record_version", decoded->version);
        out.key("data").raw(protocol::to_json(R::kInfo, &record, decoded->version));
      },
      decoded->record);
}

void add_transition(JsonText& out, const Transition& t, Offset committed_end) {
  out.open('{').member("offset", t.offset.value).member("committed", t.offset < committed_end);
  out.member("at_ms", t.at).member("cause", name_of(t.cause.operation));
  if (t.cause.node != kNoBroker) out.member("broker", t.cause.node.value);
  out.member("topic_id", t.which.topic_id.text());
  out.key("states").open('[');
  if (t.from != t.to || t.to != PartitionState::kNonExistent)  // else nobody remembers what it was
    out.value(name_of(t.from));
  // A creation goes through it inside of its record.
  if (t.from == PartitionState::kNonExistent && t.to != PartitionState::kNonExistent)
    out.value(name_of(PartitionState::kNew));
  out.value(name_of(t.to)).close(']');
  if (t.from != PartitionState::kNonExistent) add_shape(out, "before", t.before);
  if (t.to != PartitionState::kNonExistent) add_shape(out, "after", t.after);
  add_record(out, t);
  out.close('}');
}

}  // namespace

std::string status_json(const ControllerStatus& status, const ClusterImage& image) {
  const Counts counts = count(status, image);
  JsonText out;
  out.open('{').member("active", true).member("node_id", status.node.value);
  out.member("leader", status.node.value).member("epoch", status.term.epoch.value);
  out.member("active_ms", ms(status.active_for));
  out.member("log_end_offset", status.term.applied_end.value);
  out.member("committed_end_offset", status.term.committed_end.value);
  out.key("brokers").open('{').member("active", counts.active).member("fenced", counts.fenced);
  out.member("in_controlled_shutdown", counts.leaving).close('}');
  add_counts<PartitionState>(out, "partitions", counts.partitions);
  add_counts<ReplicaState>(out, "replicas", counts.replicas);
  out.key("running").open('{').member("reassignments", status.reassigning);
  out.member("reassignments_completed", status.reassigning > 0 ? status.reassignments_completed : 0);
  out.member("deletions", status.deletions.size()).member("controlled_shutdowns", status.leaving.size());
  out.member("unfinished_passes", status.passes.size());
  out.member("partitions_with_placeholders", status.with_placeholders).close('}');
  out.key("vacancies").open('{').member("partitions", status.term.vacancies.partitions);
  out.member("vacancies", status.term.vacancies.vacancies);
  out.member("catching_up", status.term.vacancies.catching_up);
  out.member("filled", status.term.vacancies.filled).close('}');
  Operations(out, status, image).add();
  out.key("refused_transitions").open('{').member("count", status.term.illegal_transitions);
  out.key("last").open('[');
  for (const std::string& why : status.term.last_refused) out.value(why);
  out.close(']').close('}').close('}');
  return std::move(out).take() + "\n";
}

std::string standby_json(BrokerId node, BrokerId leader) {
  JsonText out;
  out.open('{').member("active", false).member("node_id", node.value);
  out.member("leader", leader == kNoBroker ? std::nullopt : std::optional(leader.value)).close('}');
  return std::move(out).take() + "\n";
}

std::string history_json(const PartitionHistory& history) {
  JsonText out;
  out.open('{').member("topic", history.topic).member("partition", history.partition.value);
  out.member("state", name_of(state_of(history.now ? &*history.now : nullptr)));
  if (history.now) {
    add_shape(out, "now", PartitionShape(*history.now));
    out.key("replicas").open('[');
    for (const auto& [id, state] : history.replica_states)
      out.open('{').member("broker", id.value).member("state", state).close('}');
    out.close(']');
  }
  out.key("transitions").open('[');
  for (const Transition& t : history.transitions) add_transition(out, t, history.committed_end);
  out.close(']').close('}');
  return std::move(out).take() + "\n";
}

}  // namespace moldau
