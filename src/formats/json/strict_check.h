// Checks the values of a JSON Schema's keywords. A validator would ignore many wrong ones, and so accept too much.
#pragma once
#include "formats/json/schema.h"

namespace moldau::registry::json_schema {

// Also fails for a $ref without a target. The error has the keyword's place as a JSON pointer.
Status check_strictly(const Schema& schema);

}  // namespace moldau::registry::json_schema
