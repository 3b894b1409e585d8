// PLAIN (RFC 4616): one message with the user's name and password.
#pragma once
#include <memory>

#include "config/properties.h"
#include "security/sasl/mechanism.h"

namespace moldau::sasl {

// `passwords`, by user name, outlives the mechanism.
std::unique_ptr<ServerMechanism> plain_server(const config::Properties& passwords);
std::unique_ptr<ClientMechanism> plain_client(std::string_view user, std::string_view password);

}  // namespace moldau::sasl
