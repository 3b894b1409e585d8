// Addresses as people give them.
#pragma once
#include <string_view>
#include <vector>

#include "base/result.h"
#include "io/transport.h"

namespace moldau::client {

// host:port, separated by commas; without a port `default_port`. As in Kafka, blanks, empty entries and a prefix such as
// PLAINTEXT:// are ignored, and the brackets around an IPv6 address are optional. INVALID_REQUEST names `option`.
Result<std::vector<io::Endpoint>> parse_endpoints(std::string_view option, std::string_view text,
                                                  uint16_t default_port);

}  // namespace moldau::client
