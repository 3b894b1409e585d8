// Whether one Avro schema reads all values of another, by the specification's rules of schema resolution.
#pragma once
#include "registry/avro/schema.h"
#include "registry/codec/findings.h"

namespace moldau::registry::avro {

Result<Findings> compare(const Schema& reader, const Schema& writer, Roles roles);

}  // namespace moldau::registry::avro
