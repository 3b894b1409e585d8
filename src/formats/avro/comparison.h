// Whether one Avro schema reads all values of another, by the specification's rules of schema resolution.
#pragma once
#include "formats/avro/schema.h"
#include "formats/codec/findings.h"

namespace moldau::registry::avro {

Result<Findings> compare(const Schema& reader, const Schema& writer, Roles roles);

}  // namespace moldau::registry::avro
