// StateChannel: sends one lane's calls to their share coordinators, and retries them. Calls never wait for further calls: those of
// one task, and those that arrive while a broker is busy, share a request if they have the same group and action.
// Owner: one lane.
#pragma once
#include <deque>

#include "coordinator/runtime/leader_channel.h"
#include "coordinator/share/driver/hosted_states.h"
#include "ports/share_coordinator.h"
#include "ports/share_state.h"

namespace moldau::share_state {

struct StateCall {
  ShareStateAction action = ShareStateAction::kRead;
  SharePartitionKey key;
  ShareState given;
  ports::ShareStatePort::StateDone done;
  Instant deadline = {};
  int failures = 0;
  Result<ShareState> result = {};  // of the last response
};

// The calls are shared because a local request may outlast the channel's close().
class StateChannel final : public LeaderChannel<std::shared_ptr<StateCall>> {
 public:
  using Call = std::shared_ptr<StateCall>;

  // `on_missing_topic` runs on the lane for each attempt that finds no __share_group_state.
  StateChannel(const ChannelParts& parts, ports::ShareCoordinatorPort& local, StateCounts& counts,
               std::function<void()> on_missing_topic);

  void start(StateCall call);

 private:
  std::expected<ItemDestination, ErrorCode> destination_of(const Call& call) const override;
  std::vector<Call> take(std::deque<Call>& queue) const override;
  void send(ports::Peer* peer, const std::vector<Call>& calls, ErrorsDone done) override;
  void on_result(Call call, ErrorCode error) override;
  bool should_retry(const StateCall& call, ErrorCode error) const;

  ports::ShareCoordinatorPort& local_;
  StateCounts& counts_;
  const std::function<void()> on_missing_topic_;
};

}  // namespace moldau::share_state
