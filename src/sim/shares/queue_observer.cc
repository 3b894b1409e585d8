#include "sim/shares/queue_observer.h"

#include <charconv>

#include "protocol/messages/read_share_group_state_summary.h"
#include "sim/shares/stored_state.h"

namespace moldau::sim {
namespace {

// -1 if the header is missing or not a number.
int64_t number_in_header(const RecordView& record, std::string_view key) {
  int64_t number = -1;
  for (const HeaderView& header : record.headers) {
    if (header.key != key || !header.value) continue;
    const std::string_view text = as_text(*header.value);
    if (std::from_chars(text.data(), text.data() + text.size(), number).ec != std::errc()) return -1;
  }
  return number;
}

}  // namespace

void QueueObserver::start() {
  for (int32_t partition = 0; partition < kQueuePartitions; ++partition)
    partitions_.emplace_back(queue_.machine, QueueContext::leader_of(partition), queue_.committed_only,
                             [this, partition](const RecordView& record) {
                               queue_.ledger(partition).on_read_from_log(record.offset.value);
                             });
  if (queue_.rules.dead_letters)
    dead_letters_.emplace(queue_.machine,
                          Destination{Destination::Kind::kPartition, std::string(kQueueDeadLetterTopic)},
                          false, [this](const RecordView& letter) { on_dead_letter(letter); });
  read_next_state();
}

int64_t QueueObserver::position(int32_t partition) const {
  return partitions_.at(static_cast<size_t>(partition)).position();
}

bool QueueObserver::has_read_all() const {
  const auto is_at_end = [this](const PartitionTail& tail) {
    return tail.position() >= queue_.oracle.committed_end(tail.partition().name, tail.partition().partition);
  };
  return std::ranges::all_of(partitions_, is_at_end) && (!dead_letters_ || is_at_end(*dead_letters_));
}

// A read with the leader epoch that is already stored changes nothing.
void QueueObserver::read_next_state() {
  const int32_t partition = ++reads_ % queue_.partitions;
  key_ = {std::string(kQueueGroup), {queue_.topic_id, PartitionId(partition)}};
  discards_ = false;
  protocol::ReadShareGroupStateSummaryRequest request{kQueueGroup};
  request.topics.push_back({queue_.topic_id, {{partition, 0}}});
  client_.send(share_coordinator_of(key_), request, 1,
               [this](const protocol::ReadShareGroupStateSummaryResponse* response) {
                 if (const ErrorCode error = share_state_error_in(response); error != ErrorCode::kNone)
                   return on_state(error, {});
                 read_stored_state(
                     client_, key_, LeaderEpoch(response->results[0].partitions[0].leader_epoch),
                     [this](ErrorCode error, const ShareState& state) { on_state(error, state); });
               });
}

void QueueObserver::on_state(ErrorCode error, const ShareState& state) {
  const auto read_later = [this] { client_.pause(600, [this] { read_next_state(); }); };
  if (error != ErrorCode::kNone || discards_) return client_.back_off(read_later);
  queue_.ledger(key_.partition.partition.value)
      .on_stored(state, queue_.oracle.committed_end(kQueueDeadLetterTopic, 0));
  if (std::ranges::count(state.batches, DeliveryState::kArchiving, &StateBatch::state) > 0)
    queue_.machine.rare.met("share: a record waited for its dead letter");
  read_later();
}

void QueueObserver::on_dead_letter(const RecordView& letter) {
  const int64_t partition = number_in_header(letter, "__dlq.errors.partition");
  const int64_t offset = number_in_header(letter, "__dlq.errors.offset");
  const auto count = static_cast<int16_t>(number_in_header(letter, "__dlq.errors.delivery.count"));
  if (partition < 0 || partition >= kQueuePartitions || offset < 0)
    return queue_.machine.report.violate("lost dead letter", "a dead letter does not name its record");
  queue_.ledger(static_cast<int32_t>(partition)).on_dead_letter(offset, count, letter.offset.value);
  queue_.machine.rare.met(count < queue_.rules.delivery_limit ? "share: a dead letter of a rejection"
                                                              : "share: a dead letter at the limit");
}

}  // namespace moldau::sim
