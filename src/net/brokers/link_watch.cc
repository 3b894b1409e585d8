#include "net/brokers/link_watch.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "metadata/degraded_deadline.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/fetch.h"

namespace moldau::net {

class LinkWatch::WatchedPeer final : public ports::Peer {
 public:
  WatchedPeer(io::Lane& lane, std::unique_ptr<ports::Peer> peer, std::shared_ptr<Progress> progress)
      : lane_(lane), progress_(std::move(progress)), peer_(std::move(peer)) {}

  void send(ports::PeerRequest request) override {
    const int urgent =
        request.key == protocol::FetchRequest::kApiKey ? 0 : 1;  // a fetch may wait for records
    in_flight_ += urgent;
    if (urgent > 0) begin_wait();
    request.done = [this, urgent, done = std::move(request.done)](Result<ports::PeerReply> reply) mutable {
      in_flight_ -= urgent;
      if (reply) {
        progress_->responded = lane_.clock().now();
        progress_->waits_since = Instant::max();
      }
      if (!reply || in_flight_ > 0) begin_wait();
      done(std::move(reply));
    };
    peer_->send(std::move(request));
  }
  void move_to(const io::Endpoint& at) override {
    ASSERT(at == progress_->at, "a broker that moves gets a new peer");
  }
  const io::Endpoint& at() const override { return peer_->at(); }

 private:
  void begin_wait() {
    if (progress_->waits_since.load() == Instant::max()) progress_->waits_since = lane_.clock().now();
  }

  io::Lane& lane_;
  const std::shared_ptr<Progress> progress_;
  const std::unique_ptr<ports::Peer> peer_;
  int in_flight_ = 0;
};

std::unique_ptr<ports::Peer> LinkWatch::open(io::Lane& lane, const io::Endpoint& at,
                                             ports::PeerOptions options) {
  auto progress = std::make_shared<Progress>();
  progress->at = at;
  auto peer = std::make_unique<WatchedPeer>(lane, p_.peers.open(lane, at, std::move(options)), progress);
  const std::scoped_lock lock(mutex_);
  std::erase_if(watched_, [](const auto& each) { return each.expired(); });
  watched_.push_back(progress);
  return peer;
}

std::vector<std::shared_ptr<LinkWatch::Progress>> LinkWatch::take_suspects(Instant late) {
  std::vector<std::shared_ptr<Progress>> suspects;
  const std::scoped_lock lock(mutex_);
  for (const auto& each : watched_) {
    const auto progress = each.lock();
    if (!progress || progress->waits_since.load() > late) continue;
    progress->waits_since = Instant::max();
    suspects.push_back(progress);
  }
  return suspects;
}

std::map<BrokerId, Duration> LinkWatch::review() {
  if (closed_) return {};
  const ClusterImage& image = *p_.image();
  const Instant now = p_.lane.clock().now(), late = now - std::chrono::seconds(1);
  std::erase_if(probes_, [&](const auto& entry) {
    const Probe& probe = entry.second;
    return probe.has_succeeded || probe.cause->responded.load() >= probe.since ||
           !address_of(image, entry.first, p_.listener);
  });
  for (const auto& suspect : take_suspects(late))
    image.brokers().for_each([&](BrokerId id, const BrokerRegistration& /*broker*/) {
      if (address_of(image, id, p_.listener) == suspect->at) probes_.try_emplace(id, p_, id, suspect);
    });
  std::map<BrokerId, Duration> silent;
  for (auto& [id, probe] : probes_) {
    if (probe.since <= late) silent[id] = now - probe.since;
    if (std::exchange(probe.in_flight, true)) continue;
    const auto on_reply = [&sent = probe](const auto& reply) {
      sent.in_flight = false;
      sent.has_succeeded = reply.has_value();
    };
    ports::ask<protocol::ApiVersionsRequest>(probe.link, {}, degraded_deadline(), on_reply, {0, 0});
  }
  return silent;
}

void LinkWatch::close() {
  closed_ = true;
  probes_.clear();
}

}  // namespace moldau::net
