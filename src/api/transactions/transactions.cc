#include "api/transactions/transactions.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <tuple>

#include "api/access.h"
#include "api/repeats.h"
#include "api/services.h"
#include "base/java_text.h"
#include "metadata/topic_names.h"
#include "mirror/topic_mark.h"
#include "protocol/messages/add_offsets_to_txn.h"
#include "protocol/messages/add_partitions_to_txn.h"
#include "protocol/messages/end_txn.h"
#include "protocol/messages/write_txn_markers.h"

namespace moldau::api {
namespace {

using protocol::AddPartitionsToTxnRequest;
using protocol::AddPartitionsToTxnResponse;
using TransactionToAdd = AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction;

constexpr int16_t kFirstWithProducerFenced = 2;
constexpr int16_t kFirstAddFromBrokers = 4;
constexpr int16_t kFirstEndWithEpochBump = 5;

template <class Message>
ProducerIdAndEpoch producer_in(const Message& message) {
  return {ProducerId(message.producer_id), ProducerEpoch(message.producer_epoch)};
}

// A restore or a mirror's stop has fenced the producers of another cluster, whose transactional ids are unknown here. Flink repeats
// the commits of the checkpoint that it resumes from. It accepts that they are fenced, but fails for ever if they are unknown.
// They count as fenced until they would have expired.
ErrorCode error_of_end(const Services& services, io::Lane& lane, ErrorCode error) {
  if (error != ErrorCode::kInvalidProducerIdMapping) return error;
  const WallMs oldest_ms = lane.clock().wall_ms() - services.transactional_id_expiration_ms;
  mirror::for_each_topic(services.image(lane), "",
                         [&](const TopicImage& /*topic*/, const mirror::TopicMark& mark) {
                           if (mark.state == mirror::State::kStopped && mark.since_ms > oldest_ms)
                             error = ErrorCode::kProducerFenced;
                         });
  return error;
}

// A leader that has missed a deletion would abort a transaction whose marker is in the deleted topic's note.
bool is_from_former_leader(const ClusterImage& image,
                           const protocol::ListTransactionsRequest::IdleTransaction& idle) {
  const auto* partition = image.partition({idle.topic_id, PartitionId(idle.partition_index)});
  return idle.topic_id != Uuid() && (!partition || partition->leader_epoch.value > idle.leader_epoch);
}

// One AddPartitionsToTxn request, whose transactions may belong to different shards.
class PendingAdd {
 public:
  PendingAdd(Call call, std::vector<TransactionToAdd> transactions)
      : call_(std::move(call)), transactions_(std::move(transactions)), missing_(transactions_.size() + 1) {
    response_.results_by_transaction.resize(transactions_.size());
  }

  const Call& call() const { return call_; }
  const std::vector<TransactionToAdd>& transactions() const { return transactions_; }

  // `errors` has a code for each partition of the transaction.
  void finish(size_t index, const std::vector<ErrorCode>& errors) {
    auto& result = response_.results_by_transaction[index];
    result.transactional_id = transactions_[index].transactional_id;
    size_t next = 0;
    for (const auto& topic : transactions_[index].topics) {
      auto& topic_result = result.topic_results.emplace_back();
      topic_result.name = topic.name;
      for (const int32_t partition : topic.partitions) {
        const ErrorCode error = fenced_as_known(errors[next++], call_.version() >= kFirstWithProducerFenced);
        topic_result.results_by_partition.push_back({partition, static_cast<int16_t>(error)});
      }
    }
    finish_one();
  }

  // The handler calls it once too, when it has started all.
  void finish_one() {
    if (--missing_ > 0) return;
    if (call_.version() < kFirstAddFromBrokers) {
      response_.results_by_topic_v3_and_below =
          std::move(response_.results_by_transaction.front().topic_results);
      response_.results_by_transaction.clear();
    }
    call_.reply(response_);
  }

 private:
  Call call_;  // its frame holds the names
  std::vector<TransactionToAdd> transactions_;
  AddPartitionsToTxnResponse response_;
  size_t missing_;
};

// If one partition is refused, none is added. Only brokers add partitions of internal topics.
void add_to_transaction(Services& services, const std::shared_ptr<PendingAdd>& pending, size_t index) {
  const TransactionToAdd& transaction = pending->transactions()[index];
  io::Lane& lane = pending->call().lane();
  const AddMode mode = pending->call().version() < kFirstAddFromBrokers ? AddMode::kExplicit
                       : transaction.verify_only                        ? AddMode::kVerify
                                                                        : AddMode::kImplicit;
  AddPartitions request{{std::string(transaction.transactional_id), producer_in(transaction), mode}, {}};
  std::vector<ErrorCode> refusals;
  bool all_valid = true;
  const Access access(services, pending->call());
  for (const auto& topic : transaction.topics) {
    const TopicImage* found = services.image(lane).topic(topic.name);
    const bool forbidden = mode == AddMode::kExplicit &&
                           (is_internal_topic(topic.name) ||
                            !access.allows(AclOperation::kWrite, ResourceType::kTopic, topic.name));
    for (const int32_t partition : topic.partitions) {
      const bool known = found && found->partition(PartitionId(partition));
      all_valid = all_valid && known && !forbidden;
      refusals.push_back(forbidden ? ErrorCode::kTopicAuthorizationFailed
                         : known   ? ErrorCode::kOperationNotAttempted
                                   : ErrorCode::kUnknownTopicOrPartition);
      if (all_valid) request.partitions.push_back({std::string(topic.name), partition});
    }
  }
  if (!all_valid) return pending->finish(index, refusals);
  services.broker->transactions.add_partitions(
      lane, std::move(request),
      [pending, index](const std::vector<ErrorCode>& errors) { pending->finish(index, errors); });
}

// A producer may add a group before __consumer_offsets exists.
int32_t offsets_partition_of(const Services& services, const io::Lane& lane, std::string_view group) {
  const TopicImage* topic = services.image(lane).topic(kConsumerOffsetsTopic);
  if (topic && !topic->partitions.empty())
    return services.broker->groups.partition_for(lane, *topic, group).value;
  return coordinator_partition(group, services.auto_create.offsets_partitions);
}

// `errors` has a code for each partition of the request. Kafka's coordinator may send several markers of one producer, but reads
// only the last result with that producer id. So each producer gets one result, in which an error wins.
protocol::WriteTxnMarkersResponse markers_response(const protocol::WriteTxnMarkersRequest& request,
                                                   const std::vector<ErrorCode>& errors) {
  std::map<std::tuple<int64_t, std::string_view, int32_t>, ErrorCode> results;
  size_t next = 0;
  for (const auto& marker : request.markers) {
    for (const auto& topic : marker.topics) {
      for (const int32_t partition : topic.partition_indexes) {
        const ErrorCode error = errors[next++];
        ErrorCode& result =
            results.try_emplace({marker.producer_id, topic.name, partition}, error).first->second;
        if (result == ErrorCode::kNone) result = error;
      }
    }
  }
  protocol::WriteTxnMarkersResponse response;
  for (const auto& [key, error] : results) {
    const auto& [producer_id, topic, partition] = key;
    if (response.markers.empty() || response.markers.back().producer_id != producer_id)
      response.markers.emplace_back().producer_id = producer_id;
    auto& topics = response.markers.back().topics;
    if (topics.empty() || topics.back().name != topic) topics.emplace_back().name = topic;
    topics.back().partitions.push_back({partition, static_cast<int16_t>(error)});
  }
  return response;
}

void reply_with_transactions(Call& call, const Access& access, const std::vector<std::string>& denied,
                             protocol::DescribeTransactionsResponse& response) {
  for (auto& state : response.transaction_states) {
    std::erase_if(state.topics, [&](const auto& topic) {
      return !access.allows_quietly(AclOperation::kDescribe, ResourceType::kTopic, topic.topic);
    });
  }
  for (const std::string& id : denied) {
    auto& state = response.transaction_states.emplace_back();
    state.transactional_id = id;
    state.error_code = static_cast<int16_t>(ErrorCode::kTransactionalIdAuthorizationFailed);
  }
  call.reply(response);
}

}  // namespace

void handle_add_partitions_to_txn(Services& services, Call call) {
  auto request = call.decode<AddPartitionsToTxnRequest>();
  if (!request) return;
  if (call.version() >= kFirstAddFromBrokers) {
    if (!require(services, call, AclOperation::kClusterAction, ResourceType::kCluster, kClusterResource))
      return;
  } else {
    if (!require(services, call, AclOperation::kWrite, ResourceType::kTransactionalId,
                 request->v3_and_below_transactional_id))
      return;
    request->transactions = {{request->v3_and_below_transactional_id, request->v3_and_below_producer_id,
                              request->v3_and_below_producer_epoch, false,
                              std::move(request->v3_and_below_topics)}};
  }
  const auto pending = std::make_shared<PendingAdd>(std::move(call), std::move(request->transactions));
  for (size_t i = 0; i < pending->transactions().size(); ++i) add_to_transaction(services, pending, i);
  pending->finish_one();
}

void handle_add_offsets_to_txn(Services& services, Call call) {
  const auto request = call.decode<protocol::AddOffsetsToTxnRequest>();
  if (!request) return;
  if (!require(services, call, AclOperation::kWrite, ResourceType::kTransactionalId,
               request->transactional_id))
    return;
  if (!require(services, call, AclOperation::kRead, ResourceType::kGroup, request->group_id)) return;
  io::Lane& lane = call.lane();
  AddPartitions add{
      {std::string(request->transactional_id), producer_in(*request), AddMode::kExplicit},
      {{std::string(kConsumerOffsetsTopic), offsets_partition_of(services, lane, request->group_id)}}};
  call.take_frame();
  services.broker->transactions.add_partitions(
      lane, std::move(add), [call = std::move(call)](const std::vector<ErrorCode>& errors) mutable {
        call.refuse_whole({fenced_as_known(errors.front(), call.version() >= kFirstWithProducerFenced)});
      });
}

void handle_end_txn(Services& services, Call call) {
  const auto request = call.decode<protocol::EndTxnRequest>();
  if (!request) return;
  if (!require(services, call, AclOperation::kWrite, ResourceType::kTransactionalId,
               request->transactional_id))
    return;
  EndTransaction end{std::string(request->transactional_id), producer_in(*request), request->committed,
                     call.version() >= kFirstEndWithEpochBump};
  call.take_frame();
  io::Lane& lane = call.lane();
  services.broker->transactions.end_transaction(
      lane, std::move(end),
      [&services, call = std::move(call)](const Result<ProducerIdAndEpoch>& next) mutable {
        if (!next)
          return call.refuse_whole({fenced_as_known(error_of_end(services, call.lane(), next.error().code),
                                                    call.version() >= kFirstWithProducerFenced)});
        call.reply(
            protocol::EndTxnResponse{.producer_id = next->id.value, .producer_epoch = next->epoch.value});
      });
}

void handle_write_txn_markers(Services& services, Call call) {
  auto request = call.decode<protocol::WriteTxnMarkersRequest>();
  if (!request) return;
  // Alter is for administrators who abort a hanging transaction.
  if (!Access(services, call).allows_on_cluster_quietly(AclOperation::kAlter) &&
      !require(services, call, AclOperation::kClusterAction, ResourceType::kCluster, kClusterResource))
    return;
  std::vector<ports::PartitionMarker> markers;
  for (auto& entry : request->markers) {
    const TransactionMarker marker{producer_in(entry), entry.transaction_result, entry.coordinator_epoch,
                                   entry.transaction_version};
    if (entry.producer_id < 0 || entry.producer_epoch < 0)
      return call.refuse(*request,
                         {ErrorCode::kUnknownServerError, "a marker needs a producer id and an epoch"});
    std::set<std::pair<std::string_view, int32_t>> seen;  // a repeated partition gets one marker
    for (auto& topic : entry.topics) {
      std::erase_if(topic.partition_indexes,
                    [&](int32_t partition) { return !seen.emplace(topic.name, partition).second; });
      for (const int32_t partition : topic.partition_indexes)
        markers.push_back({{std::string(topic.name), partition}, marker});
    }
  }
  io::Lane& lane = call.lane();
  services.broker->transactions.write_markers(
      lane, std::move(markers),
      [call = std::move(call), request = std::move(*request)](const std::vector<ErrorCode>& errors) mutable {
        call.reply(markers_response(request, errors));
      });
}

void handle_describe_transactions(Services& services, Call call) {
  auto request = call.decode<protocol::DescribeTransactionsRequest>();
  if (!request) return;
  drop_excess_repeats<std::string_view>(
      [&](const auto& drop) { std::erase_if(request->transactional_ids, drop); });
  auto denied =
      Access(services, call)
          .take_denied(AclOperation::kDescribe, ResourceType::kTransactionalId, request->transactional_ids);
  ports::Kept<protocol::DescribeTransactionsRequest> kept{std::move(*request), call.frame(), {}};
  io::Lane& lane = call.lane();
  services.broker->transactions.describe(
      lane, std::move(kept),
      [&services, call = std::move(call), denied = std::move(denied)](
          Result<ports::Kept<protocol::DescribeTransactionsResponse>> response) mutable {
        if (!response) return call.refuse(response.error());
        reply_with_transactions(call, Access(services, call), denied, response->message);
      });
}

void handle_list_transactions(Services& services, Call call) {
  auto request = call.decode<protocol::ListTransactionsRequest>();
  if (!request) return;
  if (!request->idle_transactions.empty() &&
      !require(services, call, AclOperation::kClusterAction, ResourceType::kCluster, kClusterResource))
    return;
  auto idle = request->idle_transactions;
  ports::Kept<protocol::ListTransactionsRequest> kept{std::move(*request), call.take_frame(), {}};
  io::Lane& lane = call.lane();
  services.broker->transactions.list(
      lane, std::move(kept),
      [&services, idle = std::move(idle),
       call = std::move(call)](Result<ports::Kept<protocol::ListTransactionsResponse>> response) mutable {
        if (!response) return call.refuse_whole(response.error());
        const ClusterImage& image = services.image(call.lane());
        if (std::ranges::any_of(idle, [&](const auto& each) { return is_from_former_leader(image, each); }))
          return call.refuse_whole({ErrorCode::kFencedLeaderEpoch});
        const Access access(services, call);
        std::erase_if(response->message.transaction_states, [&](const auto& state) {
          return !access.allows_quietly(AclOperation::kDescribe, ResourceType::kTransactionalId,
                                        state.transactional_id);
        });
        call.reply(response->message);
      });
}

}  // namespace moldau::api
