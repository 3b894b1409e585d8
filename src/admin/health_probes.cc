#include "admin/health_probes.h"

#include <charconv>

#include "admin/health/verdict.h"
#include "admin/image_state.h"
#include "admin/responses.h"
#include "base/assert.h"
#include "base/json/json.h"

namespace moldau::admin {
namespace {

http::Response probe_response(const Result<health::ClusterState>& state, std::optional<int32_t> stopping) {
  const Result<health::Verdict> verdict = !state     ? health::verdict_without_state(state.error())
                                          : stopping ? health::judge_stop(*state, *stopping)
                                                     : health::judge_health(*state);
  if (!verdict) return error_response(404, verdict.error().message);
  const bool good = verdict->reasons.empty();
  json::Object out;
  if (stopping)
    out = {{"broker", *stopping}, {"safe_to_stop", good}};
  else if (state)
    out = {{"healthy", good},
           {"controller", state->quorum.leader},
           {"voters", state->quorum.voter_count()},
           {"brokers", state->brokers.size()},
           {"partitions", state->partitions.size()},
           {"placeholders", state->placeholders()}};
  else
    out = {{"healthy", false},   {"controller", nullptr}, {"voters", nullptr},
           {"brokers", nullptr}, {"partitions", nullptr}, {"placeholders", nullptr}};
  json::Array& reasons = out["reasons"].emplace_array();
  for (const auto& [kind, message] : verdict->reasons)
    reasons.push_back(json::Object{{"reason", kind}, {"message", message}});
  json::Array& partitions = out["affected_partitions"].emplace_array();
  for (const auto& [kind, p] : verdict->partitions) {
    if (partitions.size() == HealthProbes::kMaxListedPartitions) break;
    partitions.push_back(json::Object{{"topic", p->topic},
                                      {"partition", p->index},
                                      {"reason", kind},
                                      {"leader", p->leader < 0 ? json::Value() : json::Value(p->leader)},
                                      {"replicas", json::array_of(p->replicas)},
                                      {"isr", json::array_of(p->isr)},
                                      {"min_isr", p->min_isr()}});
  }
  return json_response(good ? 200 : 503, json::serialize(std::move(out)) + "\n");
}

}  // namespace

void HealthProbes::stop() {
  lifetime_.end();
  survey_.reset();
  current_.clear();
  next_.clear();
}

void HealthProbes::health(http::Handler::Done done) {
  enqueue({std::nullopt, std::move(done)});
}

void HealthProbes::safe_to_stop(std::string_view query, http::Handler::Done done) {
  int32_t node = node_.value;
  // A misspelled parameter must not return the verdict for this node.
  if (!query.empty()) {
    const std::string_view text = http::query_value(query, "broker");
    const auto end = std::from_chars(text.data(), text.data() + text.size(), node);
    if (end.ec != std::errc() || end.ptr != text.data() + text.size() || node < 0)
      return done(error_response(400, "give a node id, as in ?broker=1, or no query for this node"));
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
        State state = findings ? State(cluster_state_of(*findings->image, findings->quorum, node, min_isr))
                               : State(std::unexpected(findings.error()));
        if (state) state->tls_failures = findings->tls_failures;
        if (state) state->storage = findings->storage;
        std::vector<http::Response> responses;
        responses.reserve(subjects.size());
        for (const auto& stopping : subjects) responses.push_back(probe_response(state, stopping));
        return responses;
      },
      lifetime_.guard([this](std::vector<http::Response> responses) {
        auto requests = std::exchange(current_, {});
        survey_.reset();
        begin_survey();
        for (size_t i = 0; i < requests.size(); ++i) requests[i].done(std::move(responses[i]));
      }));
}

}  // namespace moldau::admin
