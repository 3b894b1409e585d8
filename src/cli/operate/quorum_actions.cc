#include "cli/operate/quorum_actions.h"

#include <fmt/format.h>

#include <map>
#include <utility>

#include "cli/operate/voter_change.h"
#include "client/endpoints.h"
#include "metadata/topic_names.h"
#include "operations/operate/quorum.h"
#include "operations/operate/survey.h"

namespace moldau::cli {
namespace {

Result<std::optional<Uuid>> given_directory_id(const VoterOptions& options) {
  if (options.directory_id.empty()) return std::optional<Uuid>();
  if (const auto id = Uuid::parse(options.directory_id)) return id;
  return invalid_request(
      fmt::format("--directory-id {}: must be 22 characters, as directory.id in the node's meta.properties",
                  options.directory_id));
}

Result<io::Endpoint> listener_address(const std::string& text) {
  const size_t separator = text.find("://");
  TRY_ASSIGN(const auto addresses, parse_endpoints("--listener", text, 0));
  if (separator == 0 || separator == std::string::npos || addresses.size() != 1 || addresses[0].port == 0)
    return invalid_request(
        fmt::format("--listener {}: must be NAME://host:port, as in CONTROLLER://c4:9093", text));
  return addresses[0];
}

// NAME://host:port by voter id, from the first broker that tells them.
std::map<int32_t, std::vector<std::string>> voter_endpoints(Cluster& cluster, const QuorumSurvey& survey) {
  std::map<int32_t, std::vector<std::string>> endpoints;
  for (const int32_t broker : survey.responding) {
    const auto reply =
        cluster.ask_broker(BrokerId(broker), quorum_request(), cluster.short_timeout(), {1, 2});
    if (!reply || !health::read_quorum(reply->message)) continue;
    for (const auto& node : reply->message.nodes)
      for (const auto& at : node.listeners)
        endpoints[node.node_id].push_back(
            fmt::format("{}://{}", at.name, io::Endpoint{std::string(at.host), at.port}.text()));
    break;
  }
  return endpoints;
}

// An earlier change, such as the removal of the leader, may have started an election.
Result<QuorumSurvey> survey_for_change(Cluster& cluster) {
  for (Retry retry(cluster);;) {
    auto survey = survey_quorum(cluster);
    if (survey || survey.error().code != ErrorCode::kNotController) return survey;
    if (retry.again(ErrorCode::kNotController, "an active controller")) continue;
    survey.error().message +=
        ". Only an active controller can change the voters, so this command cannot repair a lost majority; "
        "see docs/runbooks/lost-quorum.md for moldau quorum recover";
    return survey;
  }
}

Status conclude_change(Session& session, const Voter& voter, const Status& changed, std::string_view result) {
  if (!changed)
    session.failed(changed.error());
  else
    session.conclude(
        fmt::format("Node {} is {} a voter.", voter.id, result == "added" ? "now" : "no longer"),
        Description{{{"node", voter.id}, {"directory_id", voter.directory_id.text()}, {"result", result}},
                    {}});
  return {};
}

Status unregister(Session& session, const health::QuorumView& view, int32_t id) {
  if (view.voter(id))
    return fail(ErrorCode::kPolicyViolation,
                fmt::format("node {} is a voter. Remove it without --unregister, and stop it first", id));
  TRY(unregister_controller(session.cluster, id));
  session.conclude(fmt::format("Unregistered controller {}.", id),
                   Description{{{"node", id}, {"result", "unregistered"}}, {}});
  return {};
}

}  // namespace

Status show_quorum(Session& session) {
  TRY_ASSIGN(const QuorumSurvey survey, survey_quorum(session.cluster));
  const health::QuorumView& view = survey.view;
  auto endpoints = voter_endpoints(session.cluster, survey);
  Table members{"members", {"node", "role", "directory_id", "log_end_offset", "caught_up", "endpoints"}, {}};
  for (const health::QuorumMember& m : view.members) {
    const char* role = m.id == view.leader ? "leader" : "follower";
    members.rows.push_back({m.id, m.is_voter ? role : "observer",
                            m.directory_id.is_zero() ? Cell() : Cell(m.directory_id.text()),
                            m.log_end < 0 ? Cell() : Cell(m.log_end), m.caught_up,
                            m.is_voter ? endpoints[m.id] : std::vector<std::string>()});
  }
  print(session.out, session.format,
        Description{{{"leader", view.leader}, {"epoch", view.epoch}, {"high_watermark", view.high_watermark}},
                    {std::move(members)}});
  return {};
}

Status add_voter(Session& session, const VoterOptions& options) {
  TRY_ASSIGN(const auto directory_id, given_directory_id(options));
  Voter voter{options.id};
  for (const std::string& text : options.listeners) {
    TRY_ASSIGN(io::Endpoint address, listener_address(text));
    voter.listeners.emplace_back(text.substr(0, text.find("://")), std::move(address));
  }
  TRY_ASSIGN(const QuorumSurvey survey, survey_for_change(session.cluster));
  TRY_ASSIGN(voter.directory_id, choose_new_voter(survey.view, options.id, directory_id));
  return conclude_change(session, voter, add_raft_voter(session.cluster, voter), "added");
}

Status remove_voter(Session& session, const VoterOptions& options) {
  TRY_ASSIGN(const auto directory_id, given_directory_id(options));
  TRY_ASSIGN(const QuorumSurvey survey, survey_for_change(session.cluster));
  if (options.unregister) return unregister(session, survey.view, options.id);
  Voter voter{options.id};
  TRY_ASSIGN(voter.directory_id, choose_leaving_voter(survey.view, options.id, directory_id));
  return conclude_change(session, voter, remove_raft_voter(session.cluster, voter), "removed");
}

}  // namespace moldau::cli
