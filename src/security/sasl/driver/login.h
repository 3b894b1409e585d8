// The login of a node or a command: it gives each connection a mechanism with the configured credentials.
// An OAUTHBEARER token is fetched when a connection needs one, and shared. After most of its lifetime, it is refreshed in the background.
#pragma once
#include <memory>

#include "io/runtime.h"
#include "security/sasl/mechanisms/settings.h"

namespace moldau::sasl {

// A net::SaslTransport over `below`, which outlives it. A node logs failures; a command gets them only as errors.
Result<std::unique_ptr<io::Transport>> make_login_transport(io::Runtime& runtime, io::Transport& below,
                                                            LoginSettings settings, bool logs_failures);

}  // namespace moldau::sasl
