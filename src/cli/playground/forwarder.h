// Forwarder: copies bytes between pairs of TCP connections, in the caller's poll() loop. It holds at most one read for each
// direction, so a paused node stalls only its own connections.
#pragma once
#include <poll.h>

#include <array>
#include <list>
#include <string>
#include <vector>

#include "io/posix/descriptor.h"

namespace moldau::cli::playground {

class Forwarder {
 public:
  void add(io::Descriptor client, io::Descriptor server);
  void add_interests(std::vector<pollfd>& interests) const;
  // Moves what can move without blocking, and closes the pairs that have ended.
  void transfer();

 private:
  struct Side {
    io::Descriptor socket;
    std::string received;  // from this side, and not yet sent to the other
    bool at_end = false;   // this side sends no more
  };
  static bool copy(Side& from, const Side& to);  // false: a connection has failed

  std::list<std::array<Side, 2>> pairs_;
};

}  // namespace moldau::cli::playground
