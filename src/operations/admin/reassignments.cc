#include "operations/admin/reassignments.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/describe_log_dirs.h"
#include "protocol/messages/list_partition_reassignments.h"

namespace moldau::client {
namespace {

using Sizes = protocol::DescribeLogDirsRequest;

void take_sizes(const protocol::DescribeLogDirsResponse& answer, int32_t broker, ReplicaSizes& sizes) {
  for (const auto& directory : answer.results)
    for (const auto& topic : directory.topics)
      for (const auto& p : topic.partitions)
        if (!p.is_future_key)
          sizes[{std::string(topic.name), p.partition_index, broker}] = {p.partition_size, p.offset_lag};
}

}  // namespace

Result<std::vector<Reassignment>> running_reassignments(Cluster& cluster) {
  protocol::ListPartitionReassignmentsRequest request;
  request.timeout_ms = cluster.timeout_ms();
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  return read_reassignments(reply.message);
}

Result<std::vector<Reassignment>> running_reassignments(Cluster& cluster, BrokerId broker, Duration limit,
                                                        const TopicInfo* only) {
  protocol::ListPartitionReassignmentsRequest request;
  request.timeout_ms = cluster.timeout_ms();
  if (only) {
    auto& wanted = request.topics.emplace().emplace_back();
    wanted.name = only->name;
    for (const PartitionInfo& partition : only->partitions)
      wanted.partition_indexes.push_back(partition.index);
  }
  TRY_ASSIGN(const auto reply, cluster.ask_broker(broker, request, limit));
  return read_reassignments(reply.message);
}

std::map<std::string, size_t> replication_factors(Cluster& cluster, std::span<const TopicInfo> topics,
                                                  const std::set<BrokerId>& unresponsive) {
  std::map<std::string, size_t> factors;
  BrokerId broker = kNoBroker;
  bool may_be_adding = false;  // a reassignment lasts only while a replica is out of sync
  for (const TopicInfo& topic : topics) {
    factors[topic.name] = topic.partitions.empty() ? 0 : topic.partitions.front().replicas.size();
    if (topic.partitions.empty()) continue;
    const PartitionInfo& first = topic.partitions.front();
    may_be_adding |= std::ranges::any_of(
        first.replicas, [&](int32_t id) { return id >= 0 && std::ranges::count(first.isr, id) == 0; });
  }
  if (!may_be_adding) return factors;
  const auto responded = cluster.reachable();
  for (const auto& [id, known] : cluster.brokers())
    if (!unresponsive.contains(id) && (broker == kNoBroker || (responded && known.address == *responded)))
      broker = id;
  const auto running = running_reassignments(cluster, broker, cluster.short_timeout() / 2);
  if (!running) return factors;
  for (const Reassignment& each : *running)
    if (each.partition == 0 && factors.contains(each.topic))
      factors[each.topic] = each.replicas.size() - each.adding.size();
  return factors;
}

Result<std::vector<Reassignment>> read_reassignments(
    const protocol::ListPartitionReassignmentsResponse& response) {
  if (response.error_code != 0)
    return std::unexpected(answer_error("reassignments", response.error_code, response.error_message));
  std::vector<Reassignment> out;
  for (const auto& topic : response.topics)
    for (const auto& p : topic.partitions)
      out.push_back(
          {std::string(topic.name), p.partition_index, p.replicas, p.adding_replicas, p.removing_replicas});
  std::ranges::sort(out, {}, [](const Reassignment& r) { return std::tie(r.topic, r.partition); });
  return out;
}

namespace {

Result<std::vector<ReassignmentAnswer>> alter_in_one_request(Cluster& cluster,
                                                             std::span<const ReassignmentWish> wishes,
                                                             bool allow_replication_factor_change) {
  protocol::AlterPartitionReassignmentsRequest request;
  request.timeout_ms = cluster.timeout_ms();
  request.allow_replication_factor_change = allow_replication_factor_change;
  std::map<std::pair<std::string_view, int32_t>, size_t> places;
  std::map<std::string_view, size_t> topic_places;
  for (size_t i = 0; i < wishes.size(); ++i) {
    const ReassignmentWish& wish = wishes[i];
    const auto [topic, is_new] = topic_places.try_emplace(wish.topic, request.topics.size());
    if (is_new) request.topics.push_back({wish.topic, {}});
    request.topics[topic->second].partitions.push_back({wish.partition, wish.replicas});
    places[{wish.topic, wish.partition}] = i;
  }
  protocol::VersionRange versions = protocol::AlterPartitionReassignmentsRequest::kVersions;
  if (!allow_replication_factor_change) versions.first = 1;
  TRY_ASSIGN(const auto reply, cluster.ask(request, versions));
  if (reply->error_code != 0)
    return std::unexpected(answer_error("reassignments", reply->error_code, reply->error_message));
  std::vector<ReassignmentAnswer> out(wishes.size(),
                                      {ErrorCode::kUnknownServerError, "the response lacks this partition"});
  for (const auto& topic : reply->responses) {
    for (const auto& p : topic.partitions) {
      const auto place = places.find({topic.name, p.partition_index});
      if (place == places.end()) continue;
      const auto error = static_cast<ErrorCode>(p.error_code);
      out[place->second] = {error, {}};
      if (error != ErrorCode::kNone)
        out[place->second].message =
            answer_error(fmt::format("{}-{}", topic.name, p.partition_index), p.error_code, p.error_message)
                .message;
    }
  }
  return out;
}

}  // namespace

Result<std::vector<ReassignmentAnswer>> alter_reassignments(Cluster& cluster,
                                                            std::span<const ReassignmentWish> wishes,
                                                            bool allow_replication_factor_change) {
  constexpr size_t kMaxPerRequest = 5000;  // a controller writes at most 10,000 records for one request
  std::vector<ReassignmentAnswer> all;
  while (all.size() < wishes.size()) {
    const auto part = wishes.subspan(all.size(), std::min(wishes.size() - all.size(), kMaxPerRequest));
    auto answers = alter_in_one_request(cluster, part, allow_replication_factor_change);
    if (!answers && answers.error().code == ErrorCode::kUnsupportedVersion &&
        !allow_replication_factor_change)
      answers = alter_in_one_request(cluster, part, true);
    if (!answers && all.empty()) return answers;
    if (answers)
      all.insert(all.end(), answers->begin(), answers->end());
    else
      all.resize(wishes.size(), {answers.error().code, answers.error().message});
  }
  return all;
}

Result<ReplicaSizes> replica_sizes(Cluster& cluster, std::span<const Reassignment> of,
                                   std::set<BrokerId>& unresponsive) {
  TRY(cluster.learn_brokers());
  std::map<int32_t, Sizes> requests;  // by broker
  for (const Reassignment& r : of) {
    for (int32_t broker : r.replicas) {
      if (!cluster.brokers().contains(BrokerId(broker)) || unresponsive.contains(BrokerId(broker))) continue;
      auto& topics = *requests[broker].topics;
      if (topics.empty() || topics.back().topic != r.topic) topics.push_back({r.topic, {}});
      topics.back().partitions.push_back(r.partition);
    }
  }
  std::vector<Cluster::Ask<Sizes>> asks;
  for (const auto& [broker, request] : requests) asks.push_back({BrokerId(broker), request});
  ReplicaSizes sizes;
  auto answers =
      cluster.ask_each(std::span<const Cluster::Ask<Sizes>>(asks), Sizes::kVersions, cluster.short_timeout());
  for (size_t i = 0; i < answers.size(); ++i) {
    if (answers[i])
      take_sizes(answers[i]->message, asks[i].broker.value, sizes);
    else
      unresponsive.insert(asks[i].broker);
  }
  return sizes;
}

// What is in the ISR is complete, however its segments lie.
std::optional<CopyProgress> copy_progress(const Reassignment& r, const PartitionInfo* p,
                                          const ReplicaSizes& sizes) {
  const auto leader = p ? sizes.find({r.topic, r.partition, p->leader.value}) : sizes.end();
  if (leader == sizes.end()) return std::nullopt;
  CopyProgress progress;
  for (int32_t id : r.adding) {
    const int64_t all = leader->second.bytes;
    const auto replica = sizes.find({r.topic, r.partition, id});
    const bool in_sync = std::ranges::find(p->isr, id) != p->isr.end();
    progress.total_bytes += all;
    progress.copied_bytes += in_sync                  ? all
                             : replica == sizes.end() ? 0
                                                      : std::min(all, replica->second.bytes);
  }
  return progress;
}

}  // namespace moldau::client
