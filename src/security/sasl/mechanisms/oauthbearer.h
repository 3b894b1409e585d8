// OAUTHBEARER (RFC 7628, KIP-255): one message with a token. The server reports an invalid token in a challenge, and fails
// after the client has acknowledged that.
#pragma once
#include <functional>
#include <memory>

#include "config/properties.h"
#include "security/sasl/mechanism.h"

namespace moldau::sasl {

// Error CLUSTER_AUTHORIZATION_FAILED: a scope is missing.
using TokenValidator = std::function<Result<Identity>(std::string_view token, WallMs now)>;

// Extensions (KIP-342) are checked for their form and then ignored, as by Kafka's handlers.
std::unique_ptr<ServerMechanism> oauthbearer_server(TokenValidator validator);
std::unique_ptr<ClientMechanism> oauthbearer_client(std::string_view token,
                                                    const config::Properties& extensions);

bool is_valid_extension(std::string_view name, std::string_view value);

}  // namespace moldau::sasl
