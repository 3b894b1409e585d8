#include "coordinator/group/driver/share_state_calls.h"

#include <utility>

namespace moldau {

ShareStateCalls::ShareStateCalls(io::Lane& lane, std::vector<Target> targets, Call call, Duration timeout,
                                 Done done)
    : lane_(lane),
      targets_(std::move(targets)),
      call_(std::move(call)),
      done_(std::move(done)),
      results_(targets_.size()) {
  finish_after(timeout);
  start_calls();
}

ShareStateCalls::Call ShareStateCalls::read_summaries(io::Lane& lane, ports::ShareStatePort& port) {
  return [&lane, &port](size_t /*index*/, SharePartitionKey key, ports::ShareStatePort::StateDone done) {
    port.read_summary(lane, std::move(key), std::move(done));
  };
}

void ShareStateCalls::start_calls() {
  constexpr size_t kMaxBytesInFlight = 2 << 20;
  constexpr size_t kBytesPerCall = 400;  // in addition to its copy of the group id
  while (started_ < targets_.size() && bytes_in_flight_ < kMaxBytesInFlight) {
    const size_t index = started_++;
    const Target& target = targets_[index];
    const size_t bytes = kBytesPerCall + target.group.size();
    bytes_in_flight_ += bytes;
    call_(index, {std::string(target.group), target.partition},
          lifetime_.guard([this, index, bytes](const Result<ShareState>& state) {
            results_[index] = state ? Summary{ErrorCode::kNone, state->state_epoch, state->leader_epoch,
                                              state->delivery_complete_count, state->start_offset}
                                    : Summary{state.error().code};
            bytes_in_flight_ -= bytes;
            start_calls();
          }));
  }
  if (bytes_in_flight_ == 0) finish_after({});
}

void ShareStateCalls::finish_after(Duration delay) {
  timer_ = lane_.after(delay, [this] {
    lifetime_.end();
    std::exchange(done_, nullptr)(std::exchange(results_, {}));
  });
}

}  // namespace moldau
