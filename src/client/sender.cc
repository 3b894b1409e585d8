#include "client/sender.h"

#include <fmt/format.h>

#include <random>

#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/produce.h"
#include "record/record_reader.h"

namespace moldau::client {
namespace {

constexpr protocol::VersionRange kProduce{3, 12};  // 13 names topics by id
// Each round waits for a sync, so large ones are faster. On a slow link or under a quota, they could exceed the timeout.
constexpr size_t kMaxRoundBytes = 4 << 20;
constexpr Duration kQuickRound = std::chrono::milliseconds(250);

std::string_view timeout_message(ErrorCode error) {
  if (error != ErrorCode::kKafkaStorageError) return "retried until --timeout";
  return "retried until --timeout; the leader's disk may be full or have failed, see that broker's log";
}

}  // namespace

// The first round is random, so that short runs do not all send to one partition.
Sender::Sender(Cluster& cluster, TopicInfo topic, SenderOptions options)
    : cluster_(cluster), topic_(std::move(topic)), options_(options), round_(std::random_device()()) {}

Status Sender::begin() {
  if (options_.acks == 0 || options_.acks == 1) return {};
  protocol::InitProducerIdRequest request;
  request.transactional_id.reset();
  request.transaction_timeout_ms = 60'000;
  for (Retry retry(cluster_);;) {
    const auto reply = cluster_.ask(request);
    if (!reply) {
      if (reply.error().code == ErrorCode::kUnsupportedVersion) return {};  // it does without
      return std::unexpected(reply.error());
    }
    const auto error = static_cast<ErrorCode>((*reply)->error_code);
    if (error == ErrorCode::kClusterAuthorizationFailed) return {};
    if (error == ErrorCode::kNone) {
      producer_id_ = ProducerId((*reply)->producer_id);
      producer_epoch_ = ProducerEpoch((*reply)->producer_epoch);
      return {};
    }
    if (!retry.again(error, fmt::format("a producer id ({})", error_name(error))))
      return std::unexpected(answer_error("a producer id", (*reply)->error_code));
  }
}

int32_t Sender::choose_partition(const RecordToSend& record) {
  if (!record.key) return static_cast<int32_t>(round_ % topic_.partitions.size());
  if (!partitioner_) partitioner_ = &find_partitioner(cluster_, topic_);
  return partitioner_->partition_of(*record.key, partition_count());
}

Sender::Batch& Sender::open_batch(int32_t partition) {
  Batch& batch = waiting_[partition];
  if (!batch.builder) {
    BatchOptions how;
    how.codec = options_.codec;
    if (producer_id_ != kNoProducerId) {
      how.producer_id = producer_id_;
      how.producer_epoch = producer_epoch_;
      how.base_sequence = next_sequence_[partition];
    }
    batch.builder = std::make_unique<BatchBuilder>(how);
  }
  return batch;
}

void Sender::add(const RecordToSend& record, int32_t partition, WallMs now) {
  const Batch& batch = open_batch(partition);
  std::vector<HeaderView> headers;
  for (const auto& [key, value] : record.headers)
    headers.push_back({key, value ? std::optional(as_bytes(*value)) : std::nullopt});
  const auto view = [](const std::optional<std::string>& text) {
    return text ? std::optional(as_bytes(*text)) : std::nullopt;
  };
  const size_t before = batch.builder->size();
  batch.builder->add(record.timestamp.value_or(now), view(record.key), view(record.value), headers);
  bytes_ += batch.builder->size() - before;
  has_full_batch_ |= batch.builder->size() >= batch_bytes_;
}

Status Sender::flush() {
  auto batches = std::exchange(waiting_, {});
  bytes_ = 0;
  has_full_batch_ = false;
  ++round_;
  const Instant began = cluster_.wire().now();
  for (auto& [partition, batch] : batches) {
    batch.records = batch.builder->record_count();
    batch.plain_size = batch.builder->size();
    batch.bytes = batch.builder->build(compressor_);
    batch.builder.reset();
  }
  for (std::optional<Retry> retry; !batches.empty();) {
    ErrorCode passes = ErrorCode::kNone;
    TRY(send_round(batches, passes));
    if (batches.empty()) break;
    if (!retry) retry.emplace(cluster_);  // the first round may have used up a whole timeout
    if (!retry->again(passes, fmt::format("{}-{} to accept records ({})", topic_.name, batches.begin()->first,
                                          error_name(passes))))
      return std::unexpected(answer_error(fmt::format("{}-{}", topic_.name, batches.begin()->first),
                                          static_cast<int16_t>(passes), timeout_message(passes)));
    TRY_ASSIGN(topic_, existing_topic(cluster_, topic_.name));
  }
  const bool was_quick = cluster_.wire().now() - began < kQuickRound;
  round_bytes_ = was_quick ? std::min(2 * round_bytes_, kMaxRoundBytes) : kFullBatchBytes;
  for (const auto& [partition, batch] : std::exchange(too_large_, {})) TRY(send_in_halves(partition, batch));
  return {};
}

// The topic's max.message.bytes is not asked for, because a producer may lack the right.
Status Sender::send_in_halves(int32_t partition, const Batch& batch) {
  batch_bytes_ = std::min(batch_bytes_, batch.plain_size / 2);
  int32_t added = 0;
  Status sent;
  (void)RecordReader(RecordLimits::stored())
      .for_each_stored(as_bytes(batch.bytes), [&](const RecordView& record) {
        const std::vector<HeaderView> headers(record.headers.begin(), record.headers.end());
        open_batch(partition).builder->add(record.timestamp, record.key, record.value, headers);
        if (++added == batch.records / 2) sent = flush();
        return sent ? Visit::kNext : Visit::kStop;
      });
  TRY(sent);
  if (added != batch.records) return fail(ErrorCode::kMessageTooLarge, "a record is too large");
  return flush();
}

Status Sender::send_round(std::map<int32_t, Batch>& batches, ErrorCode& passes) {
  std::map<BrokerId, Cluster::Ask<protocol::ProduceRequest>> by_leader;
  for (const auto& [index, batch] : batches) {
    const PartitionInfo* partition = topic_.partition(index);
    if (!partition || !partition->has_leader()) {
      passes = ErrorCode::kLeaderNotAvailable;
      continue;
    }
    auto& ask = by_leader[partition->leader];
    ask.broker = partition->leader;
    ask.answered = options_.acks != 0;
    ask.request.acks = options_.acks;
    ask.request.timeout_ms = cluster_.timeout_ms();
    ask.request.transactional_id.reset();
    if (ask.request.topic_data.empty()) ask.request.topic_data.emplace_back().name = topic_.name;
    ask.request.topic_data.front().partition_data.push_back(
        {index, protocol::Records(as_bytes(batch.bytes))});
  }
  std::vector<Cluster::Ask<protocol::ProduceRequest>> asks;
  for (auto& [leader, ask] : by_leader) asks.push_back(std::move(ask));
  auto replies = cluster_.ask_each(std::span<const Cluster::Ask<protocol::ProduceRequest>>(asks), kProduce);
  for (size_t i = 0; i < replies.size(); ++i) {
    if (!replies[i]) {
      const Error& error = replies[i].error();
      // A silent leader may have appended the batch. Only an idempotent producer can safely send it again.
      if (error.code == ErrorCode::kRequestTimedOut && producer_id_ != kNoProducerId) {
        passes = error.code;
        continue;
      }
      if (error.code != ErrorCode::kBrokerNotAvailable) return std::unexpected(error);
      passes = ErrorCode::kNotLeaderOrFollower;  // another may lead soon
      continue;
    }
    if (options_.acks == 0) {
      for (const auto& part : asks[i].request.topic_data.front().partition_data)
        acknowledged(batches, part.index, -1);
      continue;
    }
    for (const auto& topic : (*replies[i])->responses) {
      for (const auto& part : topic.partition_responses)
        TRY(take(batches, part.index, static_cast<ErrorCode>(part.error_code), part.base_offset,
                 std::string(part.error_message.value_or("")), passes));
    }
  }
  return {};
}

Status Sender::take(std::map<int32_t, Batch>& batches, int32_t partition, ErrorCode error,
                    int64_t base_offset, const std::string& message, ErrorCode& passes) {
  if (error == ErrorCode::kNone || error == ErrorCode::kDuplicateSequenceNumber) {
    acknowledged(batches, partition, base_offset);
    return {};
  }
  if (const auto at = batches.find(partition);
      at != batches.end() && at->second.records > 1 &&
      (error == ErrorCode::kMessageTooLarge || error == ErrorCode::kRecordListTooLarge)) {
    too_large_.insert(batches.extract(at));
    return {};
  }
  if (is_retriable(error) && error != ErrorCode::kBrokerNotAvailable) {
    passes = error;
    return {};
  }
  return std::unexpected(
      answer_error(fmt::format("{}-{}", topic_.name, partition), static_cast<int16_t>(error), message));
}

void Sender::acknowledged(std::map<int32_t, Batch>& batches, int32_t partition, int64_t base_offset) {
  const auto at = batches.find(partition);
  if (at == batches.end()) return;
  const int32_t records = at->second.records;
  Sent& sent = sent_[partition];
  sent.records += records;
  if (base_offset >= 0) {
    if (sent.first_offset < 0) sent.first_offset = base_offset;
    sent.last_offset = base_offset + records - 1;
  }
  // Sequence numbers begin again at 0 behind the largest.
  int32_t& sequence = next_sequence_[partition];
  sequence =
      static_cast<int32_t>((static_cast<uint32_t>(sequence) + static_cast<uint32_t>(records)) & 0x7fffffffu);
  batches.erase(at);
}

}  // namespace moldau::client
