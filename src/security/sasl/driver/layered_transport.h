// LayeredTransport: what all SASL transports of a client share. They differ in how they start a login.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "io/runtime.h"
#include "security/sasl/transport/sasl_transport.h"

namespace moldau::sasl {

class LayeredTransport : public net::SaslTransport {
 public:
  // `below` outlives it.
  LayeredTransport(io::Runtime& runtime, io::Transport& below) : runtime_(runtime), below_(below) {}

  io::IoResult<std::unique_ptr<io::Listener>> listen(const io::Endpoint& at, std::span<io::Lane* const> lanes,
                                                     Accepted accepted) override {
    return below_.listen(at, lanes, std::move(accepted));
  }
  void connect(io::Lane& lane, const io::Endpoint& to, Connected connected) override {
    below_.connect(lane, to, std::move(connected));
  }
  std::vector<std::string> addresses_of(const std::string& host) override {
    return below_.addresses_of(host);
  }
  io::BlockingPool& pool() override { return runtime_.pool(); }

 protected:
  io::Runtime& runtime() const { return runtime_; }

 private:
  io::Runtime& runtime_;
  io::Transport& below_;
};

}  // namespace moldau::sasl
