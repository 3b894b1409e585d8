// What this release knows about a configuration key that a user has typed.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "operations/admin/configs.h"

namespace moldau::client {

// A warning with the nearest known key. It is no error, because plugins and newer brokers have keys of their own.
std::optional<std::string> unknown_key_warning(ConfigKind kind, std::string_view key);

// True for passwords, and for unknown keys.
bool may_be_secret(ConfigKind kind, std::string_view key);

// Brokers describe a value in their own spelling, such as 0.5 for 0.50.
bool is_same_value(ConfigKind kind, std::string_view key, std::string_view a, std::string_view b);

}  // namespace moldau::client
