// Formats one line of the node's log, as text or as a JSON object:
//
//   [2026-11-30 06:17:50,123+01:00] INFO started in 41 ms (server, node 1)
//   {"time":"2026-11-30T06:17:50.123+01:00","level":"INFO","node":1,"component":"server","message":"started in 41 ms"}
//
// Control characters in the message are escaped in both formats, so text from a client cannot forge a line or steer a terminal.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/time.h"
#include "io/logger.h"

namespace moldau::io {

struct LogStyle {
  bool json = false;
  std::optional<int32_t> node_id;  // none in a command, or before the configuration has been read
};

// Ends with a line feed. The time is local.
std::string format_log_line(const LogStyle& style, WallMs time_ms, Level level, std::string_view component,
                            std::string_view message);

}  // namespace moldau::io
