#include "operations/undelete/deleted_topics.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "protocol/messages/alter_deleted_topic.h"
#include "protocol/messages/describe_deleted_topics.h"

namespace moldau::client {
namespace {

struct KeptCopies {
  DeletedTopic topic;
  std::map<int32_t, int64_t> sizes{};  // by partition; -1: not measured yet
  std::set<int32_t> whole{};
};

void add_kept_copies(BrokerId broker, const protocol::DescribeDeletedTopicsResponse::Topic& told,
                     std::map<Uuid, KeptCopies>& all) {
  const DeletedTopic facts{std::string(told.name), told.topic_id, told.deleted_ms, told.expires_ms,
                           told.partition_count};
  KeptCopies& copies = all.try_emplace(told.topic_id, KeptCopies{facts}).first->second;
  if (!told.lost.empty()) copies.topic.lost_logs[broker] = told.lost;
  for (const auto& log : told.kept) {
    int64_t& size = copies.sizes.try_emplace(log.partition_index, log.size).first->second;
    size = std::max(size, log.size);
    if (log.was_in_sync) copies.whole.insert(log.partition_index);
  }
}

DeletedTopic summed_up(KeptCopies copies) {
  DeletedTopic topic = std::move(copies.topic);
  for (int32_t index = 0; index < topic.partitions; ++index)
    if (!copies.whole.contains(index)) topic.missing_partitions.push_back(index);
  topic.size = 0;
  for (const auto& [index, size] : copies.sizes)
    topic.size = topic.size && size >= 0 ? std::optional(*topic.size + size) : std::nullopt;
  return topic;
}

Result<DeletedTopic> choose_deleted(const DeletedTopics& found, const std::string& name, const Uuid& id) {
  std::vector<DeletedTopic> topics = found.topics;
  std::erase_if(topics, [&](const DeletedTopic& topic) { return !id.is_zero() && topic.id != id; });
  if (topics.size() == 1) return std::move(topics.front());
  if (topics.empty())
    return fail(ErrorCode::kUnknownTopicOrPartition,
                fmt::format("the cluster keeps no deleted topic {}{}. `moldau topic list --deleted` shows "
                            "those that it keeps, and a backup may have others",
                            name, id.is_zero() ? "" : " with that id"));
  return fail(ErrorCode::kDuplicateResource,
              fmt::format("{} deleted topics have the name {}. Choose one with --id; `moldau topic list "
                          "--deleted` shows them",
                          topics.size(), name));
}

std::string records_phrase(Cluster& cluster, const TopicInfo& topic) {
  std::vector<OffsetQuery> queries;
  for (const PartitionInfo& partition : topic.partitions)
    for (const int64_t which : {kEarliest, kLatest}) queries.push_back({topic.name, partition.index, which});
  std::set<BrokerId> unresponsive;
  const auto offsets = find_offsets_quickly(cluster, queries, unresponsive);
  if (!offsets ||
      !std::ranges::all_of(*offsets, [](const FoundOffset& each) { return each.known().has_value(); }))
    return "an unknown number of records";
  int64_t count = 0;
  for (size_t i = 0; i + 1 < offsets->size(); i += 2)
    count += (*offsets)[i + 1].offset - (*offsets)[i].offset;
  return fmt::format("{} record{}", count, count == 1 ? "" : "s");
}

std::string loss_by_undelete(const DeletedTopic& topic, const std::set<BrokerId>& unresponsive) {
  constexpr size_t kMostNamed = 20;
  const std::span missing(topic.missing_partitions);
  if (missing.empty()) return {};
  return fmt::format("no {} has a complete log of {} of the {} partitions of {}: {}{}",
                     unresponsive.empty() ? "running broker" : "broker that responds", missing.size(),
                     topic.partitions, topic.name,
                     fmt::join(missing.first(std::min(missing.size(), kMostNamed)), ", "),
                     missing.size() > kMostNamed ? " and others" : "");
}

Status send_deleted_topic_change(Cluster& cluster, const protocol::AlterDeletedTopicRequest& request) {
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  if (reply->error_code == 0) return {};
  return std::unexpected(answer_error(request.name, reply->error_code, reply->error_message));
}

}  // namespace

Result<DeletedTopics> find_deleted_topics(Cluster& cluster, const std::string& name) {
  using Request = protocol::DescribeDeletedTopicsRequest;
  TRY(cluster.learn_brokers());
  std::vector<Cluster::Ask<Request>> asks;
  for (const auto& [id, broker] : cluster.brokers()) asks.push_back({id, {.name = name}});
  const auto replies = cluster.ask_each(std::span<const Cluster::Ask<Request>>(asks), Request::kVersions,
                                        cluster.short_timeout());
  DeletedTopics found;
  std::map<Uuid, KeptCopies> all;
  for (size_t i = 0; i < replies.size(); ++i) {
    if (!replies[i] && replies[i].error().code == ErrorCode::kUnsupportedVersion)
      return fail(ErrorCode::kUnsupportedVersion,
                  "only Moldau keeps deleted topics, and a broker runs Apache Kafka");
    if (!replies[i] || replies[i]->message.error_code != 0) {
      found.unresponsive.insert(asks[i].broker);
      continue;
    }
    found.retention_ms = replies[i]->message.retention_ms;
    for (const auto& topic : replies[i]->message.topics) add_kept_copies(asks[i].broker, topic, all);
  }
  if (found.unresponsive.size() == asks.size())
    return fail(ErrorCode::kBrokerNotAvailable,
                "no broker has listed its deleted topics; that needs Moldau 0.6 or later");
  for (auto& [id, copies] : all) found.topics.push_back(summed_up(std::move(copies)));
  std::ranges::sort(found.topics, [](const DeletedTopic& a, const DeletedTopic& b) {
    return std::tie(a.name, b.deleted_ms) < std::tie(b.name, a.deleted_ms);
  });
  return found;
}

Result<UndeletePlan> plan_undelete(Cluster& cluster, const std::string& name, const Uuid& id) {
  TRY_ASSIGN(const DeletedTopics found, find_deleted_topics(cluster, name));
  TRY_ASSIGN(DeletedTopic topic, choose_deleted(found, name, id));
  UndeletePlan plan{.topic = std::move(topic)};
  plan.loss = loss_by_undelete(plan.topic, found.unresponsive);
  TRY_ASSIGN(const auto namesakes, named_topics(cluster, {&name, 1}));
  if (const TopicInfo& namesake = namesakes.front(); !namesake.id.is_zero() && namesake.id != plan.topic.id) {
    plan.replaced = namesake.id;
    plan.replacement = fmt::format(
        "a live topic has the name {}, with {} and a partition count of {}; the deleted one's is {}", name,
        records_phrase(cluster, namesake), namesake.partitions.size(), plan.topic.partitions);
  }
  return plan;
}

Status undelete_topic(Cluster& cluster, const UndeletePlan& plan) {
  protocol::AlterDeletedTopicRequest request{.name = plan.topic.name,
                                             .topic_id = plan.topic.id,
                                             .action = "undelete",
                                             .replaced_topic_id = plan.replaced};
  for (const auto& [broker, partitions] : plan.topic.lost_logs)
    request.lost_logs.push_back({broker.value, partitions});
  return send_deleted_topic_change(cluster, request);
}

std::vector<int32_t> await_undeleted(Cluster& cluster, const DeletedTopic& topic, Duration limit) {
  constexpr Duration kPause = std::chrono::milliseconds(50);
  std::vector<int32_t> awaited(static_cast<size_t>(topic.partitions));
  std::iota(awaited.begin(), awaited.end(), 0);
  const Instant began = cluster.wire().now();
  for (; !awaited.empty() && cluster.wire().now() - began < limit; cluster.wire().pause(kPause)) {
    if (cluster.wire().now() - began > kNoticeableWait) cluster.report_wait("the leaders of " + topic.name);
    const auto shown = named_topics(cluster, {&topic.name, 1});
    if (!shown || shown->front().id != topic.id) continue;
    std::vector<OffsetQuery> queries;
    queries.reserve(awaited.size());
    for (const int32_t index : awaited) queries.push_back({topic.name, index, kLatest});
    std::set<BrokerId> unresponsive;
    const auto ends = find_offsets_once(cluster, queries, unresponsive, &*shown);
    if (!ends) continue;
    awaited.clear();
    for (size_t i = 0; i < queries.size(); ++i)
      if (!(*ends)[i].known()) awaited.push_back(queries[i].partition);
  }
  return awaited;
}

Status purge_topic(Cluster& cluster, const std::string& name, const Uuid& id) {
  return send_deleted_topic_change(cluster, {.name = name, .topic_id = id, .action = "purge"});
}

}  // namespace moldau::client
