#include "controller/client/controller_channel.h"

#include "base/assert.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace moldau {

ControllerChannel::ControllerChannel(ports::PeersPort& peers, io::Lane& lane, ChannelOptions options)
    : peers_(peers), lane_(lane), options_(std::move(options)) {}

ControllerChannel::~ControllerChannel() = default;

void ControllerChannel::set_controller(const std::optional<io::Endpoint>& at) {
  ASSERT(lane_.inside());
  if (at == controller_) return;
  controller_ = at;
  farewell_.cancel();
  rest_.cancel();
  if (!at) return;
  if (!peer_) {
    peer_ = peers_.open(lane_, *at,
                        {.client_id = options_.client_id,
                         .reconnect_backoff = options_.retry_backoff,
                         .reconnect_backoff_max = options_.retry_backoff});
  } else if (busy_ && *at != peer_->at()) {
    farewell_ = lane_.after(options_.farewell, [this] { peer_->move_to(*controller_); });
    return;
  }
  lane_.post([this, life = lifetime_.watch()] {
    if (life.alive()) turn();
  });
}

void ControllerChannel::send(ChannelRequest request) {
  ASSERT(lane_.inside());
  const bool endless = options_.retry_timeout == Duration::max();
  watch_client(request);
  waiting_.push_back({std::move(request), now(), endless ? Instant::max() : now() + options_.retry_timeout});
  arm();
  if (busy_ || !controller_) return;
  lane_.post([this, life = lifetime_.watch()] {
    if (life.alive()) turn();
  });
}

void ControllerChannel::turn() {
  if (busy_ || rest_ || waiting_.empty() || !controller_) return;
  peer_->move_to(*controller_);
  Waiting first = std::move(waiting_.front());
  waiting_.pop_front();
  ask(std::move(first));
}

void ControllerChannel::ask(Waiting first) {
  busy_ = true;
  const Duration left = first.deadline == Instant::max() ? options_.request_timeout : first.deadline - now();
  auto asked = std::make_shared<Waiting>(std::move(first));
  peer_->send(
      {.key = asked->request.key,
       .versions = asked->request.versions,
       .write = [asked](int16_t version, protocol::Encoder& out) { asked->request.write(version, out); },
       .timeout = std::min(options_.request_timeout, left),
       .done =
           [this, asked, life = lifetime_.watch()](Result<ports::PeerReply> reply) {
             if (life.alive()) answered(std::move(*asked), std::move(reply));
           }});
}

void ControllerChannel::answered(Waiting asked, Result<ports::PeerReply> reply) {
  busy_ = false;
  if (farewell_) farewell_.cancel();
  if (!reply && reply.error().code != ErrorCode::kUnsupportedVersion)
    return again(std::move(asked), Duration(0));
  if (reply && asked.request.is_not_controller(*reply))
    return again(std::move(asked), options_.retry_backoff);
  // The next leaves first: `done` may destroy the channel.
  turn();
  asked.request.done(std::move(reply));
}

// The same node is asked again only after a pause, another one at once. A lost connection has a pause of its own.
void ControllerChannel::again(Waiting first, Duration pause) {
  waiting_.push_front(std::move(first));
  if (pause > Duration(0) && controller_ == peer_->at()) {
    rest_ = lane_.after(pause, [this] {
      rest_.cancel();
      turn();
    });
  }
  expire();
}

bool ControllerChannel::is_expired(const Waiting& waiting) const {
  const ports::ClientGone& gone = waiting.request.client_gone;
  return waiting.deadline <= now() || (gone && *gone && now() - waiting.since >= options_.gone_grace);
}

void ControllerChannel::expire() {
  std::vector<ChannelRequest> late;
  for (Waiting& waiting : std::exchange(waiting_, {})) {
    if (is_expired(waiting)) {
      late.push_back(std::move(waiting.request));
    } else {
      watch_client(waiting.request);
      waiting_.push_back(std::move(waiting));
    }
  }
  arm();
  turn();
  const auto life = lifetime_.watch();
  for (ChannelRequest& request : late) {
    if (!life.alive()) return;
    request.done(fail(ErrorCode::kRequestTimedOut, "no active controller responded in time"));
  }
}

void ControllerChannel::watch_client(const ChannelRequest& request) {
  if (!request.client_gone || client_check_) return;
  client_check_ = lane_.after(options_.gone_grace, [this] {
    client_check_.cancel();
    expire();
  });
}

void ControllerChannel::arm() {
  if (waiting_.empty() || waiting_.front().deadline == Instant::max()) return expiry_.cancel();
  const Instant first = waiting_.front().deadline;
  if (expiry_ && expiry_at_ == first) return;
  expiry_at_ = first;
  expiry_ = lane_.at(first, [this] {
    expiry_.cancel();
    expire();
  });
}

}  // namespace moldau
