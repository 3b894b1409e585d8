// CallWire: the wire of one call, over the connections that a client keeps between calls.
//
// The call ends at its deadline, when it is cancelled, or when a broker refuses its credentials. From then on exchanges fail
// and pauses return at once, while now() advances as if they had waited. So every loop with a time limit ends without delay.
//
// A kept connection may have been closed by its broker. Each call has a new Cluster, whose first request to a broker is
// ApiVersions. That request is sent again if the connection turns out to be closed, so no change is sent on a stale connection.
//
// A broker that has missed a time limit is not waited for again in this call, except with a longer limit.
// Owner: the thread of the call.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>

#include "client/wire.h"

namespace moldau::client {

class CallWire final : public Wire {
 public:
  // A connection keeps a buffer as large as its largest request.
  static constexpr size_t kMaxKeptRequestBytes = size_t{256} << 10;

  struct Findings {
    std::optional<std::string> sasl_failure;
    std::optional<std::string> tls_failure;
    std::set<std::string> silent;  // the endpoints that did not respond in time
    bool sent_large_request = false;
  };

  CallWire(Wire& below, Instant deadline, std::function<bool()> cancelled);
  ~CallWire() override;
  CallWire(const CallWire&) = delete;
  CallWire& operator=(const CallWire&) = delete;

  std::vector<io::IoResult<Buffer>> exchange(std::vector<Outgoing> batch, Duration limit) override;
  void cancel_when(std::function<bool()> cancelled) override { handler_cancelled_ = std::move(cancelled); }
  // Fails: an admin port knows no user, so its pages would bypass the ACLs.
  io::IoResult<http::Response> get(const io::Endpoint& at, const std::string& target,
                                   Duration limit) override;
  // None: the lookup could not be cancelled, and a broker's advertised name stands for one broker.
  std::vector<std::string> addresses_of(const std::string& /*host*/) override { return {}; }
  void pause(Duration how_long) override;
  Instant now() const override { return below_.now() + skipped_; }

  const Findings& findings() const { return findings_; }
  bool is_overdue() const { return below_.now() >= deadline_; }

 private:
  bool has_ended() const { return is_overdue() || findings_.sasl_failure || cancelled_(); }
  std::vector<io::IoResult<Buffer>> send(std::vector<Outgoing> batch, Duration limit);
  void note_failure(const io::Endpoint& at, const io::IoError& error, Duration limit);

  Wire& below_;
  const Instant deadline_;
  const std::function<bool()> cancelled_;
  std::function<bool()> handler_cancelled_;
  Duration skipped_{};
  std::set<std::string> contacted_;
  std::map<std::string, Duration> missed_limits_;  // by endpoint
  Findings findings_;
};

}  // namespace moldau::client
