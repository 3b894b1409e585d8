#include <fmt/format.h>

#include <algorithm>

#include "console/api/handlers.h"
#include "console/api/partition_changes.h"
#include "console/api/topic_lookup.h"
#include "operations/admin/assignments.h"
#include "operations/admin/disk_space.h"
#include "operations/admin/load_plan.h"
#include "operations/admin/throttles.h"

namespace moldau::console {
namespace {

constexpr size_t kMaxListedReassignments = 500;

// Without an active controller, a broker holds the request for longer than a page can wait.
Result<std::vector<client::Reassignment>> running_reassignments_briefly(client::Cluster& cluster) {
  TRY(cluster.learn_brokers());
  auto running = client::running_reassignments(cluster, responsive_broker(cluster), cluster.short_timeout());
  if (!running && (running.error().code == ErrorCode::kRequestTimedOut ||
                   running.error().code == ErrorCode::kBrokerNotAvailable))
    return fail(ErrorCode::kRequestTimedOut, "The controller did not respond.");
  if (!running && running.error().code == ErrorCode::kClusterAuthorizationFailed)
    running.error().message = "You may not list reassignments. That needs the right Describe on the cluster.";
  return running;
}

json::Object reassignment_json(const client::Reassignment& r, const client::PartitionInfo* partition,
                               const client::ReplicaSizes& sizes, const std::set<BrokerId>& unresponsive) {
  const auto progress = client::copy_progress(r, partition, sizes);
  const bool copied_is_known = progress && std::ranges::none_of(r.adding, [&](int32_t id) {
                                 const bool is_silent = unresponsive.contains(BrokerId(id)) ||
                                                        std::ranges::count(partition->offline, id) > 0;
                                 return is_silent && std::ranges::count(partition->isr, id) == 0;
                               });
  return {{"topic", r.topic},
          {"partition", r.partition},
          {"replicas", json::array_of(r.replicas)},
          {"adding", json::array_of(r.adding)},
          {"removing", json::array_of(r.removing)},
          {"isr", partition ? json::array_of(partition->isr) : json::Array()},
          {"copied_bytes", copied_is_known ? json::Value(progress->copied_bytes) : json::Value()},
          {"total_bytes", progress ? json::Value(progress->total_bytes) : json::Value()}};
}

// `running` is sorted.
Result<json::Array> reassignment_rows(client::Cluster& cluster, std::span<const client::Reassignment> running,
                                      std::set<BrokerId>& unresponsive) {
  json::Array rows;
  if (running.empty()) return rows;
  std::vector<std::string> names;
  for (const client::Reassignment& r : running)
    if (names.empty() || names.back() != r.topic) names.push_back(r.topic);
  TRY_ASSIGN(const auto topics, client::named_topics(cluster, names));
  TRY_ASSIGN(const auto sizes, client::replica_sizes(cluster, running, unresponsive));
  const auto throttled = client::find_throttled(cluster, running);
  for (const client::Reassignment& r : running) {
    json::Object row =
        reassignment_json(r, client::find_partition(topics, r.topic, r.partition), sizes, unresponsive);
    row["throttled"] = throttled.at(rows.size()) ? json::Value(*throttled[rows.size()]) : json::Value();
    rows.push_back(std::move(row));
  }
  return rows;
}

Result<client::MoveWish> parse_plan_request(const Fields& body) {
  client::MoveWish wish;
  TRY_ASSIGN(wish.topics, body.texts("topics"));
  if (body.find("topics") && wish.topics.empty())
    return invalid_request("topics must name at least one topic. Leave it out to plan all topics.");
  TRY_ASSIGN(const auto brokers, body.ids("brokers"));
  if (body.find("brokers")) TRY(check_broker_list(brokers, "brokers"));
  wish.to.insert(brokers.begin(), brokers.end());
  TRY_ASSIGN(const auto factor,
             body.optional_integer("replication_factor", {1, std::numeric_limits<int16_t>::max()}));
  if (factor) wish.replication_factor = static_cast<int32_t>(*factor);
  return wish;
}

// After these errors, the controller may still have received the request.
bool may_have_started(ErrorCode error) {
  return error == ErrorCode::kRequestTimedOut || error == ErrorCode::kBrokerNotAvailable ||
         error == ErrorCode::kNetworkException || error == ErrorCode::kNotController;
}

std::unexpected<Error> without_new_throttle(client::Cluster& cluster, const client::FormerThrottles& former,
                                            Error error) {
  // A user who may not set the throttle may not restore it either. Then nothing has changed.
  const Status restored = client::restore_throttles(cluster, former);
  if (!restored && (is_retriable(restored.error().code) || may_have_started(restored.error().code)))
    error.message += " The throttle may still be set.";
  return std::unexpected(std::move(error));
}

}  // namespace

Result<json::Object> list_reassignments(const Call& call) {
  TRY_ASSIGN(const auto running, running_reassignments_briefly(call.cluster));
  Warnings warnings;
  std::set<BrokerId> unresponsive;
  const auto shown = std::span(running).first(std::min(running.size(), kMaxListedReassignments));
  TRY_ASSIGN(json::Array rows, reassignment_rows(call.cluster, shown, unresponsive));
  const auto rates = client::read_throttle_rates(call.cluster, nullptr, unresponsive);
  if (!rates && rates.error().code != ErrorCode::kClusterAuthorizationFailed)
    warnings.add("The throttle is missing: " + rates.error().message);
  if (rates || !running.empty())
    warnings.add_unresponsive(unresponsive, running.empty() ? "throttles" : "sizes and throttles");
  return json::Object{
      {"total", running.size()},
      {"reassignments", std::move(rows)},
      {"throttle", json::or_null(rates ? client::lowest_throttle_rate(*rates) : std::nullopt)},
      {"warnings", warnings.to_json()}};
}

Result<json::Object> plan_reassignments(const Call& call) {
  TRY_ASSIGN(const Fields body,
             Fields::of(call.body, {"topics", "brokers", "replication_factor", "balance"}));
  TRY_ASSIGN(client::MoveWish wish, parse_plan_request(body));
  TRY_ASSIGN(wish.goal.counts, body.flag("balance"));
  TRY(running_reassignments_briefly(call.cluster));  // fails early if no controller responds
  client::LoadSamples sizes;
  if (wish.goal.counts) sizes.now = client::read_replica_usage(call.cluster, call.cluster.short_timeout());
  TRY_ASSIGN(const client::Assignments view, client::current_assignments(call.cluster));
  const std::vector<client::TopicInfo>& topics = view.topics;
  for (const std::string& name : wish.topics)
    if (!std::ranges::binary_search(topics, name, {}, &client::TopicInfo::name))
      return fail(ErrorCode::kUnknownTopicOrPartition,
                  fmt::format("The topic \"{}\" does not exist, or you may not describe it.", name));
  for (const int32_t id : wish.to)
    if (std::ranges::find(view.brokers, BrokerId(id), &client::Broker::id) == view.brokers.end())
      return invalid_request(fmt::format("Broker {} is unknown or fenced.", id));
  wish.cordoned = client::cordoned_brokers(call.cluster);
  // Each replica outside `wish.to` moves.
  if (wish.to.empty())
    for (const client::Broker& broker : view.brokers) wish.to.insert(broker.id.value);
  TRY_ASSIGN(const client::MovePlan plan, client::plan_moves(view.targets(), view.brokers, wish, &sizes));
  Warnings warnings;
  if (!view.running.empty()) warnings.add("Reassignments are running. The plan starts from their targets.");
  for (const int32_t id : wish.cordoned)
    warnings.add(fmt::format("Broker {} is cordoned, so it gets no replicas.", id));
  json::Array rows;
  for (const client::Move& move : plan.moves)
    rows.push_back(json::Object{
        {"topic", move.topic},
        {"partition", move.partition},
        {"current", json::array_of(client::find_partition(topics, move.topic, move.partition)->replicas)},
        {"replicas", json::array_of(move.replicas)}});
  return json::Object{{"moves", std::move(rows)}, {"warnings", warnings.to_json()}};
}

Result<json::Object> start_reassignments(const Call& call) {
  TRY_ASSIGN(const Fields body, Fields::of(call.body, {"moves", "throttle"}));
  TRY_ASSIGN(const auto targets, parse_new_reassignments(body));
  TRY_ASSIGN(const auto rate, body.optional_integer("throttle", {1, std::numeric_limits<int64_t>::max()}));
  TRY(running_reassignments_briefly(call.cluster));  // fails early if no controller responds
  TRY_ASSIGN(const client::Assignments view, client::read_assignments(call.cluster));
  TRY_ASSIGN(const auto errors, client::check_plan(call.cluster, view, targets));
  if (!errors.empty())
    return fail(errors.front().code, fmt::format("Nothing was started. {}.", errors.front().message));
  if (const auto losses = client::losses_of_replicas(targets, view.targets()); losses.size() > 1)
    TRY(require_consent(call, losses));
  client::FormerThrottles former;
  if (rate) {
    if (Status set = client::set_throttles(call.cluster, targets, *rate, &former); !set) {
      set.error().message = fmt::format("Nothing was started, because the throttle could not be set ({}).",
                                        set.error().message);
      return without_new_throttle(call.cluster, former, std::move(set.error()));
    }
  }
  const auto results = client::alter_reassignments(call.cluster, targets, true);
  if (!results && may_have_started(results.error().code))
    return fail(results.error().code,
                fmt::format("The controller did not respond. The reassignments may have started{}.",
                            rate ? ", so the throttle stays" : ""));
  const auto warnings = results ? reassignment_outcome(*results) : std::unexpected(results.error());
  if (!warnings) return without_new_throttle(call.cluster, former, warnings.error());
  return warnings->done();
}

Result<json::Object> cancel_reassignments(const Call& call) {
  TRY_ASSIGN(const Fields body, Fields::of(call.body, {"partitions"}));
  TRY_ASSIGN(const auto cancellations, parse_cancellations(body));
  TRY_ASSIGN(const auto results, client::alter_reassignments(call.cluster, cancellations, true));
  TRY_ASSIGN(const Warnings warnings, reassignment_outcome(results));
  return warnings.done();
}

Result<json::Object> change_throttle(const Call& call) {
  TRY_ASSIGN(const Fields body, Fields::of(call.body, {"throttle"}));
  TRY_ASSIGN(const int64_t rate, body.integer("throttle", {1, std::numeric_limits<int64_t>::max()}));
  TRY_ASSIGN(const auto running, running_reassignments_briefly(call.cluster));
  if (running.empty()) return fail(ErrorCode::kNoReassignmentInProgress, "No reassignment is running.");
  TRY(client::set_throttles(call.cluster, {}, rate));
  return Warnings().done();
}

Result<json::Object> remove_throttle(const Call& call) {
  // Fails early, and before anything is changed, if a broker is stalled or the user lacks the right.
  std::set<BrokerId> unresponsive;
  TRY(client::read_throttle_rates(call.cluster, nullptr, unresponsive));
  if (!unresponsive.empty())
    return fail(ErrorCode::kBrokerNotAvailable,
                fmt::format("Broker {} did not respond, so the throttle was not removed.",
                            unresponsive.begin()->value));
  TRY_ASSIGN(const auto running, client::running_reassignments(call.cluster));
  TRY_ASSIGN(const bool removed,
             running.empty() ? client::remove_throttles(call.cluster) : Result<bool>(false));
  if (!removed)
    return fail(
        ErrorCode::kReassignmentInProgress,
        "Reassignments are running. Remove the throttle after they have finished, or cancel them first.");
  return Warnings().done();
}

}  // namespace moldau::console
