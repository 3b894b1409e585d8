// HandshakeProbe: finds the nodes with which a new TLS connection fails, for example because a certificate has expired.
// A node that is down or slow is no failure. At most one attempt for each address is under way.
// Owner: its lane.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "io/lane.h"
#include "io/lifetime.h"
#include "io/transport.h"

namespace moldau::tls {

class HandshakeProbe {
 public:
  static constexpr Duration kTimeout = std::chrono::milliseconds(1500);

  struct Target {
    int32_t node;
    io::Transport* transport;
    io::Endpoint address;
  };
  using Failures = std::map<int32_t, std::string>;  // by node

  explicit HandshakeProbe(io::Lane& lane) : lane_(lane) {}

  // `done` runs within kTimeout, possibly inside the call, unless another call or close() comes first.
  void run(const std::vector<Target>& targets, std::function<void(Failures)> done);
  void close();

 private:
  void finish();

  io::Lane& lane_;
  std::map<std::string, int32_t> connecting_;  // the node at each address
  Failures failures_;
  std::function<void(Failures)> done_;
  io::Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::tls
