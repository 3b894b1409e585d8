#include "api/groups/offset_commit.h"

#include <map>

#include "api/groups/group_call.h"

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
  const OffsetCommitResponse& response() const { return response_; }

  // The topic's row, which is added if it is missing.
  Topic& row(std::string_view name, const Uuid& id) {
    if (by_id_) name = {};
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

// Takes out of the request what isn't there, and fills in names and ids of the rest.
CommitResults split(const ClusterImage& image, int16_t version, ports::Kept<OffsetCommitRequest>& kept) {
  CommitResults results(version);
  const bool by_id = results.by_id();
  std::vector<OffsetCommitTopic> known;
  for (OffsetCommitTopic& topic : kept.message.topics) {
    const TopicImage* found = by_id ? image.topic(topic.topic_id) : image.topic(topic.name);
    const ErrorCode missing =
        by_id && !found ? ErrorCode::kUnknownTopicId : ErrorCode::kUnknownTopicOrPartition;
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

// A row for each topic of the request, without error codes: a refusal has to name every partition.
OffsetCommitResponse rows_of(const OffsetCommitRequest& request, bool by_id) {
  OffsetCommitResponse response;
  for (const OffsetCommitTopic& topic : request.topics) {
    auto& row = response.topics.emplace_back();
    if (!by_id) row.name = topic.name;
    row.topic_id = topic.topic_id;
    for (const auto& p : topic.partitions) row.partitions.push_back({p.partition_index, 0});
  }
  return response;
}

}  // namespace

void handle_offset_commit(Services& services, Call call) {
  auto request = call.decode<OffsetCommitRequest>();
  if (!request) return;
  ports::Kept<OffsetCommitRequest> kept{std::move(*request), call.take_frame(), {}};
  CommitResults results = split(services.image(call.lane()), call.version(), kept);
  if (kept.message.topics.empty()) return call.reply(results.response());

  OffsetCommitResponse refused = rows_of(kept.message, results.by_id());
  ports::GroupCaller caller = group_caller(call);
  const Buffer frame = kept.frame;
  services.broker->groups.commit(
      std::move(caller), std::move(kept),
      [call = std::move(call), frame, results = std::move(results),
       refused = std::move(refused)](Result<ports::Kept<OffsetCommitResponse>> answer) mutable {
        if (!answer) {
          for (auto& topic : refused.topics)
            for (auto& p : topic.partitions) p.error_code = static_cast<int16_t>(answer.error().code);
        }
        results.merge(std::move(answer ? answer->message : refused));
        call.reply(results.response());
      });
}

}  // namespace moldau::api
