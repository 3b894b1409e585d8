#include "cli/operate/health_actions.h"

#include <fmt/format.h>

#include <ostream>
#include <set>

#include "admin/health/verdict.h"
#include "cli/usage/needed_acls.h"
#include "config/cluster_keys.h"
#include "config/ignored_keys.h"
#include "config/value.h"
#include "metadata/topic_names.h"
#include "operations/admin/configs.h"
#include "operations/admin/hanging_search.h"
#include "operations/admin/transaction_requests.h"
#include "operations/operate/survey.h"
#include "operations/storage/storage_nodes.h"

namespace moldau::cli {
namespace {

constexpr Duration kCheckInterval = std::chrono::milliseconds(250);
constexpr size_t kMaxPartitionRows = 20;  // in a table; JSON has all

void print_verdict(Session& session, Description description, const health::Verdict& verdict) {
  Table reasons{"reasons", {"reason", "message"}, {}};
  for (const health::Verdict::Reason& reason : verdict.reasons)
    reasons.rows.push_back({reason.kind, reason.message});
  Table partitions{
      "affected_partitions", {"topic", "partition", "reason", "leader", "replicas", "isr", "min_isr"}, {}};
  for (const auto& [kind, p] : verdict.partitions) {
    if (session.format == Format::kTable && partitions.rows.size() == kMaxPartitionRows) break;
    partitions.rows.push_back({p->topic, p->index, kind, p->leader < 0 ? Cell() : Cell(p->leader),
                               p->replicas, p->isr, p->min_isr()});
  }
  const size_t omitted = verdict.partitions.size() - partitions.rows.size();
  description.tables = {std::move(reasons), std::move(partitions)};
  print(session.out, session.format, description);
  if (omitted > 0) session.out << "... and " << omitted << " more; --format json lists all\n";
}

// The reason with its first partitions.
std::string awaited_text(const health::Verdict& verdict, const health::Verdict::Reason& reason) {
  constexpr size_t kMaxNamed = 3;
  std::vector<std::string> names;
  for (const auto& [kind, p] : verdict.partitions)
    if (kind == reason.kind && names.size() <= kMaxNamed)
      names.push_back(names.size() == kMaxNamed ? "..." : fmt::format("{}-{}", p->topic, p->index));
  if (names.empty()) return reason.message;
  return fmt::format("{} ({}){}", reason.message, fmt::join(names, ", "),
                     reason.kind == "too_few_replicas" ? "; waiting alone does not help" : "");
}

// A node that does not respond has a reason of its own in the verdict.
void add_storage_reports(Cluster& cluster, health::ClusterState& state) {
  std::set<int32_t> brokers;
  for (const auto& [id, broker] : state.brokers)
    if (state.is_up(id)) brokers.insert(id);
  for (auto& [id, report] : StorageNodes(cluster, cluster.timeout() / 2).discover(brokers))
    if (auto known = health::report_or_stall(std::move(report))) state.storage[id] = *std::move(known);
}

std::vector<std::string> ignored_keys_of(BrokerId broker, const ResourceConfigs& configs) {
  std::map<config::Source, config::Properties> places;
  for (const ConfigEntry& entry : configs.entries)
    for (const ConfigSynonym& synonym : entry.synonyms)
      if (synonym.value) places[synonym.source].emplace(synonym.name, *synonym.value);
  return config::ignored_key_warnings(
      places[config::Source::kStaticBroker], places[config::Source::kDynamicBroker],
      places[config::Source::kDynamicDefaultBroker], {.id = broker, .is_broker = true});
}

void warn_of_demoted_brokers(Session& session, const ResourceConfigs& configs) {
  for (const ConfigEntry& entry : configs.entries)
    if (entry.name == kDemotedBrokers && entry.value)
      for (const std::string_view id : config::split_list(*entry.value))
        session.warn(fmt::format(
            "warning: broker {0} is demoted, so it leads only partitions that no other broker can lead. "
            "`moldau broker promote {0}` ends that",
            id));
}

// This is no part of the verdict, so a broker that denies the request or does not respond is skipped.
void warn_of_settings(Session& session, const health::ClusterState& state) {
  std::set<int32_t> running;
  for (const auto& entry : state.brokers)
    if (state.is_up(entry.first)) running.insert(entry.first);
  const ConfigSelection keys{.keys = std::vector<std::string_view>{"min.insync.replicas", kDemotedBrokers},
                             .synonyms = true};
  const auto all = describe_brokers(session.cluster, running, keys, session.cluster.timeout() / 4);
  if (!all.empty()) warn_of_demoted_brokers(session, all.begin()->second);
  std::map<std::string, std::vector<int32_t>> brokers_by_warning;
  for (const auto& [id, configs] : all)
    for (const std::string& warning : ignored_keys_of(BrokerId(id), configs))
      brokers_by_warning[warning].push_back(id);
  for (const auto& [warning, ids] : brokers_by_warning)
    session.warn(fmt::format("warning: in the file of broker{} {}, {}", ids.size() == 1 ? "" : "s",
                             fmt::join(ids, ", "), warning));
}

void warn_of_retired_controllers(Session& session, const health::ClusterState& state) {
  std::set<int32_t> older;
  for (const auto& [node, report] : state.storage)
    older.insert(report.older_controllers.begin(), report.older_controllers.end());
  for (const int32_t id : older)
    if (!state.quorum.voter(id))
      session.warn(
          fmt::format("warning: controller {0} is no voter, but is registered as Apache Kafka. That turns "
                      "off the protection against missing disks. If it has stopped for good, run "
                      "`moldau quorum remove {0} --unregister`",
                      id));
}

// No part of the verdict either: the leader aborts such a transaction after transaction.max.timeout.ms. The search needs every
// transaction coordinator, and must not wait for a broker that is down.
void warn_of_hanging_transactions(Session& session, const health::ClusterState& state) {
  constexpr int64_t kMinIdleMs = 10'000;
  constexpr size_t kMaxNamed = 10;
  std::vector<TopicPartitionName> partitions;
  bool has_coordinators = false;
  for (const health::SurveyedPartition& p : state.partitions) {
    const bool is_served = state.is_up(p.leader);
    if (!is_served && (p.leader >= 0 || p.topic == kTransactionStateTopic)) return;
    has_coordinators |= p.topic == kTransactionStateTopic;
    if (is_served) partitions.push_back({p.topic, p.index});
  }
  if (!has_coordinators) return;
  const auto hanging =
      survey_hanging_transactions(session.cluster, partitions, session.wall_ms() - kMinIdleMs);
  if (!hanging) return;
  for (const OpenTransaction& open : std::span(*hanging).first(std::min(hanging->size(), kMaxNamed)))
    session.warn(fmt::format(
        "warning: {0} has a hanging transaction, which stops read_committed consumers at offset {1}. "
        "To end it now, run `moldau txn abort --topic {2} --partition {3} --start-offset {1}`",
        partition_text(open.partition), open.start_offset, open.partition.topic, open.partition.partition));
  if (hanging->size() > kMaxNamed)
    session.warn(
        fmt::format("warning: {} transactions are hanging in all; `moldau txn find-hanging` lists them",
                    hanging->size()));
}

void warn_beside_verdict(Session& session, const health::ClusterState& state) {
  warn_of_settings(session, state);
  warn_of_retired_controllers(session, state);
  warn_of_hanging_transactions(session, state);
}

// JSON has only the total, and names the others in its reasons.
Cell share_cell(int64_t good, int64_t total, std::string_view state) {
  Cell cell(total);
  if (good < total) cell.text = fmt::format("{} of {} {}", good, total, state);
  return cell;
}

Cell brokers_cell(const health::ClusterState& state) {
  const auto is_up = [&](const auto& broker) { return state.is_up(broker.first); };
  return share_cell(std::ranges::count_if(state.brokers, is_up), std::ssize(state.brokers), "brokers up");
}

Cell voters_cell(const health::QuorumView& quorum) {
  return share_cell(quorum.caught_up_voter_count(), quorum.voter_count(), "voters caught up");
}

Result<health::ClusterState> survey_with_storage(Session& session) {
  Result<health::ClusterState> state = survey_cluster(session.cluster);
  if (!state)
    return std::unexpected(
        with_needed_acl(state.error(), needed_operations(session.command, state.error().code)));
  add_storage_reports(session.cluster, *state);
  return state;
}

using HealthJudge = std::function<Result<health::Verdict>(const health::ClusterState&)>;
using Fields = std::function<std::vector<Description::Field>(bool good, const health::ClusterState* state)>;

Status run_check(Session& session, const WaitOptions& options, const HealthJudge& judge, const Fields& fields,
                 void (*warn)(Session&, const health::ClusterState&) = nullptr) {
  Wire& wire = session.cluster.wire();
  const Instant until = wire.now() + from_seconds(options.max_wait_s);
  for (std::string reported;; wire.pause(kCheckInterval)) {
    const Result<health::ClusterState> state = survey_with_storage(session);
    TRY_ASSIGN(const health::Verdict verdict,
               state ? judge(*state) : health::verdict_without_state(state.error()));
    const bool good = verdict.reasons.empty();
    if (good || !options.wait || wire.now() >= until) {
      print_verdict(session, {fields(good, state ? &*state : nullptr), {}}, verdict);
      if (state && warn) warn(session, *state);
      if (!good) session.exit_code = kRefused;
      if (!good && options.wait)
        session.warn(fmt::format("gave up after {:g} s (--max-wait)", options.max_wait_s));
      return {};
    }
    std::string line;
    for (const health::Verdict::Reason& reason : verdict.reasons)
      line += (line.empty() ? "waiting: " : "; ") + awaited_text(verdict, reason);
    if (line != reported) session.warn(line);
    reported = std::move(line);
  }
}

}  // namespace

Status check_health(Session& session, const WaitOptions& options) {
  const auto fields = [](bool good, const health::ClusterState* state) {
    return std::vector<Description::Field>{
        {"healthy", good},
        {"controller", state ? Cell(state->quorum.leader) : Cell()},
        {"voters", state ? voters_cell(state->quorum) : Cell()},
        {"brokers", state ? brokers_cell(*state) : Cell()},
        {"partitions", state ? Cell(static_cast<int64_t>(state->partitions.size())) : Cell()},
        {"placeholders", state ? placeholders_cell(state->placeholders()) : Cell()}};
  };
  return run_check(session, options, health::judge_health, fields, warn_beside_verdict);
}

Status check_safe_to_stop(Session& session, int32_t node, const WaitOptions& options) {
  return run_check(
      session, options, [node](const health::ClusterState& state) { return health::judge_stop(state, node); },
      [node](bool good, const health::ClusterState*) {
        return std::vector<Description::Field>{{"broker", node}, {"safe_to_stop", good}};
      });
}

}  // namespace moldau::cli
