// SaslTransport: a transport whose Kafka connections have to authenticate. Its sockets are those of the transport below it;
// ClientConnection runs the exchanges, because a re-authentication has to fit between requests.
// Any lane may use it. It outlives its connections.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "io/blocking_pool.h"
#include "io/transport.h"
#include "security/sasl/mechanism.h"

namespace moldau::net {

class SaslTransport : public io::Transport {
 public:
  using Started = std::move_only_function<void(Result<std::unique_ptr<sasl::ClientMechanism>>)>;

  virtual const std::string& mechanism() const = 0;
  // `started` runs on `lane`, possibly inside the call. Destroying the result there cancels it.
  virtual std::shared_ptr<void> start(io::Lane& lane, const io::Endpoint& server, Started started) = 0;
  virtual io::BlockingPool& pool() = 0;
  virtual void report_failure(std::string_view message) = 0;
};

}  // namespace moldau::net
