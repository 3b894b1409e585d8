#include "sim/shares/queue_session.h"

#include <type_traits>
#include <utility>

#include "protocol/messages/share_acknowledge.h"
#include "record/batch_walk.h"

namespace moldau::sim {
namespace {

template <class Request>
auto& share_request_partition(Request& request, Uuid topic_id, int32_t index) {
  if (request.topics.empty()) request.topics.emplace_back().topic_id = topic_id;
  auto& partitions = request.topics[0].partitions;
  for (auto& partition : partitions)
    if (partition.partition_index == index) return partition;
  partitions.emplace_back().partition_index = index;
  return partitions.back();
}

// A batch has one type for all its offsets for as long as they agree.
template <class Batches>
void append_acknowledgement(Batches& batches, int64_t offset, int8_t type) {
  if (batches.empty() || batches.back().last_offset + 1 != offset)
    return batches.push_back({offset, offset, {type}});
  auto& batch = batches.back();
  batch.last_offset = offset;
  const int8_t first_type = batch.acknowledge_types[0];
  if (batch.acknowledge_types.size() == 1 && first_type == type) return;
  batch.acknowledge_types.resize(static_cast<size_t>(offset - batch.first_offset), first_type);
  batch.acknowledge_types.push_back(type);
}

}  // namespace

QueueSession::QueueSession(QueueContext& queue, RoutingClient& client, std::string member, std::string host)
    : queue_(queue),
      client_(client),
      member_(std::move(member)),
      broker_{Destination::Kind::kBroker, std::move(host)},
      version_(queue.machine.prng.chance(80) ? int16_t{2} : int16_t{1}) {}

bool QueueSession::holds_records() const {
  return std::ranges::any_of(partitions_, [](const auto& partition) { return !partition.second.empty(); });
}

std::optional<AcknowledgeType> QueueSession::decide(int64_t offset, const Held& held, bool may_renew) {
  Prng& prng = queue_.machine.prng;
  if (!held.delivery) return AcknowledgeType::kGap;
  if (queue_.calm) return prng.chance(95) ? AcknowledgeType::kAccept : AcknowledgeType::kReject;
  const bool is_poison = offset % 17 == 5, is_slow = offset % 13 == 3;
  if (prng.chance(is_slow ? 85 : 10))
    return may_renew ? std::optional(AcknowledgeType::kRenew) : std::nullopt;
  if (is_poison || prng.chance(10)) return AcknowledgeType::kRelease;
  return prng.chance(90) ? AcknowledgeType::kAccept : AcknowledgeType::kReject;
}

template <class Request>
void QueueSession::add_acknowledgements(Request& request, bool may_renew) {
  for (auto& [partition, records] : partitions_) {
    for (auto& [offset, held] : records) {
      held.sent = decide(offset, held, may_renew);
      if (!held.sent) continue;
      if (held.sent == AcknowledgeType::kRenew) request.is_renew_ack = true;
      queue_.ledger(partition).on_acknowledgement_sent(offset, *held.sent);
      append_acknowledgement(
          share_request_partition(request, queue_.topic_id, partition).acknowledgement_batches, offset,
          static_cast<int8_t>(*held.sent));
    }
  }
}

void QueueSession::fetch(int32_t partition, const std::set<int32_t>& assigned, Done done) {
  Prng& prng = queue_.machine.prng;
  protocol::ShareFetchRequest request;
  request.max_wait_ms = static_cast<int32_t>(prng.between(0, 400));
  request.min_bytes = 1;
  request.max_records = static_cast<int32_t>(prng.between(1, queue_.calm ? 200 : 20));
  request.batch_size = static_cast<int32_t>(prng.between(1, request.max_records));
  if (prng.chance(20)) request.max_bytes = static_cast<int32_t>(prng.between(1, 300));
  if (version_ >= 2 && prng.chance(40)) request.share_acquire_mode = 1;  // record_limit
  for (int32_t other = 0; other < kQueuePartitions; ++other) {
    const bool stays =
        other == partition || (assigned.contains(other) && !failed_partitions_.contains(other));
    if (!stays && partitions_.erase(other) > 0)
      request.forgotten_topics_data.push_back({queue_.topic_id, {other}});
  }
  failed_partitions_.clear();
  if (partitions_.try_emplace(partition).second) share_request_partition(request, queue_.topic_id, partition);
  add_acknowledgements(request, false);
  send(std::move(request), std::move(done));
}

void QueueSession::acknowledge(Done done) {
  protocol::ShareAcknowledgeRequest request;
  add_acknowledgements(request, version_ >= 2 && is_open());
  send(std::move(request), std::move(done));
}

void QueueSession::close(Done done) {
  epoch_ = -1;
  acknowledge(std::move(done));
}

template <class Request>
void QueueSession::send(Request request, Done done) {
  request.group_id = kQueueGroup;
  request.member_id = member_;
  request.share_session_epoch = epoch_++;
  sent_ = queue_.now();
  client_.send(broker_, std::move(request), version_,
               [this, done = std::move(done)](const typename Request::Response* response) {
                 if (error_in(response) == ErrorCode::kNone)
                   return on_response(*response) ? done() : client_.back_off(done);
                 on_session_failed(error_in(response));
                 client_.back_off(done);
               });
}

void QueueSession::on_session_failed(ErrorCode error) {
  queue_.on_error("share session", error,
                  {ErrorCode::kUnsupportedVersion});  // until the broker has seen share.version
  epoch_ = 0;
  partitions_.clear();
  has_failed_ = true;
}

void QueueSession::on_session_alive() {
  if (has_failed_) return;
  for (const auto& [partition, records] : partitions_)
    for (const auto& [offset, held] : records)
      if (held.delivery)
        queue_.ledger(partition).on_held(offset, *held.delivery, std::min(sent_, held.locked_until));
}

template <class Response>
bool QueueSession::on_response(const Response& response) {
  on_session_alive();
  for (const auto& topic : response.responses) {
    for (const auto& result : topic.partitions) {
      if constexpr (std::is_same_v<Response, protocol::ShareFetchResponse>) {
        lock_duration_ = from_ms(response.acquisition_lock_timeout_ms) * 99 / 100;  // clocks drift
        on_acknowledged(result.partition_index, static_cast<ErrorCode>(result.acknowledge_error_code));
        on_acquired(result);
      } else {
        on_acknowledged(result.partition_index, error_in(&result));
      }
    }
  }
  for (const auto& [partition, records] : partitions_)
    if (std::ranges::any_of(records, [](const auto& record) { return record.second.sent.has_value(); }))
      queue_.machine.report.violate("group error", "a response lacks the result of an acknowledgement");
  return failed_partitions_.empty();
}

DeliveryLedger::Exchange QueueSession::exchange(int32_t partition) const {
  return {member_, sent_, queue_.now(),
          queue_.oracle.leader_epochs(broker_.name, partition, queue_.now() - sent_)};
}

void QueueSession::on_acknowledged(int32_t partition, ErrorCode error) {
  HeldRecords& records = partitions_[partition];
  if (error != ErrorCode::kNone) {
    // A new leader returns INVALID_REQUEST for offsets beyond those that it has delivered.
    queue_.on_error("share acknowledgement", error,
                    {ErrorCode::kInvalidRecordState, ErrorCode::kInvalidRequest});
    return records.clear();
  }
  for (auto& [offset, held] : records) {
    if (held.sent == AcknowledgeType::kAccept || held.sent == AcknowledgeType::kReject) {
      queue_.ledger(partition).on_confirmed(offset, exchange(partition));
      ++queue_.confirmations;
    } else if (held.sent == AcknowledgeType::kRenew) {
      held.sent.reset();
      // A late renewal also succeeds if another member has finished the record.
      if (queue_.now() < held.locked_until) held.locked_until = sent_ + lock_duration_;
      queue_.machine.rare.met("share: a lock was renewed");
    }
  }
  std::erase_if(records, [](const auto& record) { return record.second.sent.has_value(); });
}

void QueueSession::on_acquired(const protocol::ShareFetchResponse::PartitionData& fetched) {
  const int32_t partition = fetched.partition_index;
  if (fetched.error_code != 0) {
    failed_partitions_.insert(partition);
    return queue_.on_error("share fetch", error_in(&fetched));
  }
  std::set<int64_t> present;
  BatchWalk walk(fetched.records.bytes());
  for (NextBatch next = walk.next(); next.whole(); next = walk.next()) {
    if (next.header().is_control()) continue;
    records_.for_each(next.header(), [&](const RecordView& record) {
      present.insert(record.offset.value);
      return Visit::kNext;
    });
  }
  const DeliveryLedger::Exchange fetch = exchange(partition);
  for (const auto& range : fetched.acquired_records) {
    queue_.machine.rare.met(range.delivery_count > 1 ? "share: a redelivery" : "share: a first delivery");
    for (int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
      Held held{std::nullopt, sent_ + lock_duration_};
      if (present.contains(offset))
        held.delivery = queue_.ledger(partition).on_delivered(offset, range.delivery_count, fetch);
      partitions_[partition][offset] = held;
    }
  }
}

}  // namespace moldau::sim
