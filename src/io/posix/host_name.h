// This machine's name.
#pragma once
#include <string>

namespace moldau::io {

// The name to advertise for a listener without a host, as Java's getCanonicalHostName() finds it. Waits for the name server.
std::string canonical_host_name();

}  // namespace moldau::io
