#include "api/groups/offset_commit.h"

#include <map>

#include "api/access.h"
#include "api/groups/group_call.h"
#include "protocol/error_response.h"
#include "protocol/messages/txn_offset_commit.h"

namespace moldau::api {
namespace {

using protocol::OffsetCommitRequest;
using protocol::OffsetCommitResponse;
using OffsetCommitTopic = OffsetCommitRequest::OffsetCommitRequestTopic;

constexpr int16_t kFirstCommitWithTopicIds = 10;

// A response under construction, with an index of its topics. Names point into the request's frame.
class CommitResults {
 public:
  using Topic = OffsetCommitResponse::OffsetCommitResponseTopic;

  explicit CommitResults(int16_t version) : by_id_(version >= kFirstCommitWithTopicIds) {}

  bool by_id() const { return by_id_; }
  OffsetCommitResponse& response() { return response_; }

  // The topic's row, which is added if it is missing.
  Topic& row(std::string_view name, Uuid id) {
    if (by_id_)
      name = {};
    else
      id = {};
    const auto [at, added] = rows_.try_emplace({name, id}, response_.topics.size());
    if (added) response_.topics.push_back({.name = name, .topic_id = id});
    return response_.topics[at->second];
  }

  // Appends the coordinator's results. As in Kafka, a topic that the request has twice gets one row only if the request
  // also had unknown partitions.
  void merge(OffsetCommitResponse from) {
    if (response_.topics.empty()) {
      response_ = std::move(from);
      return;
    }
    for (const Topic& topic : from.topics) {
      auto& partitions = row(topic.name, topic.topic_id).partitions;
      partitions.insert(partitions.end(), topic.partitions.begin(), topic.partitions.end());
    }
  }

 private:
  bool by_id_;
  OffsetCommitResponse response_;
  std::map<std::pair<std::string_view, Uuid>, size_t> rows_;
};

// Takes out of the request what isn't there or is forbidden, and fills in names and ids of the rest.
CommitResults split(const Services& services, const Call& call, int16_t version,
                    ports::Kept<OffsetCommitRequest>& kept) {
  const ClusterImage& image = services.image(call.lane());
  const Access access(services, call);
  CommitResults results(version);
  const bool by_id = results.by_id();
  std::vector<OffsetCommitTopic> known;
  for (OffsetCommitTopic& topic : kept.message.topics) {
    const TopicImage* found = by_id ? image.topic(topic.topic_id) : image.topic(topic.name);
    ErrorCode missing = ErrorCode::kUnknownTopicOrPartition;
    if (by_id && !found) {
      missing = ErrorCode::kUnknownTopicId;
    } else if (!access.allows(AclOperation::kRead, ResourceType::kTopic, found ? found->name : topic.name)) {
      missing = ErrorCode::kTopicAuthorizationFailed;
      found = nullptr;
    }
    if (found) {
      topic.topic_id = found->id;
      if (by_id) topic.name = kept.arena.keep(found->name);
    }
    if (!found) results.row(topic.name, topic.topic_id);  // also when it names no partition
    std::vector<OffsetCommitRequest::OffsetCommitRequestPartition> there;
    for (const auto& p : topic.partitions) {
      if (found && found->partition(PartitionId(p.partition_index)))
        there.push_back(p);
      else
        results.row(topic.name, topic.topic_id)
            .partitions.push_back({p.partition_index, static_cast<int16_t>(missing)});
    }
    topic.partitions = std::move(there);
    if (!topic.partitions.empty()) known.push_back(std::move(topic));
  }
  kept.message.topics = std::move(known);
  return results;
}

// The coordinator's error goes to the partitions that exist. The request was moved there, so it is decoded again.
void refuse_commit(const Services& services, Call& call, const Error& error) {
  auto request = call.decode<OffsetCommitRequest>();
  if (!request) return;
  ports::Kept<OffsetCommitRequest> kept{std::move(*request), {}, {}};
  CommitResults results = split(services, call, call.version(), kept);
  results.merge(protocol::error_response(kept.message, call.version(), error));
  call.reply(results.response());
}

// ---- in a transaction: TxnOffsetCommit is handled as the OffsetCommit with the same content

constexpr int16_t kFirstTxnCommitWithLoading = 2;  // older clients fail at COORDINATOR_LOAD_IN_PROGRESS
constexpr int16_t kFirstTxnCommitWithAbortable = 4;
constexpr int16_t kFirstTxnCommitWithImplicitAdd = 5;
constexpr int16_t kFirstTxnCommitWithTopicIds =
    6;  // also with GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH (KIP-1319)
constexpr int16_t kLastCommitWithClassicErrors = 8;

int16_t equivalent_commit_version(int16_t version) {
  return version >= kFirstTxnCommitWithTopicIds ? kFirstCommitWithTopicIds : kLastCommitWithClassicErrors;
}

OffsetCommitRequest as_commit(const protocol::TxnOffsetCommitRequest& request) {
  OffsetCommitRequest out;
  out.group_id = request.group_id;
  out.generation_id_or_member_epoch = request.generation_id_or_member_epoch;
  out.member_id = request.member_id;
  out.group_instance_id = request.group_instance_id;
  for (const auto& topic : request.topics) {
    auto& partitions = out.topics.emplace_back(OffsetCommitTopic{topic.name, topic.topic_id, {}}).partitions;
    for (const auto& p : topic.partitions)
      partitions.push_back(
          {p.partition_index, p.committed_offset, p.committed_leader_epoch, p.committed_metadata});
  }
  return out;
}

ErrorCode txn_commit_error(ErrorCode error, int16_t version) {
  if (error == ErrorCode::kTransactionAbortable && version < kFirstTxnCommitWithAbortable)
    return ErrorCode::kInvalidTxnState;
  // The client retries this code without looking for the group's coordinator again.
  if (error == ErrorCode::kNetworkException) error = ErrorCode::kCoordinatorLoadInProgress;
  if (error == ErrorCode::kCoordinatorLoadInProgress && version < kFirstTxnCommitWithLoading)
    return ErrorCode::kCoordinatorNotAvailable;
  return error == ErrorCode::kUnknownTopicOrPartition ? ErrorCode::kCoordinatorNotAvailable : error;
}

void reply_to_txn_commit(Call& call, const OffsetCommitResponse& from) {
  protocol::TxnOffsetCommitResponse response;
  for (const auto& topic : from.topics) {
    auto& row = response.topics.emplace_back();
    row.name = topic.name;
    row.topic_id = topic.topic_id;
    for (const auto& p : topic.partitions) row.partitions.push_back({p.partition_index, p.error_code});
  }
  call.reply(response);
}

void refuse_txn_commit(const Services& services, Call& call, ErrorCode error) {
  const auto request = call.decode<protocol::TxnOffsetCommitRequest>();
  if (!request) return;
  const int16_t version = equivalent_commit_version(call.version());
  ports::Kept<OffsetCommitRequest> kept{as_commit(*request), {}, {}};
  CommitResults results = split(services, call, version, kept);
  results.merge(protocol::error_response(kept.message, version, {txn_commit_error(error, call.version())}));
  reply_to_txn_commit(call, results.response());
}

}  // namespace

void handle_txn_offset_commit(Services& services, Call call) {
  const auto request = call.decode<protocol::TxnOffsetCommitRequest>();
  if (!request) return;
  if (!require(services, call, AclOperation::kWrite, ResourceType::kTransactionalId,
               request->transactional_id))
    return;
  if (!require(services, call, AclOperation::kRead, ResourceType::kGroup, request->group_id)) return;
  ports::RequestContext context = call.context();
  context.version = equivalent_commit_version(call.version());
  ports::Kept<OffsetCommitRequest> kept{as_commit(*request), call.frame(), {}};
  CommitResults results = split(services, call, context.version, kept);
  if (kept.message.topics.empty()) return reply_to_txn_commit(call, results.response());
  if (request->group_id.empty()) return refuse_txn_commit(services, call, ErrorCode::kInvalidGroupId);

  TransactionalWriter writer{
      std::string(request->transactional_id),
      {ProducerId(request->producer_id), ProducerEpoch(request->producer_epoch)},
      call.version() >= kFirstTxnCommitWithImplicitAdd ? AddMode::kImplicit : AddMode::kVerify};
  services.broker->groups.submit(
      std::move(context), std::move(kept),
      [&services, call = std::move(call),
       results = std::move(results)](Result<ports::Kept<OffsetCommitResponse>> answer) mutable {
        if (!answer) return refuse_txn_commit(services, call, answer.error().code);
        results.merge(std::move(answer->message));
        reply_to_txn_commit(call, results.response());
      },
      std::move(writer));
}

void handle_offset_commit(Services& services, Call call) {
  auto request = call.decode<OffsetCommitRequest>();
  if (!request) return;
  if (!require(services, call, AclOperation::kRead, ResourceType::kGroup, request->group_id)) return;
  ports::Kept<OffsetCommitRequest> kept{std::move(*request), call.frame(), {}};
  CommitResults results = split(services, call, call.version(), kept);
  if (kept.message.topics.empty()) return call.reply(results.response());

  ports::RequestContext context = call.context();
  services.broker->groups.submit(std::move(context), std::move(kept),
                                 [&services, call = std::move(call), results = std::move(results)](
                                     Result<ports::Kept<OffsetCommitResponse>> answer) mutable {
                                   if (!answer) return refuse_commit(services, call, answer.error());
                                   results.merge(std::move(answer->message));
                                   call.reply(results.response());
                                 });
}

}  // namespace moldau::api
