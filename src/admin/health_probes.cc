#include "admin/health_probes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <charconv>

#include "admin/image_state.h"
#include "base/assert.h"
#include "health/verdict.h"
#include "protocol/json_value.h"

namespace moldau::admin {
namespace {

std::string json_string(std::string_view text) {
  std::string out;
  protocol::append_json_string(out, text);
  return out;
}

HttpAnswer probe_error(int status, std::string_view message) {
  return {status, "application/json", fmt::format("{{\"error\":{}}}\n", json_string(message))};
}

HttpAnswer probe_response(const Result<health::ClusterState>& state, std::optional<int32_t> stopping) {
  const Result<health::Verdict> verdict = !state     ? health::verdict_without_state(state.error())
                                          : stopping ? health::judge_stop(*state, *stopping)
                                                     : health::judge_health(*state);
  if (!verdict) return probe_error(404, verdict.error().message);
  const bool good = verdict->reasons.empty();
  std::string head = R"("healthy":false,"controller":null,"voters":null,"brokers":null,"partitions":null)";
  if (stopping)
    head = fmt::format(R"("broker":{},"safe_to_stop":{})", *stopping, good);
  else if (state)
    head = fmt::format(R"("healthy":{},"controller":{},"voters":{},"brokers":{},"partitions":{})", good,
                       state->quorum.leader, state->quorum.voter_count(), state->brokers.size(),
                       state->partitions.size());
  std::vector<std::string> reasons, partitions;
  reasons.reserve(verdict->reasons.size());
  for (const auto& [kind, message] : verdict->reasons)
    reasons.push_back(fmt::format(R"({{"reason":"{}","message":{}}})", kind, json_string(message)));
  for (const auto& [kind, p] : verdict->partitions) {
    if (partitions.size() == HealthProbes::kMaxListedPartitions) break;
    partitions.push_back(fmt::format(
        R"({{"topic":{},"partition":{},"reason":"{}","leader":{},"replicas":[{}],"isr":[{}],"min_isr":{}}})",
        json_string(p->topic), p->index, kind, p->leader < 0 ? "null" : std::to_string(p->leader),
        fmt::join(p->replicas, ","), fmt::join(p->isr, ","), p->min_isr()));
  }
  return {good ? 200 : 503, "application/json",
          fmt::format("{{{},\"reasons\":[{}],\"affected_partitions\":[{}]}}\n", head, fmt::join(reasons, ","),
                      fmt::join(partitions, ","))};
}

}  // namespace

void HealthProbes::stop() {
  lifetime_.end();
  survey_.reset();
  current_.clear();
  next_.clear();
}

void HealthProbes::health(HttpHandler::Done done) {
  enqueue({std::nullopt, std::move(done)});
}

void HealthProbes::safe_to_stop(std::string_view query, HttpHandler::Done done) {
  int32_t node = node_.value;
  // A misspelled parameter must not return the verdict for this node.
  if (!query.empty()) {
    const std::string_view text = query_value(query, "broker");
    const auto end = std::from_chars(text.data(), text.data() + text.size(), node);
    if (end.ec != std::errc() || end.ptr != text.data() + text.size() || node < 0)
      return done(probe_error(400, "give a node id, as in ?broker=1, or no query for this node"));
  }
  enqueue({node, std::move(done)});
}

void HealthProbes::enqueue(Request request) {
  ASSERT(lane_.inside());
  if (!sources_)
    return request.done(
        probe_response(fail(ErrorCode::kBrokerNotAvailable, "the node is starting"), request.stopping));
  next_.push_back(std::move(request));
  begin_survey();
}

void HealthProbes::begin_survey() {
  if (!current_.empty() || next_.empty()) return;
  current_ = std::exchange(next_, {});
  survey_ = std::make_unique<NodeSurvey>(
      lane_, node_, *sources_, [this](Result<NodeSurvey::Findings> findings) { judge(std::move(findings)); });
}

void HealthProbes::judge(Result<NodeSurvey::Findings> findings) {
  std::vector<std::optional<int32_t>> subjects;
  subjects.reserve(current_.size());
  for (const Request& request : current_) subjects.push_back(request.stopping);
  pool_.call(
      lane_,
      [findings = std::move(findings), subjects = std::move(subjects), node = node_,
       min_isr = min_insync_replicas_] {
        using State = Result<health::ClusterState>;
        const State state = findings
                                ? State(cluster_state_of(*findings->image, findings->quorum, node, min_isr))
                                : State(std::unexpected(findings.error()));
        std::vector<HttpAnswer> responses;
        responses.reserve(subjects.size());
        for (const auto& stopping : subjects) responses.push_back(probe_response(state, stopping));
        return responses;
      },
      lifetime_.guard([this](std::vector<HttpAnswer> responses) {
        auto requests = std::exchange(current_, {});
        survey_.reset();
        begin_survey();
        for (size_t i = 0; i < requests.size(); ++i) requests[i].done(std::move(responses[i]));
      }));
}

}  // namespace moldau::admin
