#include "sim/sim_transport.h"

#include "base/assert.h"
#include "sim/sim_network.h"

namespace moldau::sim {
namespace {

class SimListener final : public io::Listener {
 public:
  SimListener(SimRuntime& runtime, io::Endpoint local) : runtime_(runtime), local_(std::move(local)) {}
  ~SimListener() override {
    if (runtime_.alive()) runtime_.network().stop_listening(runtime_.host(), local_.port);
  }
  io::Endpoint local() const override { return local_; }

 private:
  SimRuntime& runtime_;
  io::Endpoint local_;
};

bool is_loopback(std::string_view host) {
  return host == "localhost" || host == "127.0.0.1" || host == "::1";
}
bool is_any(std::string_view host) {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

}  // namespace

io::IoResult<std::unique_ptr<io::Listener>> SimTransport::listen(const io::Endpoint& at,
                                                                 std::span<io::Lane* const> lanes,
                                                                 Accepted accepted) {
  using Kind = io::IoError::Kind;
  SimNetwork& network = runtime_.network();
  if (!runtime_.alive()) return std::unexpected(io::IoError{Kind::kFailed, "the process is gone"});
  if (!is_any(at.host) && !is_loopback(at.host) && network.host(at.host) != runtime_.host()) {
    const bool known = network.host(at.host) >= 0;
    return std::unexpected(
        io::IoError{known ? Kind::kDenied : Kind::kNotFound,
                    "cannot listen on " + at.text() + ": " +
                        (known ? "not an address of this machine" : "Name or service not known")});
  }
  SimNetwork::Listening listening{&runtime_, {}, std::make_shared<Accepted>(std::move(accepted))};
  for (io::Lane* lane : lanes) listening.lanes.push_back(static_cast<SimLane*>(lane));
  ASSERT(!listening.lanes.empty(), "somebody has to take the sockets");
  auto local = network.listen({at.host.empty() ? runtime_.name() : at.host, at.port}, std::move(listening));
  if (!local) return std::unexpected(std::move(local).error());
  return std::make_unique<SimListener>(runtime_, *std::move(local));
}

void SimTransport::connect(io::Lane& lane, const io::Endpoint& to, Connected connected) {
  if (!runtime_.alive()) return;
  SimNetwork& network = runtime_.network();
  auto& from = static_cast<SimLane&>(lane);
  if (is_loopback(to.host)) return network.connect(from, {runtime_.name(), to.port}, std::move(connected));
  if (!network.options().name_lookups) return network.connect(from, to, std::move(connected));
  const auto look_up = [&network, &from](const std::string& host, io::NameResolver::Resolved done) {
    network.look_up(from, host, std::move(done));
  };
  io::NameResolver& resolver = resolvers_.try_emplace(from.index(), lane, look_up).first->second;
  resolver.resolve(to.host, [&network, &from, to, connected = std::move(connected)](
                                const io::NameResolver::Addresses& found) mutable {
    if (!found) return connected(std::unexpected(found.error()));
    network.connect(from, to, std::move(connected));
  });
}

std::vector<std::string> SimTransport::addresses_of(const std::string& host) {
  if (is_loopback(host)) return {runtime_.name()};
  if (runtime_.network().host(host) < 0) return {};
  return {host};
}

}  // namespace moldau::sim
