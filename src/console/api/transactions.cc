#include <algorithm>
#include <tuple>

#include "console/api/broker_requests.h"
#include "console/api/handlers.h"
#include "metadata/topic_names.h"
#include "operations/admin/coordinator_lists.h"

namespace moldau::console {
namespace {

constexpr size_t kMaxListedTransactions = 500;
constexpr size_t kMaxTransactionsPerCoordinator = 10'000;  // that are described to find the oldest

json::Object transaction_json(const client::TransactionDescription& t, WallMs now) {
  std::map<std::string_view, std::vector<int32_t>> by_topic;
  for (const client::TopicPartitionName& name : t.partitions) by_topic[name.topic].push_back(name.partition);
  json::Array partitions;
  for (const auto& [topic, indexes] : by_topic)
    partitions.push_back(json::Object{{"topic", topic}, {"partitions", json::array_of(indexes)}});
  const bool started = t.start_time >= 0;
  return {{"id", t.transactional_id},
          {"state", t.state},
          {"coordinator", t.coordinator.value},
          {"producer_id", t.producer_id},
          {"producer_epoch", t.producer_epoch},
          {"started_ms", started ? json::Value(t.start_time) : json::Value()},
          // The coordinator's clock may be ahead of this node's.
          {"open_ms", started ? json::Value(std::max<int64_t>(0, now - t.start_time)) : json::Value()},
          {"timeout_ms", t.timeout_ms},
          {"partitions", std::move(partitions)}};
}

}  // namespace

Result<json::Object> list_transactions(const Call& call) {
  Warnings warnings;
  BrokerRequests brokers(call.cluster);
  TRY_ASSIGN(const auto coordinators, brokers.coordinators(kTransactionStateTopic, "transactions", warnings));
  auto [open, errors, not_described] =
      client::list_running_transactions(brokers, coordinators, kMaxTransactionsPerCoordinator);
  brokers.warn_of_gaps(errors, "transactions", warnings);
  if (not_described > 0) warnings.add("Too many transactions are open, so the oldest ones may be missing.");
  std::ranges::sort(open, {}, [](const client::TransactionDescription& t) {
    return std::tuple(t.start_time < 0, t.start_time, std::string_view(t.transactional_id));
  });
  json::Array rows;
  for (const auto& transaction : std::span(open).first(std::min(open.size(), kMaxListedTransactions)))
    rows.push_back(transaction_json(transaction, call.now));
  return json::Object{{"total", open.size() + not_described},
                      {"transactions", std::move(rows)},
                      {"warnings", warnings.to_json()}};
}

}  // namespace moldau::console
