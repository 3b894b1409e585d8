// A schema's GUID, which a record can have in a header in place of the id.
#pragma once
#include "registry/store/schema.h"

namespace moldau::registry {

// As Confluent's registry derives it from a stored schema. So records keep their meaning after a takeover or an import.
Uuid guid_of(const Schema& schema);

}  // namespace moldau::registry
