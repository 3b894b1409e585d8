// The rules that Kafka 4.4 checks at its start in addition to each key's own range: bounds that its key table lacks,
// and relations between keys.
#pragma once
#include "base/result.h"
#include "config/properties.h"

namespace moldau::config {

// Each value in `given` has passed validate(). INVALID_CONFIG names the keys and their values.
Status check_broker_rules(const Properties& given);

}  // namespace moldau::config
