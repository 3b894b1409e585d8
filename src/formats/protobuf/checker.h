// Checks that bytes are a Protobuf message of a type, without decoding them. Unknown fields are allowed.
#pragma once
#include "formats/protobuf/json_mapping.h"

namespace moldau::registry::proto {

Status check_message(const pb::Descriptor& type, Bytes payload, WorkBudget& work);

}  // namespace moldau::registry::proto
