// The descriptions of configuration keys, generated from schema/config/*.descriptions.
#pragma once
#include <string_view>

#include "config/keys.h"

namespace moldau::config {

// One sentence on what the key does, and a second one if Moldau ignores or refuses the key.
// `key` must be an element of one of the tables of keys.h, not a copy: tables share some names.
std::string_view documentation(const Key& key);

}  // namespace moldau::config
