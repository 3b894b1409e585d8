// IoError: what went wrong on a disk or a network, in the few kinds that callers act on differently.
#pragma once
#include <expected>
#include <string>

#include "base/result.h"

namespace moldau::io {

struct IoError {
  enum class Kind {
    kNotFound,     // no such file or directory
    kExists,       // already there, or a directory that isn't empty
    kNoSpace,      // the disk or the quota is full: may heal
    kBusy,         // locked by another process, or the address is in use
    kRefused,      // the host has responded that nothing listens on the port
    kUnreachable,  // no response from the host or from a name server
    kEnded,        // the peer has ended the stream, so all its bytes have arrived
    kClosed,       // the connection is over in any other way, such as a reset or a timeout
    kTooMany,      // out of descriptors
    kDenied,       // no permission, or a directory where a file is meant
    kTls,          // the handshake or a record failed, or only one side uses TLS
    kSasl,         // the login failed
    kFailed,       // anything else: treat the device as broken
  };
  Kind kind = Kind::kFailed;
  std::string message;  // names the path or address and the system's reason

  bool is_disconnect() const { return kind == Kind::kEnded || kind == Kind::kClosed; }
  friend Shortage shortage_of(const IoError& error) {
    if (error.kind == Kind::kNoSpace) return Shortage::kDiskSpace;
    return error.kind == Kind::kTooMany ? Shortage::kDescriptors : Shortage::kNone;
  }
  Error to_error(ErrorCode code = ErrorCode::kKafkaStorageError) && {
    return Error{code, std::move(message), shortage_of(*this)};
  }
};

template <class T>
using IoResult = std::expected<T, IoError>;
using IoStatus = IoResult<void>;

}  // namespace moldau::io
