#include "io/posix/socket_hand_over.h"

#include <algorithm>
#include <utility>

namespace moldau::io {

SocketHandOver::SocketHandOver(Lane& home, std::span<Lane* const> lanes, Transport::Accepted accepted)
    : home_(home),
      accepted_(std::make_shared<Transport::Accepted>(std::move(accepted))),
      blocked_(lanes.size()) {
  for (Lane* lane : lanes) lanes_.push_back(static_cast<PosixLane*>(lane));
}

void SocketHandOver::offer(Descriptor descriptor, const Tcp::endpoint& peer) {
  const auto& offer = offers_.emplace_back(
      std::make_shared<Offer>(std::move(descriptor), peer, next_lane(), home_.clock().now() + kMaxWait));
  post(offer->lane, offer);
  if (!timer_ && lanes_.size() > 1) timer_ = home_.at(offer->deadline, [this] { offer_overdue_to_all(); });
  if (!refusal_ && are_all_shut_down()) refusal_ = home_.after(2 * kMaxWait, [this] { close_pending(); });
}

bool SocketHandOver::are_all_shut_down() const {
  return std::ranges::all_of(lanes_, [](PosixLane* lane) { return lane->sockets().is_shut_down(); });
}

// A Java client asks no other broker while it waits for a handshake.
void SocketHandOver::close_pending() {
  refusal_.cancel();
  if (!are_all_shut_down()) return;
  for (const auto& offer : offers_)
    if (!offer->taken.exchange(true)) offer->descriptor = Descriptor(-1);
}

size_t SocketHandOver::pending() {
  std::erase_if(offers_, [](const auto& offer) { return offer->taken.load(); });
  return offers_.size();
}

size_t SocketHandOver::next_lane() {
  for (size_t tried = 0; tried < lanes_.size() && !blocked_[next_].expired(); ++tried)
    next_ = (next_ + 1) % lanes_.size();
  return std::exchange(next_, (next_ + 1) % lanes_.size());
}

void SocketHandOver::post(size_t lane, const std::shared_ptr<Offer>& offer) {
  lanes_[lane]->post([&to = *lanes_[lane], offer, accepted = accepted_] {
    if (offer->taken.exchange(true)) return;
    (*accepted)(to, std::make_unique<PosixSocket>(to, std::move(offer->descriptor), offer->peer));
  });
}

void SocketHandOver::offer_overdue_to_all() {
  timer_.cancel();
  for (const auto& offer : offers_) {
    if (offer->taken || offer->offered_to_all) continue;
    if (offer->deadline > home_.clock().now()) {
      timer_ = home_.at(offer->deadline, [this] { offer_overdue_to_all(); });
      return;
    }
    offer->offered_to_all = true;
    auto token = std::make_shared<char>();
    blocked_[offer->lane] = token;
    lanes_[offer->lane]->post([token = std::move(token)] {});
    for (size_t lane = 0; lane < lanes_.size(); ++lane)
      if (lane != offer->lane) post(lane, offer);
  }
}

}  // namespace moldau::io
