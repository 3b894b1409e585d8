// Finds values that Kafka takes literally although their author probably meant something else: quotes, a comment after
// the value, shell syntax.
#pragma once
#include <string>
#include <vector>

#include "config/properties.h"

namespace moldau::config {

// One warning per finding. A warning names the key and never shows the value.
std::vector<std::string> odd_value_warnings(const Properties& properties);

}  // namespace moldau::config
