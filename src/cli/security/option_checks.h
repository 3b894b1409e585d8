// Checks of option values that `moldau acl` and `moldau user` share.
#pragma once
#include <string>

namespace moldau::cli {

// An empty value usually comes from an unset shell variable.
inline std::string refuse_empty_value(const std::string& value) {
  return value.empty() ? "must not be empty" : "";
}

}  // namespace moldau::cli
