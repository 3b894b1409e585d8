#include "security/tls/handshake_probe.h"

#include <utility>

namespace moldau::tls {

void HandshakeProbe::run(const std::vector<Target>& targets, std::function<void(Failures)> done) {
  done_ = std::move(done);
  failures_.clear();
  if (targets.empty()) return finish();
  timer_ = lane_.after(kTimeout, [this] { finish(); });
  for (const Target& target : targets) {
    const auto attempt = connecting_.emplace(target.address.text(), target.node);
    if (!attempt.second) continue;
    target.transport->connect(lane_, target.address,
                              lifetime_.guard([this, place = attempt.first](
                                                  const io::IoResult<std::unique_ptr<io::Socket>>& socket) {
                                if (!socket && socket.error().kind == io::IoError::Kind::kTls)
                                  failures_.emplace(place->second, socket.error().message);
                                connecting_.erase(place);
                                if (connecting_.empty()) finish();
                              }));
  }
}

void HandshakeProbe::close() {
  timer_.cancel();
  lifetime_.end();
}

void HandshakeProbe::finish() {
  timer_.cancel();
  if (done_) std::exchange(done_, nullptr)(std::exchange(failures_, {}));
}

}  // namespace moldau::tls
