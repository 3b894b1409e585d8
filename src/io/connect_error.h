// Classifies the errors of Transport::connect.
#pragma once
#include "io/io_error.h"

namespace moldau::io {

// True if the host responded that nothing listens on the port (ECONNREFUSED). Kind::kRefused alone also covers timeouts,
// unreachable hosts and name server failures. The transport contract test checks this text for each implementation.
inline bool is_connection_refused(const IoError& error) {
  return error.kind == IoError::Kind::kRefused && error.message.ends_with(": Connection refused");
}

}  // namespace moldau::io
