// Client: this broker's client of all share coordinators. It creates __share_group_state when the first call needs it.
// Owner: the control lane. Each lane owns a StateChannel.
#pragma once
#include <memory>
#include <span>
#include <vector>

#include "coordinator/share/driver/state_channel.h"
#include "io/runtime.h"

namespace moldau::share_state {

class Client final : public ports::ShareStatePort {
 public:
  struct Parts {  // all outlive it
    io::Runtime& runtime;
    ports::ShareCoordinatorPort& local;
    std::span<StateCounts> counts;  // in the order of Runtime::all_lanes()
    ports::PeersPort& peers;
    BrokerId self;
    std::string listener;    // inter.broker.listener.name
    Duration write_timeout;  // share.coordinator.write.timeout.ms
    // Called on the control lane. The task runs there after the attempt.
    std::function<void(io::Task)> create_topic;
  };

  explicit Client(Parts parts);

  // These two on the control lane. After close(), the callbacks of unfinished calls never run.
  void apply(const ImageChange& change);
  void close(io::Task done);

  void read(io::Lane& from, SharePartitionKey key, LeaderEpoch leader_epoch, StateDone done) override;
  void write(io::Lane& from, SharePartitionKey key, ShareState update, Done done) override;
  void initialize(io::Lane& from, SharePartitionKey key, int32_t state_epoch, Offset start_offset,
                  Done done) override;
  void remove(io::Lane& from, SharePartitionKey key, Done done) override;
  void read_summary(io::Lane& from, SharePartitionKey key, StateDone done) override;

 private:
  StateChannel& channel(const io::Lane& lane) { return *channels_.at(static_cast<size_t>(lane.index())); }
  void create_topic();

  const Parts p_;
  std::vector<std::unique_ptr<StateChannel>> channels_;
  bool creating_ = false;
  Instant next_creation_ = {};
  io::Lifetime lifetime_;
};

}  // namespace moldau::share_state
