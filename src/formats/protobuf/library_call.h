// Calls libprotobuf so that it prints nothing, and so that a failed check of its own is an error.
#pragma once
#include <google/protobuf/stubs/common.h>

#include <string>
#include <string_view>

#include "base/escape.h"
#include "base/result.h"

namespace moldau::registry::proto {

// The library's messages quote their input.
inline std::string library_message(std::string_view text) {
  constexpr size_t kMaxBytes = 400;
  return escape_controls(text.substr(0, kMaxBytes));
}

auto call_library(const auto& call) -> decltype(call()) {
  [[maybe_unused]] static const auto kDefaultHandler = google::protobuf::SetLogHandler(nullptr);
  try {
    return call();
  } catch (const google::protobuf::FatalException& failure) {
    return invalid_request("libprotobuf failed: " + library_message(failure.message()));
  }
}

}  // namespace moldau::registry::proto
