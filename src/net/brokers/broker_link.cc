#include "net/brokers/broker_link.h"

#include <utility>

namespace moldau::net {

std::optional<io::Endpoint> address_of(const ClusterImage& image, BrokerId id, std::string_view listener) {
  const BrokerRegistration* broker = image.broker(id);
  const RegisteredListener* at = broker && !broker->fenced ? broker->listener(listener) : nullptr;
  return at ? std::optional(io::Endpoint{at->host, at->port}) : std::nullopt;
}

void BrokerLink::send(ports::PeerRequest request) {
  follow_address();
  if (!peer_) return refuse(std::move(request.done));
  const uint64_t number = ++sent_;
  waiting_[number] = std::move(request.done);
  request.done = [this, number](Result<ports::PeerReply> reply) {
    waiting_.extract(number).mapped()(std::move(reply));
  };
  peer_->send(std::move(request));
  watch();
}

void BrokerLink::follow_address() {
  const auto at = address_of(*p_.image(), broker_, p_.listener);
  if (peer_ && at == peer_->at()) return;
  peer_ = at ? p_.peers.open(p_.lane, *at, {.client_id = p_.client_id}) : nullptr;
  for (auto& [number, done] : std::exchange(waiting_, {})) refuse(std::move(done));
}

void BrokerLink::watch() {
  if (timer_ || waiting_.empty()) return;
  timer_ = p_.lane.after(kCheckInterval, [this] {
    timer_.cancel();
    follow_address();
    watch();
  });
}

void BrokerLink::refuse(Done done) {
  p_.lane.post(lifetime_.guard([this, done = std::move(done)]() mutable {
    done(fail(ErrorCode::kNetworkException, "broker " + std::to_string(broker_.value) +
                                                " is fenced, has moved, or has no listener " + p_.listener));
  }));
}

}  // namespace moldau::net
