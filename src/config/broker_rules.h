// The rules that Kafka 4.4 checks at its start in addition to each key's own range: bounds that its key table lacks,
// and relations between keys.
#pragma once
#include <string>
#include <vector>

#include "config/properties.h"

namespace moldau::config {

// One message for each broken rule, with the keys and their values. Each value in `given` has passed validate().
// They are warnings: released versions start with such values.
std::vector<std::string> broken_broker_rules(const Properties& given);

}  // namespace moldau::config
