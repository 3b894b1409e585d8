#include "client/pool/posix/client_runtime.h"

#include <fmt/format.h>

#include <system_error>

namespace moldau::client {

Result<std::unique_ptr<ClientRuntime>> ClientRuntime::make(std::optional<OwnListener> own) {
  // The node's own logger is the only writer of standard output.
  io::PosixOptions options{.lanes = 1, .pin = false, .pool_threads = 1, .log_level = io::Level::kFatal};
  try {
    return std::make_unique<ClientRuntime>(io::make_posix_runtime(std::move(options)), std::move(own));
  } catch (const std::system_error& error) {
    return fail(ErrorCode::kBrokerNotAvailable,
                fmt::format("This node cannot open a connection for the console: {}.", error.what()));
  }
}

io::IoResult<std::unique_ptr<io::Listener>> ClientRuntime::listen(const io::Endpoint& at,
                                                                  std::span<io::Lane* const> lanes,
                                                                  Accepted accepted) {
  return posix_->transport().listen(at, lanes, std::move(accepted));
}

void ClientRuntime::connect(io::Lane& lane, const io::Endpoint& to, Connected connected) {
  posix_->transport().connect(lane, own_ && to == own_->advertised ? own_->local : to, std::move(connected));
}

std::vector<std::string> ClientRuntime::addresses_of(const std::string& host) {
  return posix_->transport().addresses_of(host);
}

void ClientRuntime::run(io::Lane& back, io::Task work, io::Task done) {
  work();
  back.post(std::move(done));
}

}  // namespace moldau::client
