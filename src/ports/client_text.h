// How log lines name a client.
#pragma once
#include <string>
#include <string_view>

#include "base/quote.h"
#include "io/transport.h"

namespace moldau::ports {

// client "orders-app" at 10.0.0.7:51234. An Envelope carries no port.
inline std::string client_text(std::string_view client_id, const io::Endpoint& address) {
  return "client " + quote(client_id) + " at " + (address.port == 0 ? address.host : address.text());
}

}  // namespace moldau::ports
