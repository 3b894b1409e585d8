// Connection: sends HTTP requests to a registry and waits for the responses.
#pragma once
#include <functional>
#include <memory>

#include "client/registry/settings.h"
#include "http/client/client.h"

namespace moldau::registry {

using Connection = std::function<http::ClientResult(http::ClientRequest)>;
using Connect = std::function<Result<Connection>(const Settings&)>;

// Reads the TLS stores, and sends nothing. Owner: the calling thread, which must not be inside a lane.
Result<Connection> open_connection(const Settings& settings);

}  // namespace moldau::registry
