#include "cli/operate/elect_action.h"

#include <fmt/format.h>

#include <algorithm>
#include <ostream>

namespace moldau::cli {
namespace {

// The command has found each partition, so one that is unknown now was deleted meanwhile.
bool needs_no_election(ErrorCode error) {
  return error == ErrorCode::kElectionNotNeeded || error == ErrorCode::kUnknownTopicOrPartition;
}

Status send_elections(Session& session, const protocol::ElectLeadersRequest& request, Table& elected) {
  // Version 0 has no election type.
  TRY_ASSIGN(const auto reply,
             session.cluster.ask(request, {1, protocol::ElectLeadersRequest::kVersions.last}));
  if (reply->error_code != 0) return std::unexpected(answer_error("the election", reply->error_code));
  for (const auto& topic : reply->replica_election_results) {
    for (const auto& p : topic.partition_result) {
      if (p.error_code == 0)
        elected.rows.push_back({topic.topic, p.partition_id, "elected"});
      else if (!needs_no_election(static_cast<ErrorCode>(p.error_code)))
        session.failed(
            answer_error(fmt::format("{}-{}", topic.topic, p.partition_id), p.error_code, p.error_message));
    }
  }
  return {};
}

std::vector<std::string> elected_names(const Table& elected) {
  std::vector<std::string> names;
  names.reserve(elected.rows.size());
  for (const std::vector<Cell>& row : elected.rows) names.push_back(row[0].text + "-" + row[1].text);
  return names;
}

}  // namespace

Result<std::vector<TopicInfo>> topics_for_election(Cluster& cluster, const ElectionScope& scope) {
  TRY_ASSIGN(auto topics, all_topics(cluster));
  for (const std::string& name : scope.topics) {
    if (std::ranges::find(topics, name, &TopicInfo::name) != topics.end()) continue;
    TRY_ASSIGN(const auto named, named_topics(cluster, std::span(&name, 1)));
    if (!named.empty() && named.front().error == ErrorCode::kTopicAuthorizationFailed)
      return std::unexpected(no_topic(named.front()));
  }
  return topics;
}

Status elect_leaders(Session& session, ElectionType type, const ElectionScope& scope) {
  TRY(check_scope(scope));
  TRY_ASSIGN(const auto topics, topics_for_election(session.cluster, scope));
  TRY_ASSIGN(auto requests, election_requests(topics, scope));
  Table elected{"elections", {"topic", "partition", "result"}, {}};
  for (protocol::ElectLeadersRequest& request : requests) {
    request.election_type = static_cast<int8_t>(type);
    request.timeout_ms = session.cluster.timeout_ms();
    if (const Status sent = send_elections(session, request, elected); !sent) {
      session.failed(sent.error());
      break;
    }
  }
  if (!elected.rows.empty() || session.format == Format::kJson)
    session.conclude(
        fmt::format("Elected {} leader for {}.", type == ElectionType::kUnclean ? "a new" : "the preferred",
                    names_phrase("partition", elected_names(elected))),
        elected);
  else if (session.exit_code == kDone)
    session.out << "no partition needs an election\n";
  if (type == ElectionType::kUnclean && !elected.rows.empty())
    session.warn("the new leaders may lack records that were acknowledged");
  return {};
}

}  // namespace moldau::cli
