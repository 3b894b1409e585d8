#include "client/topics.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <map>
#include <tuple>

#include "console/api/handlers.h"
#include "console/api/input.h"
#include "console/api/topic_lookup.h"
#include "console/api/topic_mirror.h"
#include "console/api/topic_tier.h"
#include "console/api/warnings.h"
#include "metadata/quorum_acks.h"
#include "operations/admin/configs.h"
#include "operations/admin/reassignments.h"
#include "operations/admin/replica_lag.h"
#include "operations/admin/topic_changes.h"
#include "operations/admin/topic_summaries.h"

namespace moldau::console {
namespace {

constexpr size_t kMaxSlowReplicas = 100;

bool has_replica(const std::vector<int32_t>& replicas, int32_t id) {
  return std::ranges::find(replicas, id) != replicas.end();
}

// A copy without the replicas that are offline, so that no request waits for a fenced broker.
client::TopicInfo without_offline_replicas(client::TopicInfo topic) {
  for (client::PartitionInfo& partition : topic.partitions)
    std::erase_if(partition.replicas, [&](int32_t id) { return has_replica(partition.offline, id); });
  return topic;
}

// ---- The list

json::Array topic_rows(client::Cluster& cluster, const std::vector<client::TopicInfo>& topics,
                       bool with_sizes, Warnings& warnings) {
  const client::TopicSummaries summaries =
      client::summarize_topics(cluster, topics, with_sizes ? std::optional(kBrokerWait) : std::nullopt);
  std::set<BrokerId> unresponsive;
  for (const auto& [broker, error] : summaries.failures)
    if (error.code != ErrorCode::kClusterAuthorizationFailed && error.code != ErrorCode::kKafkaStorageError)
      unresponsive.emplace(broker);
  warnings.add_unresponsive(unresponsive, "sizes");
  json::Array rows;
  rows.reserve(topics.size());
  for (size_t i = 0; i < topics.size(); ++i) {
    const client::TopicSummary& summary = summaries.topics[i];
    rows.push_back(json::Object{{"name", topics[i].name},
                                {"internal", summary.internal},
                                {"partitions", topics[i].partitions.size()},
                                {"replication_factor", summary.replication_factor},
                                {"offline", summary.offline},
                                {"under_replicated", summary.lagging},
                                {"placeholders", summary.placeholders},
                                {"size_bytes", json::or_null(summary.size)}});
  }
  return rows;
}

// ---- One topic

// What Metadata does not report about the partitions of a page.
struct PartitionDetails {
  std::optional<int64_t> start_offset, end_offset;
  std::vector<client::LaggingReplica> lagging;
  std::vector<int32_t> adding, removing;
};
using PageDetails = std::map<int32_t, PartitionDetails>;

void find_page_offsets(client::Cluster& cluster, const client::TopicInfo& page, PageDetails& details,
                       Warnings& warnings) {
  const client::TopicInfo online = without_offline_replicas(page);
  const client::TopicInfo* const topics[] = {&online};
  client::ReplicaLags lags = client::find_replica_lags(cluster, topics);
  for (const client::LaggingReplica& replica : lags.by_topic.front())
    details[replica.partition].lagging.push_back(replica);
  std::vector<const client::PartitionInfo*> partitions;
  partitions.reserve(page.partitions.size());
  for (const client::PartitionInfo& partition : page.partitions) partitions.push_back(&partition);
  const auto starts = leader_offsets(cluster, {page.name, client::kEarliest}, partitions, lags.unresponsive);
  const auto ends = leader_offsets(cluster, {page.name, client::kLatest}, partitions, lags.unresponsive);
  for (size_t i = 0; i < partitions.size(); ++i) {
    PartitionDetails& one = details[partitions[i]->index];
    one.start_offset = starts[i].known();
    one.end_offset = ends[i].known();
  }
  warnings.add_unresponsive(lags.unresponsive, "offsets");
}

// Nothing if the end of a partition is unknown.
std::optional<int64_t> sum_end_offsets(client::Cluster& cluster, const client::TopicInfo& topic,
                                       Warnings& warnings) {
  std::vector<const client::PartitionInfo*> partitions;
  partitions.reserve(topic.partitions.size());
  for (const client::PartitionInfo& partition : topic.partitions) partitions.push_back(&partition);
  std::set<BrokerId> unresponsive;
  const auto ends = leader_offsets(cluster, {topic.name, client::kLatest}, partitions, unresponsive);
  warnings.add_unresponsive(unresponsive, "offsets");
  int64_t sum = 0;
  for (const client::FoundOffset& end : ends) {
    const auto offset = end.known();
    if (!offset || __builtin_add_overflow(sum, *offset, &sum)) return std::nullopt;
  }
  return sum;
}

void find_page_moves(client::Cluster& cluster, const client::TopicInfo& page, PageDetails& details,
                     Warnings& warnings) {
  const auto running = client::running_reassignments(cluster, responsive_broker(cluster), kBrokerWait, &page);
  if (!running) {
    if (running.error().code != ErrorCode::kClusterAuthorizationFailed)
      warnings.add("No active controller responded, so reassignments are missing.");
    return;
  }
  for (const client::Reassignment& each : *running) {
    details[each.partition].adding = each.adding;
    details[each.partition].removing = each.removing;
  }
}

std::optional<int64_t> lag_behind_leader(const client::PartitionInfo& partition,
                                         const PartitionDetails& details, int32_t replica) {
  const auto lagging = [&](BrokerId id) {
    const auto found = std::ranges::find(details.lagging, id, &client::LaggingReplica::broker);
    return found == details.lagging.end() ? nullptr : &*found;
  };
  // The leader is listed only if its log end is unknown.
  if (!partition.has_leader() || has_replica(partition.offline, partition.leader.value) ||
      lagging(partition.leader) || has_replica(partition.offline, replica))
    return std::nullopt;
  const client::LaggingReplica* own = lagging(BrokerId(replica));
  return own ? own->lag : 0;
}

json::Object partition_to_json(const client::PartitionInfo& partition, const PartitionDetails& details) {
  json::Array replicas;
  for (const int32_t id : partition.replicas) {
    if (id < 0) continue;
    const json::Value moving = has_replica(details.adding, id)     ? json::Value("adding")
                               : has_replica(details.removing, id) ? json::Value("removing")
                                                                   : json::Value();
    replicas.push_back(json::Object{{"broker", id},
                                    {"in_sync", has_replica(partition.isr, id)},
                                    {"offline", has_replica(partition.offline, id)},
                                    {"moving", moving},
                                    {"lag", json::or_null(lag_behind_leader(partition, details, id))}});
  }
  return {{"partition", partition.index},
          {"leader", partition.has_leader() ? json::Value(partition.leader.value) : json::Value()},
          {"start_offset", json::or_null(details.start_offset)},
          {"end_offset", json::or_null(details.end_offset)},
          {"placeholders", client::count_placeholders(partition)},
          {"replicas", std::move(replicas)}};
}

// ---- Slow replicas

struct QuorumTopic {
  client::TopicInfo info;
  int64_t required_acks = 0;
};

// The image only narrows the requests, which would otherwise describe every topic of the cluster. The result comes from
// their responses, and a topic that the user may not describe leaves no trace in it.
Result<std::vector<QuorumTopic>> find_quorum_topics(const Call& call) {
  std::vector<std::string> names;
  call.image.topics().for_each([&](const Uuid&, const TopicImage& topic) {
    if (quorum_required_acks(call.image, topic.name) > 0) names.push_back(topic.name);
  });
  std::vector<QuorumTopic> found;
  if (names.empty()) return found;
  TRY_ASSIGN(auto topics, client::named_topics(call.cluster, names));
  std::erase_if(topics, [](const client::TopicInfo& topic) { return topic.error != ErrorCode::kNone; });
  std::vector<client::ConfigResource> resources;
  resources.reserve(topics.size());
  for (const client::TopicInfo& topic : topics) resources.push_back({client::ConfigKind::kTopic, topic.name});
  const client::ConfigSelection keys{
      std::vector<std::string_view>{kQuorumRequiredAcks, "min.insync.replicas"}};
  TRY_ASSIGN(const auto configs, client::describe_configs(call.cluster, resources, keys));
  for (size_t i = 0; i < topics.size(); ++i)
    if (const auto required = client::quorum_required_acks(configs[i]))
      found.push_back({std::move(topics[i]), *required});
  return found;
}

struct SlowReplica {
  const QuorumTopic* topic = nullptr;
  const client::PartitionInfo* partition = nullptr;
  int32_t broker = 0;
  std::optional<int64_t> lag;

  // An unknown lag is the worst.
  auto rank() const {
    return std::tuple(-lag.value_or(std::numeric_limits<int64_t>::max()), topic, partition, broker);
  }
  json::Object to_json() const {
    return {{"topic", topic->info.name},
            {"partition", partition->index},
            {"broker", broker},
            {"required_acks", std::min(topic->required_acks, std::ssize(partition->replicas))},
            {"in_sync", has_replica(partition->isr, broker)},
            {"lag", json::or_null(lag)}};
  }
};

void add_slow_replicas(const QuorumTopic& topic, const std::vector<client::LaggingReplica>& lagging,
                       std::vector<SlowReplica>& slow) {
  for (const client::PartitionInfo& partition : topic.info.partitions)
    for (const int32_t id : partition.offline)
      if (id >= 0 && id != partition.leader.value) slow.push_back({&topic, &partition, id, std::nullopt});
  for (const client::LaggingReplica& replica : lagging) {
    const client::PartitionInfo* partition = topic.info.partition(replica.partition);
    if (replica.broker != partition->leader && replica.lag != 0)
      slow.push_back({&topic, partition, replica.broker.value, replica.lag});
  }
}

}  // namespace

Result<json::Object> list_topics(const Call& call) {
  TRY_ASSIGN(const auto topics, client::all_topics(call.cluster));
  Warnings warnings;
  json::Array listed = topic_rows(call.cluster, topics, true, warnings);
  return json::Object{{"topics", std::move(listed)}, {"warnings", warnings.to_json()}};
}

Result<json::Object> get_topic(const Call& call) {
  TRY_ASSIGN(const Page page, page_parameters(call));
  TRY_ASSIGN(const bool only_problems, flag_parameter(call, "problems"));
  TRY_ASSIGN(client::TopicInfo topic, topic_of_call(call));
  TRY_ASSIGN(const auto registered, describe_registrations(call.cluster));
  const size_t partition_count = topic.partitions.size();
  if (only_problems)
    std::erase_if(topic.partitions, [](const client::PartitionInfo& partition) {
      return partition.has_leader() && !partition.under_replicated();
    });
  const size_t matching = topic.partitions.size();
  const auto shown = page.of(topic.partitions);
  topic.partitions = std::vector(shown.begin(), shown.end());

  Warnings warnings;
  PageDetails details;
  if (!topic.partitions.empty()) {
    find_page_offsets(call.cluster, topic, details, warnings);
    find_page_moves(call.cluster, topic, details, warnings);
  }
  json::Array brokers, partitions;
  for (const auto& broker : registered->brokers) brokers.push_back(broker_to_json(broker));
  auto tiers = find_page_tiers(call, topic, warnings);
  for (const client::PartitionInfo& partition : topic.partitions) {
    json::Object entry = partition_to_json(partition, details[partition.index]);
    if (auto tier = tiers.extract(partition.index)) entry["tier"] = std::move(tier.mapped());
    partitions.push_back(std::move(entry));
  }
  return json::Object{{"name", topic.name},
                      {"id", topic.id.text()},
                      {"internal", client::is_system_topic(topic.name)},
                      {"partition_count", partition_count},
                      {"matching", matching},
                      {"brokers", std::move(brokers)},
                      {"partitions", std::move(partitions)},
                      {"warnings", warnings.to_json()}};
}

Result<json::Object> get_topic_summary(const Call& call) {
  TRY_ASSIGN(const bool with_size, flag_parameter(call, "size"));
  std::vector<client::TopicInfo> topics(1);
  TRY_ASSIGN(topics.front(), topic_of_call(call));
  Warnings warnings;
  const auto ends = sum_end_offsets(call.cluster, topics.front(), warnings);
  json::Object summary = topic_rows(call.cluster, topics, with_size, warnings).front().as_object();
  summary["id"] = topics.front().id.text();
  summary["end_offsets"] = json::or_null(ends);
  if (auto mirror = find_topic_mirror(call, topics.front().name, with_size))
    summary["mirror"] = *std::move(mirror);
  summary["at_ms"] = call.now;
  summary["warnings"] = warnings.to_json();
  return summary;
}

Result<json::Object> list_slow_replicas(const Call& call) {
  TRY_ASSIGN(const auto topics, find_quorum_topics(call));
  std::vector<client::TopicInfo> online;
  std::vector<const client::TopicInfo*> pointers;
  online.reserve(topics.size());
  pointers.reserve(topics.size());
  size_t partitions = 0;
  for (const QuorumTopic& topic : topics) {
    pointers.push_back(&online.emplace_back(without_offline_replicas(topic.info)));
    partitions += topic.info.partitions.size();
  }
  const client::ReplicaLags lags = client::find_replica_lags(call.cluster, pointers);
  std::vector<SlowReplica> slow;
  for (size_t i = 0; i < topics.size(); ++i) add_slow_replicas(topics[i], lags.by_topic[i], slow);
  const auto worst = std::span(slow).first(std::min(slow.size(), kMaxSlowReplicas));
  std::ranges::partial_sort(slow, slow.begin() + std::ssize(worst), {}, &SlowReplica::rank);
  json::Array replicas;
  for (const SlowReplica& replica : worst) replicas.push_back(replica.to_json());
  Warnings warnings;
  warnings.add_unresponsive(lags.unresponsive, "offsets");
  return json::Object{{"topics", topics.size()},
                      {"partitions", partitions},
                      {"total", slow.size()},
                      {"replicas", std::move(replicas)},
                      {"warnings", warnings.to_json()}};
}

}  // namespace moldau::console
