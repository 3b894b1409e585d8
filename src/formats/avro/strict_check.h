// The rules of the Avro specification that reading does not need, but that a new schema must follow.
#pragma once
#include "formats/avro/schema.h"

namespace moldau::registry::avro {

// Checks names, aliases and defaults.
Status check_strictly(const Schema& schema);

}  // namespace moldau::registry::avro
