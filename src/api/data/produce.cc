#include "api/data/produce.h"

#include <absl/container/inlined_vector.h>
#include <fmt/format.h>

#include <map>
#include <memory>
#include <optional>

#include "api/access.h"
#include "api/audit/topic_uses.h"
#include "api/cluster/outdated_lookups.h"
#include "api/data/current_leader.h"
#include "api/data/requested_acks.h"
#include "api/services.h"
#include "base/arena.h"
#include "metadata/schemas_topic.h"
#include "metadata/topic_names.h"
#include "protocol/messages/produce.h"
#include "record/batch_header.h"

namespace moldau::api {
namespace {

using protocol::ProduceRequest;
using protocol::ProduceResponse;

// What is needed to answer once the frame is gone: the topics and partitions of the request, in its order.
struct PendingProduce {
  struct Topic {
    std::string name;
    Uuid id;
    std::vector<ProduceResponse::PartitionProduceResponse> partitions;
    Uuid found;  // its id, also if the request has only the name
  };

  explicit PendingProduce(Call&& asked) : call(std::move(asked)) {}
  std::string_view keep(std::string text) { return texts.keep(std::move(text)); }

  Call call;
  absl::InlinedVector<Topic, 1> topics;
  absl::InlinedVector<std::pair<uint32_t, uint32_t>, 2> places;  // of each appended part: topic, partition
  Arena texts;
};

void refuse(ProduceResponse::PartitionProduceResponse& partition, ErrorCode error) {
  partition.error_code = static_cast<int16_t>(error);
  partition.base_offset = -1;
}

void fill(PendingProduce& pending, ProduceResponse::PartitionProduceResponse& partition,
          ports::AppendOutcome outcome, int16_t version) {
  if (outcome.leader && version >= 10)
    partition.current_leader = {outcome.leader->id.value, outcome.leader->epoch.value};
  partition.error_code = static_cast<int16_t>(outcome.error);
  partition.base_offset = outcome.base_offset.value;
  partition.log_append_time_ms = outcome.log_append_time;
  partition.log_start_offset = outcome.log_start.value;
  if (!outcome.message.empty()) partition.error_message = pending.keep(std::move(outcome.message));
  for (auto& problem : outcome.problems) {
    partition.record_errors.push_back({problem.batch_index, pending.keep(std::move(problem.message))});
  }
}

ProduceResponse put_together(PendingProduce& pending) {
  ProduceResponse response;
  response.responses.reserve(pending.topics.size());
  for (PendingProduce::Topic& topic : pending.topics) {
    if (topic.partitions.empty()) continue;
    response.responses.push_back({topic.name, topic.id, std::move(topic.partitions)});
  }
  return response;
}

const TopicImage* find_topic(const ClusterImage& image, const ProduceRequest::TopicProduceData& topic,
                             bool by_id) {
  return by_id ? image.topic(topic.topic_id) : image.topic(topic.name);
}

// Kafka's own name for a client that may write to the coordinators' topics.
constexpr std::string_view kAdminClient = "__admin_client";

// Why a partition's records can't go to the log; of several reasons Kafka tells the first of these.
Status check(const ClusterImage& image, const TopicImage* topic, int32_t index, const Call& call,
             const RequestedAcks& acks) {
  if (!topic && call.version() >= 13) return fail(ErrorCode::kUnknownTopicId);
  const PartitionRegistration* partition = topic ? topic->partition(PartitionId(index)) : nullptr;
  if (!partition) return fail(ErrorCode::kUnknownTopicOrPartition);
  TRY(acks.check(image, *topic, *partition));
  if (is_internal_topic(topic->name) && call.client_id() != kAdminClient)
    return fail(ErrorCode::kInvalidTopicException);
  if (is_owned_by_registry(image, topic->name))
    return fail(ErrorCode::kInvalidTopicException, std::string(kOwnedByRegistry));
  return {};
}

// A partition that stands in the request more than once is taken once, with the records that came last, and answered once,
// where it stood first, as in Kafka.
void take_repeated_once(std::vector<ProduceRequest::TopicProduceData>& topics) {
  if (topics.size() == 1 && topics.front().partition_data.size() == 1) return;
  using Topic = std::pair<std::string_view, Uuid>;
  std::map<Topic, size_t> at;                                 // in `topics`
  std::map<std::pair<size_t, int32_t>, size_t> partition_at;  // by the topic's place: its name may be long
  size_t kept = 0;
  for (size_t i = 0; i < topics.size(); ++i) {
    auto data = std::move(topics[i].partition_data);
    const Topic name(topics[i].name, topics[i].topic_id);
    const auto [topic, first] = at.try_emplace(name, kept);
    if (first) {
      topics[kept].name = name.first, topics[kept].topic_id = name.second;
      topics[kept++].partition_data.clear();
    }
    auto& partitions = topics[topic->second].partition_data;
    for (auto& partition : data) {
      const auto [place, is_new] =
          partition_at.try_emplace({topic->second, partition.index}, partitions.size());
      if (is_new)
        partitions.push_back(std::move(partition));
      else
        partitions[place->second] = std::move(partition);
    }
  }
  topics.resize(kept);
}

// Sorts the request's partitions into those to append and those that are answered at once.
ports::AppendRequest plan(const ClusterImage& image, const Access& access, const Call& call,
                          const ProduceRequest& request, PendingProduce& pending) {
  ports::AppendRequest append;
  const RequestedAcks acks(request.acks, call.client_id());
  append.acks = acks.acks();
  append.copies = acks.copies();
  append.timeout_ms = request.timeout_ms;
  append.produce_version = call.version();
  if (request.transactional_id) append.transactional_id.emplace(*request.transactional_id);
  const bool by_id = call.version() >= 13;
  pending.topics.reserve(request.topic_data.size());
  for (const auto& topic : request.topic_data) {
    const TopicImage* known = find_topic(image, topic, by_id);
    const bool denied = (known || !by_id) && !access.allows(AclOperation::kWrite, ResourceType::kTopic,
                                                            known ? known->name : topic.name);
    auto& answered = pending.topics.emplace_back(
        PendingProduce::Topic{std::string(topic.name), topic.topic_id, {}, known ? known->id : Uuid()});
    answered.partitions.resize(topic.partition_data.size());
    for (uint32_t i = 0; i < topic.partition_data.size(); ++i) {
      const auto& data = topic.partition_data[i];
      answered.partitions[i].index = data.index;
      if (denied) {
        refuse(answered.partitions[i], ErrorCode::kTopicAuthorizationFailed);
        continue;
      }
      if (Status checked = check(image, known, data.index, call, acks); !checked) {
        refuse(answered.partitions[i], checked.error().code);
        if (!checked.error().message.empty())
          answered.partitions[i].error_message = pending.keep(std::move(checked.error().message));
        continue;
      }
      append.parts.push_back({{known->id, PartitionId(data.index)},
                              call.body_position() + (data.records ? data.records->position() : 0),
                              data.records ? data.records->size() : 0});
      pending.places.emplace_back(static_cast<uint32_t>(pending.topics.size() - 1), i);
    }
  }
  return append;
}

bool is_transactional(const protocol::Records& records) {
  if (records.size() < kBatchHeaderSize) return false;
  const BatchHeader batch(records.bytes().data());
  return batch.magic() == kMagic2 && batch.is_transactional();
}

// Records of a transaction need its id, and have one producer. Kafka looks at all of the request before anything else.
ErrorCode check_transaction(const Access& access, const ProduceRequest& request) {
  bool authorized = false;
  std::optional<ProducerIdAndEpoch> first;
  for (const auto& topic : request.topic_data) {
    for (const auto& data : topic.partition_data) {
      if (!data.records || !is_transactional(*data.records)) continue;
      authorized = authorized || (request.transactional_id &&
                                  access.allows(AclOperation::kWrite, ResourceType::kTransactionalId,
                                                *request.transactional_id));
      if (!authorized) return ErrorCode::kTransactionalIdAuthorizationFailed;
      const BatchHeader batch(data.records->bytes().data());
      if (!batch.has_producer_id()) continue;
      const ProducerIdAndEpoch producer{batch.producer_id(), batch.producer_epoch()};
      if (first && *first != producer) return ErrorCode::kInvalidProducerIdMapping;
      first = producer;
    }
  }
  return ErrorCode::kNone;
}

// Acks 0 can't be told of an error; closing the connection makes the client look again for the leader, as in
// Kafka.
void answer_nothing(Call& call, const PendingProduce& pending) {
  for (const auto& topic : pending.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code == 0) continue;
      return call.close(fmt::format("a produce with acks=0 to {}-{} failed: {}",
                                    topic.name.empty() ? topic.id.text() : topic.name, partition.index,
                                    error_name(static_cast<ErrorCode>(partition.error_code))));
    }
  }
  call.reply_nothing();
}

void audit_writes(const Services& services, const PendingProduce& pending) {
  const io::Lane& lane = pending.call.lane();
  for (const PendingProduce::Topic& topic : pending.topics)
    if (std::ranges::any_of(topic.partitions, [](const auto& partition) {
          // Records that were not acknowledged in time are in the log all the same.
          return partition.error_code == 0 ||
                 ErrorCode{partition.error_code} == ErrorCode::kRequestTimedOut ||
                 ErrorCode{partition.error_code} == ErrorCode::kNotEnoughReplicasAfterAppend;
        }))
      services.topic_uses->note(audit::Kind::kWrite, pending.call, topic.found, lane, services.image(lane));
}

void finish(Services& services, Call& call, PendingProduce& pending, int16_t acks) {
  if (acks == 0) return answer_nothing(call, pending);
  ProduceResponse response = put_together(pending);
  if (call.version() >= 10 && !is_cut_off(services))
    add_current_leaders(services.image(call.lane()), call.client().listener, response);
  call.reply(response);
}

}  // namespace

void handle_produce(Services& services, Call asked) {
  auto pending = std::make_unique<PendingProduce>(std::move(asked));
  Call& call = pending->call;
  auto request = call.decode<ProduceRequest>();
  if (!request) return;
  take_repeated_once(request->topic_data);
  const Access access(services, call);
  ports::AppendRequest append = plan(services.image(call.lane()), access, call, *request, *pending);
  if (const ErrorCode error = check_transaction(access, *request); error != ErrorCode::kNone) {
    append.parts.clear();
    for (auto& topic : pending->topics) {
      for (auto& partition : topic.partitions) refuse(partition, error);
    }
  }
  append.frame = call.take_frame();
  if (append.parts.empty()) return finish(services, call, *pending, request->acks);
  io::Lane& lane = call.lane();
  const int16_t acks = request->acks;
  services.broker->partitions.append(
      lane, std::move(append),
      [&services, pending = std::move(pending), acks](std::vector<ports::AppendOutcome> outcomes) mutable {
        for (size_t i = 0; i < outcomes.size(); ++i) {
          const auto [topic, partition] = pending->places[i];
          fill(*pending, pending->topics[topic].partitions[partition], std::move(outcomes[i]),
               pending->call.version());
        }
        if (services.topic_uses) audit_writes(services, *pending);
        finish(services, pending->call, *pending, acks);
      });
}

}  // namespace moldau::api
