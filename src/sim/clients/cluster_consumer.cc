#include "sim/clients/cluster_consumer.h"

#include <utility>

#include "base/endian.h"
#include "base/error_code.h"
#include "protocol/messages/list_offsets.h"

namespace moldau::sim {
namespace {

constexpr int64_t kLatest = -1, kEarliest = -2;  // ListOffsets's timestamps

}  // namespace

void ClusterConsumer::on_lost() {
  session_id_ = session_epoch_ = 0;
  if (const int32_t operation = std::exchange(operation_, 0))
    world_.end(operation, HistoryEvent::Kind::kUnknown);
}

void ClusterConsumer::next() {
  if (world_.prng.chance(10)) return list();
  poll();
}

void ClusterConsumer::poll() {
  operation_ = world_.begin({.kind = HistoryEvent::Kind::kPoll,
                             .client = options_.client,
                             .partition = options_.target.number,
                             .offset = position_,
                             .epoch = leader_epoch_,
                             .committed_only = options_.committed_only});
  protocol::FetchRequest request;
  request.max_wait_ms = 300;
  request.session_id = session_id_;
  request.session_epoch = options_.uses_session ? session_epoch_ : -1;
  request.min_bytes = options_.min_bytes;
  request.max_bytes = options_.max_bytes;
  request.isolation_level = options_.committed_only ? 1 : 0;
  auto& topic = request.topics.emplace_back();
  topic.topic = options_.target.topic;
  auto& partition = topic.partitions.emplace_back();
  partition.partition = options_.target.partition;
  partition.current_leader_epoch = leader_epoch_;
  partition.fetch_offset = position_;
  partition.partition_max_bytes = options_.max_bytes;
  call(request, options_.version, [this](const Reply<protocol::FetchResponse>& reply) {
    if (reply.message.throttle_time_ms > 0 && reply.message.responses.empty()) {
      world_.rare.met("fetch: throttled");
      world_.end(std::exchange(operation_, 0), HistoryEvent::Kind::kUnknown);
      return poll();  // the broker has muted the connection
    }
    const auto& topics = reply.message.responses;
    if (reply.message.error_code != 0 || (topics.empty() && session_id_ == 0)) return lose();
    session_id_ = reply.message.session_id;
    session_epoch_ = session_id_ == 0 ? 0 : session_epoch_ + 1;
    if (topics.empty()) return on_polled({.high_watermark = end_});  // a session omits an unchanged partition
    on_polled(topics[0].partitions[0]);
  });
}

void ClusterConsumer::on_polled(const protocol::FetchResponse::PartitionData& partition) {
  const auto error = static_cast<ErrorCode>(partition.error_code);
  if (error != ErrorCode::kNone) {
    world_.rare.met("fetch: " + std::string(error_name(error)));
    world_.end(std::exchange(operation_, 0), HistoryEvent::Kind::kUnknown);
    if (error == ErrorCode::kOffsetOutOfRange && options_.resets_offset) return begin_anew();
    if (!is_retriable(error))
      world_.history.push_back({.kind = HistoryEvent::Kind::kForbidden,
                                .client = options_.client,
                                .text = std::string(error_name(error))});
    return lose();
  }
  ++answers_;
  end_ = partition.high_watermark;
  HistoryEvent polled{.kind = HistoryEvent::Kind::kPolled,
                      .operation = std::exchange(operation_, 0),
                      .end = partition.high_watermark};
  if (partition.records) polled.records = records_of(partition.records->bytes());
  world_.history.push_back(std::move(polled));
  // Nothing new: a little later, so that a run has more seconds than polls.
  if (position_ >= end_)
    return after(moment(50), static_cast<void (ClusterClient::*)()>(&ClusterConsumer::next));
  next();
}

std::vector<SeenRecord> ClusterConsumer::records_of(Bytes batches) {
  std::vector<SeenRecord> seen;
  while (batches.size() >= kBatchHeaderSize) {
    const BatchHeader batch(batches.data());
    if (batch.batch_length() < 49 || batch.size() > batches.size()) break;  // the last one may be cut
    reader_.for_each(batch, [&](const RecordView& record) {
      if (record.offset.value < position_ || !record.value || record.value->size() < 8) return Visit::kNext;
      seen.push_back(
          {record.offset.value, load_be<int64_t>(record.value->data()), batch.leader_epoch().value});
      position_ = record.offset.value + 1;
      return Visit::kNext;
    });
    batches = batches.subspan(batch.size());
  }
  return seen;
}

void ClusterConsumer::list() {
  operation_ = world_.begin({.kind = HistoryEvent::Kind::kList,
                             .client = options_.client,
                             .partition = options_.target.number,
                             .epoch = leader_epoch_});
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  auto& topic = request.topics.emplace_back();
  topic.name = options_.target.topic;
  topic.partitions.push_back({options_.target.partition, leader_epoch_, kLatest});
  call(request, 7, [this](const Reply<protocol::ListOffsetsResponse>& reply) {
    if (reply.message.topics.empty()) return lose();
    const auto& answer = reply.message.topics[0].partitions[0];
    const int32_t operation = std::exchange(operation_, 0);
    if (answer.error_code != 0) {
      world_.rare.met("list: " + std::string(error_name(static_cast<ErrorCode>(answer.error_code))));
      world_.end(operation, HistoryEvent::Kind::kUnknown);
      return lose();
    }
    world_.history.push_back(
        {.kind = HistoryEvent::Kind::kListed, .operation = operation, .offset = answer.offset});
    poll();
  });
}

void ClusterConsumer::begin_anew() {
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  auto& topic = request.topics.emplace_back();
  topic.name = options_.target.topic;
  topic.partitions.push_back({options_.target.partition, -1, kEarliest});
  call(request, 7, [this](const Reply<protocol::ListOffsetsResponse>& reply) {
    if (reply.message.topics.empty()) return lose();
    const auto& answer = reply.message.topics[0].partitions[0];
    // Beyond the end instead: a leader that doesn't know yet how far it is committed.
    if (answer.error_code != 0 || (answer.offset <= position_ && !world_.has_lost_records(options_.target)))
      return lose();
    position_ = answer.offset;
    world_.history.push_back({.kind = HistoryEvent::Kind::kSeek,
                              .client = options_.client,
                              .partition = options_.target.number,
                              .offset = position_});
    poll();
  });
}

}  // namespace moldau::sim
