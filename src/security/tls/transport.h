// Transport: TLS over the runtime's transport, real or simulated.
//
//   listen   hands over a socket before its handshake, so that connection limits count it. The socket becomes readable when
//            the handshake has ended; if that failed, the read reports why.
//   connect  calls back after the handshake, with the host name verified. A failure of TLS has the kind kTls.
//
// The computations of a handshake run in the runtime's pool, one at a time for each lane and direction.
// Any lane may use it. Its sockets may outlive it. Destroying it drops the connects under way, so like a socket it is
// destroyed on the lane that connects, or when no lane runs.
#pragma once
#include <memory>

#include "io/runtime.h"
#include "security/tls/context.h"

namespace moldau::tls {

class PrincipalRules;

struct TransportOptions {
  Duration handshake_limit = std::chrono::seconds(30);
  // Makes Socket::peer_principal() of an accepted socket. Null: a client's certificate names no principal.
  std::shared_ptr<const PrincipalRules> principal_rules;
  bool logs_failed_connects = false;
};

class Transport final : public io::Transport {
 public:
  Transport(io::Runtime& runtime, std::shared_ptr<const Context> context, TransportOptions options = {});

  io::IoResult<std::unique_ptr<io::Listener>> listen(const io::Endpoint& at, std::span<io::Lane* const> lanes,
                                                     Accepted accepted) override;
  void connect(io::Lane& lane, const io::Endpoint& to, Connected connected) override;
  std::vector<std::string> addresses_of(const std::string& host) override;

  std::shared_ptr<const Context> context() const;
  void replace_context(std::shared_ptr<const Context> context);  // for handshakes that have not started
  void refuse_clients(bool refuses);                             // likewise

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
};

}  // namespace moldau::tls
