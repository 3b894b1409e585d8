#include "coordinator/share/driver/state_client.h"

#include <utility>

#include "io/fan_out.h"

namespace moldau::share_state {
namespace {

constexpr size_t kMaxStateConnections = 4;
constexpr Duration kStateNetworkAllowance = std::chrono::seconds(5);
constexpr Duration kStateTopicCreationBackoff = std::chrono::seconds(1);

ports::ShareStatePort::StateDone without_state(ports::ShareStatePort::Done done) {
  return [done = std::move(done)](Result<ShareState> result) mutable {
    done(result ? Status() : std::unexpected(std::move(result).error()));
  };
}

}  // namespace

Client::Client(Parts parts) : p_(std::move(parts)) {
  const auto on_missing_topic = [&home = p_.runtime.control_lane(),
                                 create = lifetime_.guard([this] { create_topic(); })] { home.post(create); };
  channels_.reserve(p_.counts.size());
  for (io::Lane* lane : p_.runtime.all_lanes()) {
    const ChannelParts of_lane{*lane,
                               p_.runtime.logger(),
                               p_.peers,
                               p_.self,
                               p_.listener,
                               p_.write_timeout + kStateNetworkAllowance,
                               kMaxStateConnections};
    channels_.push_back(
        std::make_unique<StateChannel>(of_lane, p_.local, p_.counts[channels_.size()], on_missing_topic));
  }
}

void Client::apply(const ImageChange& change) {
  for (io::Lane* lane : p_.runtime.all_lanes())
    lane->run([&own = channel(*lane), image = change.image] { own.on_image(image); });
}

void Client::close(io::Task done) {
  lifetime_.end();
  io::fan_out(
      p_.runtime.control_lane(), p_.runtime.all_lanes(),
      [this](size_t lane, io::Task finished) {
        channels_[lane]->close();
        finished();
      },
      std::move(done));
}

void Client::create_topic() {
  const auto& clock = p_.runtime.control_lane().clock();
  if (creating_ || clock.now() < next_creation_) return;
  creating_ = true;
  p_.create_topic(lifetime_.guard([this, &clock] {
    creating_ = false;
    next_creation_ = clock.now() + kStateTopicCreationBackoff;
  }));
}

void Client::read(io::Lane& from, SharePartitionKey key, LeaderEpoch leader_epoch, StateDone done) {
  channel(from).start(
      {ShareStateAction::kRead, std::move(key), {.leader_epoch = leader_epoch}, std::move(done)});
}

void Client::write(io::Lane& from, SharePartitionKey key, ShareState update, Done done) {
  channel(from).start(
      {ShareStateAction::kWrite, std::move(key), std::move(update), without_state(std::move(done))});
}

void Client::initialize(io::Lane& from, SharePartitionKey key, int32_t state_epoch, Offset start_offset,
                        Done done) {
  channel(from).start({ShareStateAction::kInitialize,
                       std::move(key),
                       {.state_epoch = state_epoch, .start_offset = start_offset},
                       without_state(std::move(done))});
}

void Client::remove(io::Lane& from, SharePartitionKey key, Done done) {
  channel(from).start({ShareStateAction::kDelete, std::move(key), {}, without_state(std::move(done))});
}

void Client::read_summary(io::Lane& from, SharePartitionKey key, StateDone done) {
  channel(from).start({ShareStateAction::kReadSummary, std::move(key), {}, std::move(done)});
}

}  // namespace moldau::share_state
