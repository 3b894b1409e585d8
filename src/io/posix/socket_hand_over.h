// SocketHandOver: gives a listener's accepted sockets to lanes in turn, and keeps them away from lanes that are blocked.
//
// A socket that its lane has not taken within kMaxWait is offered to all other lanes, and the first one to run takes it. Its
// own lane gets no more sockets until it has run again. While all lanes stay blocked after a hang-up, the sockets are closed.
// Owner: the listener's lane.
#pragma once
#include <atomic>
#include <deque>
#include <memory>
#include <span>
#include <vector>

#include "io/posix/posix_socket.h"

namespace moldau::io {

class SocketHandOver {
 public:
  static constexpr Duration kMaxWait = std::chrono::milliseconds(100);

  SocketHandOver(Lane& home, std::span<Lane* const> lanes, Transport::Accepted accepted);

  void offer(Descriptor descriptor, const Tcp::endpoint& peer);
  // The number of sockets that no lane has taken yet.
  size_t pending();

 private:
  struct Offer {
    Descriptor descriptor;  // belongs to the lane that sets `taken`
    Tcp::endpoint peer;
    size_t lane = 0;
    Instant deadline;  // the rest belongs to the listener's lane
    bool offered_to_all = false;
    std::atomic<bool> taken{false};
  };

  size_t next_lane();
  void post(size_t lane, const std::shared_ptr<Offer>& offer);
  void offer_overdue_to_all();
  bool are_all_shut_down() const;
  void close_pending();

  Lane& home_;
  std::vector<PosixLane*> lanes_;
  std::shared_ptr<Transport::Accepted> accepted_;
  size_t next_ = 0;
  std::vector<std::weak_ptr<char>> blocked_;  // by lane: alive until the lane runs a task again
  std::deque<std::shared_ptr<Offer>> offers_;
  Timer timer_, refusal_;
};

}  // namespace moldau::io
