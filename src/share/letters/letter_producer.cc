#include "share/letters/letter_producer.h"

#include <fmt/format.h>

#include <utility>

#include "protocol/messages/create_topics.h"
#include "protocol/messages/produce.h"

namespace moldau::share {
namespace {

constexpr int32_t kLetterTimeoutMs = 30'000;
constexpr Duration kLetterResponseTimeout = std::chrono::seconds(35);

Status letter_status(std::string_view action, ErrorCode error, std::string_view message) {
  if (error == ErrorCode::kNone) return {};
  return fail(error, fmt::format("{} failed with {}{}{}", action, error_name(error),
                                 message.empty() ? "" : ": ", message));
}

Status letter_status(const Result<ports::Replied<protocol::ProduceResponse>>& reply) {
  if (!reply) return letter_status("the write", reply.error().code, reply.error().message);
  const auto& topics = reply->message.responses;
  if (topics.size() != 1 || topics.front().partition_responses.size() != 1)
    return fail(ErrorCode::kUnknownServerError, "its leader's response does not match the request");
  const auto& result = topics.front().partition_responses.front();
  return letter_status("the write", static_cast<ErrorCode>(result.error_code),
                       result.error_message.value_or(""));
}

Status letter_status(const Result<ports::Kept<protocol::CreateTopicsResponse>>& reply) {
  if (!reply) return letter_status("creating it", reply.error().code, reply.error().message);
  for (const auto& result : reply->message.topics)
    if (const auto error = static_cast<ErrorCode>(result.error_code); error != ErrorCode::kTopicAlreadyExists)
      return letter_status("creating it", error, result.error_message.value_or(""));
  return {};
}

}  // namespace

void LetterProducer::create_topic(const std::string& topic, Done done) {
  ports::Kept<protocol::CreateTopicsRequest> request;
  request.message.timeout_ms = kLetterTimeoutMs;
  auto& wanted = request.message.topics.emplace_back();
  wanted.name = request.arena.keep(topic);
  wanted.num_partitions = -1;
  wanted.replication_factor = -1;
  wanted.configs = {{kDeadLetterOptInKey, "true"}, {"message.timestamp.type", "CreateTime"}};
  parts_.controller.submit(
      {.lane = &lane_, .version = protocol::CreateTopicsRequest::kVersions.last}, std::move(request),
      [done = std::move(done)](const auto& reply) mutable { done(letter_status(reply)); });
}

void LetterProducer::produce(const std::string& topic, const LetterDestination& to, Buffer batch, Done done) {
  if (to.leader == parts_.self) return append_here(to.partition, std::move(batch), std::move(done));
  const net::BrokerLink::Parts link{lane_, parts_.peers, [this] { return &parts_.images.current(lane_); },
                                    parts_.listener,
                                    fmt::format("ShareGroupDLQManager-client-{}", parts_.self.value)};
  net::BrokerLink& leader = leaders_.try_emplace(to.leader, link, to.leader).first->second;

  ports::Kept<protocol::ProduceRequest> request;
  request.frame = std::move(batch);
  request.message.acks = -1;
  request.message.timeout_ms = kLetterTimeoutMs;
  auto& data = request.message.topic_data.emplace_back();
  data.name = request.arena.keep(topic);
  data.topic_id = to.partition.topic_id;
  data.partition_data.push_back({to.partition.partition.value, protocol::Records(Bytes(request.frame))});
  ports::ask<protocol::ProduceRequest>(
      leader, std::move(request), kLetterResponseTimeout,
      [done = std::move(done)](const auto& reply) mutable { done(letter_status(reply)); });
}

void LetterProducer::append_here(const TopicPartition& partition, Buffer batch, Done done) {
  ports::AppendRequest request{.parts = {{partition, 0, batch.size()}},
                               .acks = -1,
                               .timeout_ms = kLetterTimeoutMs,
                               .produce_version = protocol::ProduceRequest::kVersions.last};
  request.frame = std::move(batch);
  parts_.partitions.append(
      lane_, std::move(request),
      [done = std::move(done)](const std::vector<ports::AppendOutcome>& outcomes) mutable {
        done(letter_status("the write", outcomes.front().error, outcomes.front().message));
      });
}

}  // namespace moldau::share
