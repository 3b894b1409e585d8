// Checks that bytes are exactly one value of an Avro type, without decoding them.
#pragma once
#include "formats/avro/schema.h"

namespace moldau::registry::avro {

Status check_value(const Type& type, Bytes payload, WorkBudget& work);

}  // namespace moldau::registry::avro
