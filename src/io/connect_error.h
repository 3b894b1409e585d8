// Classifies the errors of Transport::connect and of its sockets.
#pragma once
#include "io/io_error.h"

namespace moldau::io {

// True if the host responded that nothing listens on the port (ECONNREFUSED). Kind::kRefused alone also covers timeouts,
// unreachable hosts and name server failures. The transport contract test checks this text for each implementation.
inline bool is_connection_refused(const IoError& error) {
  return error.kind == IoError::Kind::kRefused && error.message.ends_with(": Connection refused");
}

// True if a read failed because the peer ended the stream, so that all its bytes have arrived. Kind::kClosed alone also covers
// resets and timeouts. The transport contract test checks this text too.
inline bool is_end_of_stream(const IoError& error) {
  return error.kind == IoError::Kind::kClosed && error.message.ends_with("closed by the peer");
}

}  // namespace moldau::io
