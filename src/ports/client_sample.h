// ClientSample: one open connection of a broker listener, as its lane describes it for the report of clients.
#pragma once
#include <compare>
#include <string>

#include "base/time.h"

namespace moldau::ports {

struct ClientRates {  // per second
  double requests = 0, bytes_in = 0, bytes_out = 0;
};

struct ClientSample {
  static constexpr size_t kMaxTextBytes = 255;  // of each text that the client chooses

  struct Identity {
    std::string client_id, user, host, listener, software, version;
    auto operator<=>(const Identity&) const = default;
  };
  Identity identity;
  ClientRates rates;
  Duration age{};
};

}  // namespace moldau::ports
