#include "coordinator/transaction/driver/transaction_verifier.h"

#include <fmt/format.h>

#include <tuple>

#include "base/simulation_hooks.h"
#include "io/fan_out.h"
#include "metadata/topic_names.h"
#include "protocol/messages/add_partitions_to_txn.h"

namespace moldau {
namespace {

using protocol::AddPartitionsToTxnRequest;
using protocol::AddPartitionsToTxnResponse;

constexpr protocol::VersionRange kBrokerVersions{4, AddPartitionsToTxnRequest::kVersions.last};
constexpr size_t kMaxVerificationsPerRequest = 1000;

// The items of one transaction are adjacent.
std::vector<AddPartitions> by_transaction(const std::vector<PendingVerification>& items) {
  std::vector<AddPartitions> out;
  for (const PendingVerification& item : items) {
    if (out.empty() || out.back().writer != item.writer) out.push_back({item.writer, {}});
    out.back().partitions.push_back(item.partition);
  }
  return out;
}

ports::Kept<AddPartitionsToTxnRequest> verification_request(const std::vector<AddPartitions>& transactions) {
  ports::Kept<AddPartitionsToTxnRequest> request;
  for (const auto& [writer, partitions] : transactions) {
    auto& added = request.message.transactions.emplace_back();
    added.transactional_id = request.arena.keep(writer.transactional_id);
    added.producer_id = writer.producer.id.value;
    added.producer_epoch = writer.producer.epoch.value;
    added.verify_only = writer.mode == AddMode::kVerify;
    for (const NamedPartition& partition : partitions) {
      if (added.topics.empty() || added.topics.back().name != partition.topic)
        added.topics.emplace_back().name = request.arena.keep(partition.topic);
      added.topics.back().partitions.push_back(partition.index);
    }
  }
  return request;
}

std::vector<ErrorCode> verification_errors(const std::vector<PendingVerification>& items,
                                           const AddPartitionsToTxnResponse& response) {
  std::map<std::tuple<std::string_view, std::string_view, int32_t>, ErrorCode> results;
  for (const auto& transaction : response.results_by_transaction) {
    for (const auto& topic : transaction.topic_results) {
      for (const auto& partition : topic.results_by_partition)
        results[{transaction.transactional_id, topic.name, partition.partition_index}] =
            static_cast<ErrorCode>(partition.partition_error_code);
    }
  }
  const ErrorCode otherwise =
      response.error_code != 0 ? static_cast<ErrorCode>(response.error_code) : ErrorCode::kUnknownServerError;
  std::vector<ErrorCode> errors;
  errors.reserve(items.size());
  for (const PendingVerification& item : items) {
    const auto at = results.find({item.writer.transactional_id, item.partition.topic, item.partition.index});
    errors.push_back(at == results.end() ? otherwise : at->second);
  }
  return errors;
}

ErrorCode code_for_writer(ErrorCode error) {
  switch (error) {
    case ErrorCode::kProducerFenced: return ErrorCode::kInvalidProducerEpoch;
    case ErrorCode::kClusterAuthorizationFailed: return ErrorCode::kInvalidTxnState;
    case ErrorCode::kLeaderNotAvailable:
    // The coordinator does not know another of the partitions yet. The client can only retry.
    case ErrorCode::kOperationNotAttempted: return ErrorCode::kCoordinatorNotAvailable;
    default: return error;
  }
}

}  // namespace

TransactionVerifier::TransactionVerifier(const ChannelParts& parts, ports::TransactionsPort& local,
                                         metrics::TransactionCounts& counts, Backoff backoff)
    : LeaderChannel(parts, fmt::format("AddPartitionsManager-client-{}", parts.self.value)),
      local_(local),
      counts_(counts),
      backoff_(backoff) {}

void TransactionVerifier::verify(TransactionalWriter writer, NamedPartition partition,
                                 std::move_only_function<void(ErrorCode)> done) {
  submit({std::move(writer), std::move(partition), parts().lane.clock().now() + backoff_.total,
          std::move(done)});
}

std::expected<ItemDestination, ErrorCode> TransactionVerifier::destination_of(
    const PendingVerification& item) const {
  const TopicImage* topic = image().topic(kTransactionStateTopic);
  if (!topic || topic->partitions.empty()) return std::unexpected(ErrorCode::kLeaderNotAvailable);
  const PartitionRegistration* partition =
      topic->partition(local_.partition_for(parts().lane, *topic, item.writer.transactional_id));
  if (!partition) return std::unexpected(ErrorCode::kLeaderNotAvailable);
  return destination(*topic, *partition);
}

// A request can name a transactional id only once.
std::vector<PendingVerification> TransactionVerifier::take(std::deque<PendingVerification>& queue) const {
  std::vector<PendingVerification> items;
  std::map<std::string, size_t> first_of_id;
  const size_t max_items = internal_limit("verifications per request", kMaxVerificationsPerRequest);
  while (!queue.empty() && items.size() < max_items) {
    const TransactionalWriter& next = queue.front().writer;
    const auto [at, is_first] = first_of_id.try_emplace(next.transactional_id, items.size());
    if (!is_first && items[at->second].writer != next) break;
    items.push_back(std::move(queue.front()));
    queue.pop_front();
  }
  std::ranges::stable_sort(items, [](const PendingVerification& a, const PendingVerification& b) {
    return std::tie(a.writer.transactional_id, a.partition) <
           std::tie(b.writer.transactional_id, b.partition);
  });
  return items;
}

void TransactionVerifier::send(ports::Peer* peer, const std::vector<PendingVerification>& items,
                               ErrorsDone done) {
  std::vector<AddPartitions> transactions = by_transaction(items);
  if (peer) {
    return ports::ask<AddPartitionsToTxnRequest>(
        *peer, verification_request(transactions), parts().request_timeout,
        [&items,
         done = std::move(done)](const Result<ports::Replied<AddPartitionsToTxnResponse>>& reply) mutable {
          done(reply ? verification_errors(items, reply->message)
                     : std::vector(items.size(), ErrorCode::kNetworkException));
        },
        kBrokerVersions);
  }
  const std::vector<io::Lane*> lanes(transactions.size(), &parts().lane);
  io::gather<std::vector<ErrorCode>>(
      parts().lane, lanes,
      [this, &transactions](size_t i, auto reply) {  // runs before gather() returns
        local_.add_partitions(parts().lane, std::move(transactions[i]), std::move(reply));
      },
      [done = deferred(std::move(done))](const std::vector<std::vector<ErrorCode>>& results) mutable {
        std::vector<ErrorCode> errors;
        for (const auto& result : results) errors.insert(errors.end(), result.begin(), result.end());
        done(std::move(errors));
      });
}

void TransactionVerifier::on_result(PendingVerification item, ErrorCode error) {
  // The producer's previous transaction is still ending. The client's own backoff would be longer.
  if (error == ErrorCode::kConcurrentTransactions && item.writer.mode == AddMode::kImplicit &&
      parts().lane.clock().now() < item.retry_until)
    return submit_after(backoff_.interval, std::move(item));
  if (error != ErrorCode::kNone) ++counts_.verification_failures;
  item.done(code_for_writer(error));
}

}  // namespace moldau
