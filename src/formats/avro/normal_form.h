// One spelling for all texts of an Avro schema. Unlike Avro's Parsing Canonical Form, it keeps defaults, aliases and other attributes.
#pragma once
#include "formats/avro/schema.h"

namespace moldau::registry::avro {

// Names are full, attributes are sorted, and those that Avro's Java library drops are left out.
// A type that one of `source.references` defines is written out where it is first used,
// as Java's serializer sends it. Other unknown names stay as they are.
Result<std::string> normal_form(const SchemaSource& source);

}  // namespace moldau::registry::avro
