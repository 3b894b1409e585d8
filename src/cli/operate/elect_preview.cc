// `moldau elect unclean --dry-run`.
#include <fmt/format.h>

#include <ostream>
#include <set>
#include <span>

#include "cli/operate/elect_action.h"
#include "operations/admin/controller_reports.h"

namespace moldau::cli {
namespace {

struct CandidateList {
  Table table{"candidates",
              {"topic", "partition", "broker", "result", "log_end_offset", "last_epoch", "lost_offsets",
               "lost_committed_offsets"},
              {}};
  std::set<int32_t> silent_brokers;
};

// The controller compares only the logs that were reported, so with a silent replica its figure is a lower bound.
void mark_losses_as_unknown(std::span<std::vector<Cell>> rows) {
  for (std::vector<Cell>& row : rows)
    for (Cell& lost : std::span(row).last(2))
      if (const int64_t* count = std::get_if<int64_t>(&lost.data))
        lost.text = *count == 0 ? "unknown" : "at least " + lost.text;
}

Status add_candidates(Session& session, std::string_view topic, int32_t partition, CandidateList& list) {
  TRY_ASSIGN(const json::Value history, request_partition_history(session.cluster, topic, partition));
  if (json::as_integer<int32_t>(json::find(json::find(&history, "now"), "leader")).value_or(0) >= 0)
    return {};
  const json::Value* election = json::find(&history, "election");
  if (!election)
    return fail(ErrorCode::kUnsupportedVersion,
                "the active controller runs an older Moldau, which cannot preview an election");
  const int32_t winner = json::as_integer<int32_t>(json::find(election, "winner")).value_or(-1);
  if (winner < 0) session.warn(fmt::format("{}-{}: no replica can be elected now", topic, partition));
  const size_t first_row = list.table.rows.size();
  std::set<int32_t> silent;
  for (const json::Value& replica : json::elements(json::find(election, "replicas"))) {
    const auto number = [&](std::string_view key) {
      return json::as_integer<int64_t>(json::find(&replica, key));
    };
    const auto broker = static_cast<int32_t>(number("broker").value_or(-1));
    const json::Value* can_lead = json::find(&replica, "can_lead");
    const std::string_view result = broker == winner                ? "would lead"
                                    : can_lead && *can_lead == true ? "candidate"
                                                                    : "unavailable";
    if (!number("log_end_offset") && broker != winner) silent.insert(broker);
    if (broker == winner && number("log_end_offset") == 0)
      session.warn(
          fmt::format("{}-{}: broker {} has reported no records: whatever a missing log holds would be lost",
                      topic, partition, broker));
    else if (broker == winner && number("log_end_offset") && !number("lost_offsets"))
      session.warn(
          fmt::format("{}-{}: broker {} has had another log: records that only that one has would be lost",
                      topic, partition, broker));
    list.table.rows.push_back({topic, partition, broker, result, number("log_end_offset"),
                               number("last_epoch"), number("lost_offsets"),
                               number("lost_committed_offsets")});
  }
  if (!silent.empty()) mark_losses_as_unknown(std::span(list.table.rows).subspan(first_row));
  list.silent_brokers.merge(silent);
  return {};
}

// An election of a partition with a leader gives up the records of its replicas in conflict. Other controllers know none.
bool warn_of_conflicts(Session& session,
                       const std::vector<std::pair<std::string_view, int32_t>>& partitions) {
  bool any = false;
  for (const auto& [topic, partition] : partitions) {
    const Result<json::Value> history = request_partition_history(session.cluster, topic, partition);
    if (!history) break;
    for (const json::Value& broker :
         json::elements(json::find(json::find(&*history, "now"), "in_conflict"))) {
      any = true;
      session.warn(fmt::format("{}-{}: broker {} would give up committed records that the leader lacks",
                               topic, partition, json::as_integer<int32_t>(&broker).value_or(-1)));
    }
  }
  return any;
}

}  // namespace

Status preview_unclean_elections(Session& session, const ElectionScope& scope) {
  TRY(check_scope(scope));
  TRY_ASSIGN(const auto topics, topics_for_election(session.cluster, scope));
  TRY_ASSIGN(const auto requests, election_requests(topics, scope));
  std::set<std::pair<std::string_view, int32_t>> leaderless, under_replicated;
  for (const TopicInfo& topic : topics)
    for (const PartitionInfo& partition : topic.partitions)
      if (!partition.has_leader())
        leaderless.emplace(topic.name, partition.index);
      else if (partition.isr.size() < partition.replicas.size())
        under_replicated.emplace(topic.name, partition.index);
  CandidateList list;
  std::vector<std::pair<std::string_view, int32_t>> led;
  for (const protocol::ElectLeadersRequest& request : requests)
    for (const auto& named : *request.topic_partitions)
      for (const int32_t partition : named.partitions)
        if (leaderless.contains({named.topic, partition}))
          TRY(add_candidates(session, named.topic, partition, list));
        else if (under_replicated.contains({named.topic, partition}))
          led.emplace_back(named.topic, partition);
  const bool has_conflicts = warn_of_conflicts(session, led);
  if (!list.table.rows.empty() || session.format == Format::kJson)
    print(session.out, session.format, list.table);
  else if (!has_conflicts)
    session.out << "no partition needs an election\n";
  for (const int32_t broker : list.silent_brokers)
    session.warn(fmt::format("broker {} has not reported its log: records that only it has would be lost too",
                             broker));
  session.note_dry_run();
  return {};
}

}  // namespace moldau::cli
