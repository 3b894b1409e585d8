#include "operations/admin/transaction_requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "client/topics.h"
#include "config/suggestion.h"
#include "protocol/messages/describe_producers.h"
#include "protocol/messages/describe_transactions.h"
#include "protocol/messages/find_coordinator.h"
#include "protocol/messages/list_transactions.h"
#include "protocol/messages/write_txn_markers.h"

namespace moldau::client {
namespace {

constexpr size_t kMaxPartitionsPerRequest = 500;
constexpr int8_t kTransactionKeyType = 1;  // of FindCoordinator

template <class Attempt>
auto with_retries(Cluster& cluster, const Attempt& attempt) {
  for (Retry retry(cluster);;) {
    auto result = attempt();
    if (result || !retry.again(result.error())) return result;
  }
}

// `topics` is sorted by name. nullopt: the partition does not exist.
std::optional<BrokerId> leader_in(const std::vector<TopicInfo>& topics, const TopicPartitionName& name) {
  const PartitionInfo* partition = find_partition(topics, name.topic, name.partition);
  return partition ? std::optional(partition->leader) : std::nullopt;
}

std::unexpected<Error> no_leader(const TopicPartitionName& partition) {
  return fail(ErrorCode::kLeaderNotAvailable, partition_text(partition) + " has no leader");
}

// No broker lists the transactional ids of an offline partition, and none reports an error for them.
Status check_coordinators_online(Cluster& cluster) {
  const std::string name = "__transaction_state";
  TRY_ASSIGN(const auto topics, named_topics(cluster, std::span(&name, 1)));
  for (const TopicInfo& topic : topics)
    for (const PartitionInfo& partition : topic.partitions)
      if (!partition.has_leader())
        return fail(
            ErrorCode::kCoordinatorNotAvailable,
            fmt::format("{}-{} has no leader, so its transactional ids are unknown", name, partition.index));
  return {};
}

Result<std::vector<ListedTransaction>> list_once(Cluster& cluster, const TransactionFilter& filter,
                                                 std::vector<Error>& failures) {
  using Request = protocol::ListTransactionsRequest;
  if (Status online = check_coordinators_online(cluster); !online) {
    if (online.error().code != ErrorCode::kCoordinatorNotAvailable) return std::unexpected(online.error());
    failures.push_back(std::move(online.error()));
  }
  Request request;
  request.state_filters.assign(filter.states.begin(), filter.states.end());
  request.producer_id_filters = filter.producer_ids;
  protocol::VersionRange versions = Request::kVersions;  // an older version would drop a filter
  if (filter.min_duration_ms >= 0) {
    request.duration_filter = filter.min_duration_ms;
    versions.first = 1;
  }
  if (!filter.id_pattern.empty()) {
    request.transactional_id_pattern = filter.id_pattern;
    versions.first = 2;
  }
  std::vector<Cluster::Ask<Request>> asks;
  asks.reserve(cluster.brokers().size());
  for (const auto& [id, broker] : cluster.brokers()) asks.push_back({id, request});
  const auto replies = cluster.ask_each(std::span<const Cluster::Ask<Request>>(asks), versions);

  std::vector<ListedTransaction> listed;
  for (size_t i = 0; i < replies.size(); ++i) {
    if (!replies[i]) {
      failures.push_back(replies[i].error());
      continue;
    }
    const protocol::ListTransactionsResponse& response = replies[i]->message;
    if (static_cast<ErrorCode>(response.error_code) == ErrorCode::kInvalidRegularExpression)
      return invalid_request(fmt::format("{} is not a valid RE2 regular expression", filter.id_pattern));
    if (!response.unknown_state_filters.empty())
      return invalid_request(fmt::format(
          "{} is not a transaction state. Examples are Empty, Ongoing, PrepareCommit and CompleteAbort{}",
          response.unknown_state_filters.front(),
          config::did_you_mean(response.unknown_state_filters.front(),
                               {"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit",
                                "CompleteAbort", "PrepareEpochFence", "Dead"})));
    if (response.error_code != 0)
      failures.push_back(answer_error(fmt::format("broker {}", asks[i].broker.value), response.error_code));
    for (const auto& found : response.transaction_states)
      listed.push_back({std::string(found.transactional_id), std::string(found.transaction_state),
                        asks[i].broker, found.producer_id});
  }
  std::ranges::sort(listed, {}, &ListedTransaction::transactional_id);
  return listed;
}

Result<TransactionDescription> describe_once(Cluster& cluster, const std::string& id) {
  const std::string subject = "transactional id " + id;
  protocol::FindCoordinatorRequest lookup;
  lookup.key = id;
  lookup.key_type = kTransactionKeyType;
  TRY_ASSIGN(const auto found, cluster.ask(lookup, {1, 3}));  // the versions with a single key
  if (found->error_code != 0)
    return std::unexpected(
        answer_error("the coordinator of " + subject, found->error_code, found->error_message));
  const BrokerId coordinator(found->node_id);
  if (!cluster.brokers().contains(coordinator)) TRY(cluster.metadata({}));

  TRY_ASSIGN(const auto reply, cluster.ask_broker(coordinator, protocol::DescribeTransactionsRequest{{id}}));
  if (reply->transaction_states.empty())
    return fail(ErrorCode::kUnknownServerError, "the DescribeTransactions response lacks " + subject);
  return std::move(read_transactions(reply.message, coordinator).front());
}

Status add_open_transactions(const protocol::DescribeProducersResponse& response,
                             std::vector<OpenTransaction>& open) {
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      const TopicPartitionName name{std::string(topic.name), partition.partition_index};
      if (partition.error_code != 0)
        return std::unexpected(
            answer_error(partition_text(name), partition.error_code, partition.error_message));
      for (const auto& producer : partition.active_producers)
        if (producer.current_txn_start_offset >= 0)
          open.push_back({name, producer.producer_id, static_cast<int16_t>(producer.producer_epoch),
                          producer.coordinator_epoch, producer.current_txn_start_offset,
                          producer.last_timestamp});
    }
  }
  return {};
}

// `partitions` is sorted.
Result<std::vector<OpenTransaction>> find_open_once(Cluster& cluster,
                                                    std::span<const TopicPartitionName> partitions,
                                                    std::optional<BrokerId> replica) {
  std::vector<std::string> names;
  for (const TopicPartitionName& partition : partitions)
    if (names.empty() || names.back() != partition.topic) names.push_back(partition.topic);
  TRY_ASSIGN(const auto topics, named_topics(cluster, names));

  using Ask = Cluster::Ask<protocol::DescribeProducersRequest>;
  std::vector<Ask> asks;
  for (const TopicPartitionName& partition : partitions) {
    const std::optional<BrokerId> leader = leader_in(topics, partition);
    if (!leader) continue;  // deleted during the search
    const BrokerId broker = replica.value_or(*leader);
    if (broker.value < 0) return no_leader(partition);
    const auto known = std::ranges::find(asks, broker, &Ask::broker);
    auto& requested = (known == asks.end() ? asks.emplace_back(Ask{broker, {}}) : *known).request.topics;
    if (requested.empty() || requested.back().name != partition.topic)
      requested.emplace_back().name = partition.topic;
    requested.back().partition_indexes.push_back(partition.partition);
  }
  std::vector<OpenTransaction> open;
  for (const auto& reply : cluster.ask_each(std::span<const Ask>(asks))) {
    if (!reply) return std::unexpected(reply.error());
    TRY(add_open_transactions(reply->message, open));
  }
  return open;
}

Status abort_once(Cluster& cluster, const OpenTransaction& open) {
  const TopicPartitionName& name = open.partition;
  TRY_ASSIGN(const auto topics, named_topics(cluster, std::span(&name.topic, 1)));
  const BrokerId leader = leader_in(topics, name).value_or(kNoBroker);
  if (leader.value < 0) return no_leader(name);
  // With transaction version 0, the leader accepts a marker that has the producer's current epoch.
  protocol::WriteTxnMarkersRequest request;
  request.markers.push_back({.producer_id = open.producer_id,
                             .producer_epoch = open.producer_epoch,
                             .transaction_result = false,
                             .topics = {{name.topic, {name.partition}}},
                             .coordinator_epoch = abort_coordinator_epoch(open)});
  TRY_ASSIGN(const auto reply, cluster.ask_broker(leader, request));
  if (reply->markers.empty() || reply->markers[0].topics.empty() ||
      reply->markers[0].topics[0].partitions.empty())
    return fail(ErrorCode::kUnknownServerError, "the WriteTxnMarkers response lacks " + partition_text(name));
  const int16_t code = reply->markers[0].topics[0].partitions[0].error_code;
  if (code != 0) return std::unexpected(answer_error(partition_text(name), code));
  return {};
}

}  // namespace

std::string partition_text(const TopicPartitionName& partition) {
  return fmt::format("{}-{}", partition.topic, partition.partition);
}

Result<std::vector<ListedTransaction>> list_transactions(Cluster& cluster, const TransactionFilter& filter,
                                                         std::vector<Error>& failures) {
  for (Retry retry(cluster);;) {
    failures.clear();
    auto listed = list_once(cluster, filter, failures);
    if (!listed || failures.empty() || !retry.again(failures.front())) return listed;
  }
}

std::vector<Result<TransactionDescription>> read_transactions(
    const protocol::DescribeTransactionsResponse& response, BrokerId coordinator) {
  std::vector<Result<TransactionDescription>> all;
  for (const auto& state : response.transaction_states) {
    if (state.error_code != 0) {
      all.emplace_back(std::unexpected(
          answer_error(fmt::format("transactional id {}", state.transactional_id), state.error_code)));
      continue;
    }
    TransactionDescription description{.transactional_id = std::string(state.transactional_id),
                                       .state = std::string(state.transaction_state),
                                       .coordinator = coordinator,
                                       .producer_id = state.producer_id,
                                       .producer_epoch = state.producer_epoch,
                                       .timeout_ms = state.transaction_timeout_ms,
                                       .start_time = state.transaction_start_time_ms};
    for (const auto& topic : state.topics)
      for (const int32_t index : topic.partitions)
        description.partitions.insert({std::string(topic.topic), index});
    all.emplace_back(std::move(description));
  }
  return all;
}

Result<TransactionDescription> describe_transaction(Cluster& cluster, const std::string& transactional_id) {
  return with_retries(cluster, [&] { return describe_once(cluster, transactional_id); });
}

Result<TransactionsByProducer> describe_producers_transactions(Cluster& cluster,
                                                               std::span<const OpenTransaction> open) {
  TransactionsByProducer known;
  if (open.empty()) return known;  // an empty filter would list everything
  TransactionFilter filter;
  for (const OpenTransaction& transaction : open) filter.producer_ids.push_back(transaction.producer_id);
  std::vector<Error> failures;
  TRY_ASSIGN(const auto listed, list_transactions(cluster, filter, failures));
  if (!failures.empty()) return std::unexpected(std::move(failures.front()));
  for (const ListedTransaction& transaction : listed) {
    auto described = describe_transaction(cluster, transaction.transactional_id);
    if (described)
      known[transaction.producer_id] = std::move(*described);
    else if (described.error().code != ErrorCode::kTransactionalIdNotFound)
      return std::unexpected(std::move(described.error()));
  }
  return known;
}

Result<std::vector<OpenTransaction>> find_open_transactions(Cluster& cluster,
                                                            const std::set<TopicPartitionName>& partitions,
                                                            std::optional<BrokerId> replica) {
  const std::vector<TopicPartitionName> sorted(partitions.begin(), partitions.end());
  std::vector<OpenTransaction> all;
  for (size_t first = 0; first < sorted.size(); first += kMaxPartitionsPerRequest) {
    const auto batch =
        std::span(sorted).subspan(first, std::min(kMaxPartitionsPerRequest, sorted.size() - first));
    TRY_ASSIGN(const auto open,
               with_retries(cluster, [&] { return find_open_once(cluster, batch, replica); }));
    all.insert(all.end(), open.begin(), open.end());
  }
  std::ranges::sort(all, [](const OpenTransaction& a, const OpenTransaction& b) {
    return std::tie(a.partition, a.start_offset) < std::tie(b.partition, b.start_offset);
  });
  return all;
}

Status write_abort_marker(Cluster& cluster, const OpenTransaction& open) {
  for (Retry retry(cluster);;) {
    Status written = abort_once(cluster, open);
    if (written) return written;
    // After a timeout the marker may be in the log, and a second one could abort the producer's next transaction.
    const ErrorCode code = written.error().code;
    const bool leader_moved = code == ErrorCode::kNotLeaderOrFollower ||
                              code == ErrorCode::kLeaderNotAvailable ||
                              code == ErrorCode::kUnknownTopicOrPartition;
    if (!leader_moved || !retry.again(code, "the partition's leader")) return written;
  }
}

}  // namespace moldau::client
