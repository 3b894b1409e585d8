#include "cli/reassign_progress.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "operations/admin/controller_reports.h"
#include "operations/admin/throttles.h"

namespace moldau::cli {
namespace {

// Empty under a Kafka controller, which degrades no broker.
std::map<int32_t, std::string> degradation_causes(Cluster& cluster) {
  std::map<int32_t, std::string> causes;
  const auto status = client::request_controller_status(cluster);
  if (!status) return causes;
  for (const json::Value& broker : json::elements(json::find(&*status, "degraded_brokers"))) {
    const auto id = json::as_integer<int32_t>(json::find(&broker, "broker"));
    const json::Value* cause = json::find(&broker, "cause");
    if (id && cause && cause->is_string()) causes[*id] = std::string(cause->get_string());
  }
  return causes;
}

std::vector<std::string> what_it_waits_for(const PartitionInfo& p, const Reassignment& r,
                                           std::optional<int64_t> throttle,
                                           const std::map<int32_t, std::string>& degraded) {
  const auto is_missing = [&](int32_t id) {
    return std::ranges::count(p.isr, id) == 0 && std::ranges::count(r.removing, id) == 0;
  };
  std::vector<std::string> why;
  if (!p.has_leader()) why.push_back("a leader");
  for (const int32_t id : r.replicas)
    if (const auto cause = degraded.find(id); cause != degraded.end())
      why.push_back(fmt::format("broker {}: degraded, because {}", id, cause->second));
  // Where fewer are added than removed, the controller waits for all that stay. With quorum.required.acks, it waits for enough.
  const bool needs_all = r.adding.size() < r.removing.size() || std::ranges::none_of(r.adding, is_missing);
  bool copies = false;
  for (int32_t id : needs_all ? r.replicas : r.adding) {
    if (!is_missing(id) || degraded.contains(id)) continue;
    const bool offline = id < 0 || std::ranges::find(p.offline, id) != p.offline.end();
    why.push_back(id < 0 ? "a broker for a placeholder"
                         : fmt::format("broker {}: {}", id, offline ? "offline" : "catches up"));
    copies |= !offline && p.has_leader();
  }
  if (copies && throttle) why.push_back(fmt::format("the throttle of {}/s", size_cell(*throttle).text));
  if (why.empty()) why.push_back("the controller: `moldau controller status` says more");
  return why;
}

}  // namespace

const PartitionInfo* ReassignmentProgress::Look::partition(const std::string& topic, int32_t index) const {
  return find_partition(topics, topic, index);
}

const Reassignment* ReassignmentProgress::Look::reassignment(const std::string& topic, int32_t index) const {
  const auto at = std::ranges::find_if(
      running, [&](const Reassignment& r) { return r.topic == topic && r.partition == index; });
  return at == running.end() ? nullptr : &*at;
}

ReassignmentProgress::Bytes ReassignmentProgress::Look::bytes(const Reassignment& r) const {
  const auto progress = copy_progress(r, partition(r.topic, r.partition), sizes);
  return progress ? Bytes{progress->copied_bytes, progress->total_bytes, true} : Bytes{};
}

Result<ReassignmentProgress::Look> ReassignmentProgress::look(std::set<BrokerId> skipped) {
  Look look;
  look.unresponsive = std::move(skipped);
  TRY_ASSIGN(look.running, running_reassignments(session_.cluster));
  std::set<std::string> names;
  for (const Move& move : plan_) names.insert(move.topic);
  if (plan_.empty())
    for (const Reassignment& r : look.running) names.insert(r.topic);
  if (!names.empty()) {
    TRY_ASSIGN(look.topics,
               named_topics(session_.cluster, std::vector<std::string>(names.begin(), names.end())));
  }
  std::erase_if(look.running, [&](const Reassignment& r) { return !names.contains(r.topic); });
  TRY_ASSIGN(look.sizes, replica_sizes(session_.cluster, look.running, look.unresponsive));
  if (!look.running.empty()) {
    const std::set<int32_t> involved = plan_throttles({}, look.running, {}).brokers;
    if (const auto rates = read_throttle_rates(session_.cluster, &involved, look.unresponsive))
      look.throttle = lowest_throttle_rate(*rates);
    look.degraded = degradation_causes(session_.cluster);
  }
  if (std::ranges::any_of(plan_, [](const Move& move) { return !move.log_dirs.empty(); })) {
    TRY_ASSIGN(look.locations, replica_locations(session_.cluster));
  }
  look.at = session_.cluster.wire().now();
  return look;
}

std::optional<int64_t> ReassignmentProgress::seconds_left(const Look& now, const Reassignment& r) const {
  const Reassignment* former = before_ ? before_->reassignment(r.topic, r.partition) : nullptr;
  if (!former) return std::nullopt;
  const Bytes then = before_->bytes(*former), bytes = now.bytes(r);
  if (!then.known || !bytes.known || bytes.there <= then.there) return std::nullopt;
  const double passed = std::chrono::duration<double>(now.at - before_->at).count();
  const double rate = static_cast<double>(bytes.there - then.there) / passed;
  return static_cast<int64_t>(static_cast<double>(bytes.all - bytes.there) / rate + 0.5);
}

std::vector<Cell> ReassignmentProgress::running_row(const Look& now, const Reassignment& r) const {
  const PartitionInfo* p = now.partition(r.topic, r.partition);
  const Bytes bytes = now.bytes(r);
  const Cell percent = bytes.all > 0 ? Cell(bytes.there * 100 / bytes.all) : Cell();
  const auto joined =
      p ? std::ranges::count_if(r.adding,
                                [&](int32_t id) { return std::ranges::find(p->isr, id) != p->isr.end(); })
        : 0;
  return {r.topic,
          r.partition,
          "running",
          r.adding,
          r.removing,
          fmt::format("{}/{}", joined, r.adding.size()),
          bytes.known ? Cell(bytes.there) : Cell(),
          bytes.known ? Cell(bytes.all) : Cell(),
          percent,
          Cell(seconds_left(now, r)),
          p ? what_it_waits_for(*p, r, now.throttle, now.degraded) : std::vector<std::string>()};
}

std::vector<Cell> ReassignmentProgress::planned_row(const Look& now, const Move& move) const {
  if (const Reassignment* r = now.reassignment(move.topic, move.partition)) return running_row(now, *r);
  const PartitionInfo* p = now.partition(move.topic, move.partition);
  const bool done = p && p->replicas == move.replicas;
  std::vector<std::string> why;
  if (!p) why = {"there is no such partition"};
  if (p && !done) why = {fmt::format("its replicas are {}, and nothing runs", fmt::join(p->replicas, ","))};
  Bytes bytes;
  if (done) {
    for (const auto& [replica, path] : log_dirs_of(move)) {
      const auto at = now.locations.find(replica);
      const ReplicaLocation location = at == now.locations.end() ? ReplicaLocation() : at->second;
      if (location.path == path) continue;
      const bool moving = location.future_path == path;
      if (moving) bytes = {bytes.there + location.future_bytes, bytes.all + location.bytes, true};
      why.push_back(fmt::format("broker {}: {} {}", std::get<2>(replica),
                                moving ? "the copy in" : "the replica is not in", path));
    }
  }
  return {move.topic,
          move.partition,
          bytes.known   ? "running"
          : why.empty() ? "complete"
                        : "not running",
          Cell(),
          Cell(),
          Cell(),
          bytes.known ? Cell(bytes.there) : Cell(),
          bytes.known ? Cell(bytes.all) : Cell(),
          bytes.all > 0 ? Cell(bytes.there * 100 / bytes.all) : Cell(),
          Cell(),
          why};
}

Status ReassignmentProgress::show() {
  TRY_ASSIGN(Look now, look({}));
  if (!before_ && !now.running.empty()) {
    before_ = std::move(now);
    session_.cluster.wire().pause(std::chrono::seconds(1));
    TRY_ASSIGN(now, look(before_->unresponsive));
  }
  Table table{"reassignments",
              {"topic", "partition", "state", "adding", "removing", "in_sync", "bytes", "of_bytes", "percent",
               "seconds_left", "waits_for"},
              {}};
  if (plan_.empty())
    for (const Reassignment& r : now.running) table.rows.push_back(running_row(now, r));
  for (const Move& move : plan_) table.rows.push_back(planned_row(now, move));
  before_ = std::move(now);
  if (table.rows.empty() && session_.format == Format::kTable)
    session_.out << "nothing runs\n";
  else
    print(session_.out, session_.format, table);
  session_.warn_unresponsive(before_->unresponsive, "the sizes of its replicas");
  return {};
}

}  // namespace moldau::cli
