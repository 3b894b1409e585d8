#include "sim/shares/state_writer.h"

#include <array>
#include <utility>

#include "protocol/messages/initialize_share_group_state.h"
#include "protocol/messages/write_share_group_state.h"
#include "sim/shares/stored_state.h"

namespace moldau::sim {

StateWriter::StateWriter(const QueueContext& queue, std::string group, int64_t steps)
    : queue_(queue),
      key_{std::move(group), {queue.topic_id, PartitionId(0)}},
      client_(queue.machine),
      steps_left_(steps) {
  initialize();
}

void StateWriter::step_later() {
  client_.pause(700, [this] {
    Prng& prng = queue_.machine.prng;
    if (queue_.calm) return read();
    if (--steps_left_ < 0) return step_later();
    if (prng.chance(4)) return initialize();
    prng.chance(20) ? read() : write(draw_update());
  });
}

// Each attempt has a higher state epoch, which fences the earlier ones.
void StateWriter::initialize() {
  const Offset start(queue_.machine.prng.between(0, 20));
  protocol::InitializeShareGroupStateRequest request{key_.group};
  request.topics.push_back({key_.partition.topic_id, {{0, ++state_epoch_, start.value}}});
  client_.send(share_coordinator_of(key_), request, 0,
               [this, start](const protocol::InitializeShareGroupStateResponse* response) {
                 if (share_state_error_in(response) != ErrorCode::kNone)
                   return client_.back_off([this] { initialize(); });
                 ledger_.on_initialized(state_epoch_, start);
                 read();
               });
}

// The coordinator has to store the higher leader epoch, so a deposed one cannot return its old state.
void StateWriter::read() {
  read_stored_state(client_, key_, LeaderEpoch(++leader_epoch_),
                    [this](ErrorCode error, const ShareState& state) {
                      last_read_error_ = error;
                      // The state may begin with the partition's leader epoch, which a quorum recovery raises far.
                      if (error == ErrorCode::kFencedLeaderEpoch) leader_epoch_ *= 2;
                      if (error != ErrorCode::kNone)
                        return client_.back_off([this] { client_.pause(400, [this] { read(); }); });
                      ledger_.on_read(state);
                      stopped_ = queue_.calm;
                      if (!stopped_) step_later();
                    });
}

ShareState StateWriter::draw_update() {
  constexpr std::array kStates{DeliveryState::kAvailable, DeliveryState::kAvailable,
                               DeliveryState::kAcknowledged, DeliveryState::kArchived};
  Prng& prng = queue_.machine.prng;
  ShareState update{state_epoch_, LeaderEpoch(leader_epoch_), ledger_.start_offset() + prng.between(0, 2)};
  if (prng.chance(20)) --(prng.chance(50) ? update.state_epoch : update.leader_epoch.value);
  const Offset first = update.start_offset + prng.between(0, 15);
  const int64_t max_length = prng.between(1, 6);
  int64_t length = 0;
  while (length < max_length && !ledger_.is_finished(first + length)) ++length;
  if (length > 0)
    update.batches.push_back(
        {first, first + (length - 1), kStates.at(prng.below(kStates.size())), ++delivery_count_});
  return update;
}

void StateWriter::write(const ShareState& update) {
  protocol::WriteShareGroupStateRequest request{key_.group};
  request.topics.push_back({key_.partition.topic_id,
                            {{0, update.state_epoch, update.leader_epoch.value, update.start_offset.value}}});
  for (const StateBatch& batch : update.batches)
    request.topics[0].partitions[0].state_batches.push_back(
        {batch.first.value, batch.last.value, static_cast<int8_t>(batch.state), batch.delivery_count});
  ledger_.on_write_sent(update);
  client_.send(share_coordinator_of(key_), request, 1,
               [this](const protocol::WriteShareGroupStateResponse* response) {
                 const ErrorCode error = share_state_error_in(response);
                 queue_.machine.rare.met("share state write: " + std::string(error_name(error)));
                 if (error != ErrorCode::kNone) return client_.back_off([this] { read(); });
                 ledger_.on_write_accepted();
                 step_later();
               });
}

}  // namespace moldau::sim
