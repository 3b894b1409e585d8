#include "formats/codec/codec.h"

#include <fmt/format.h>

namespace moldau::registry {

Status check_source_size(const SchemaSource& source) {
  if (source.references.size() > kMaxSchemaReferences)
    return invalid_request(fmt::format("the schema has more than {} references", kMaxSchemaReferences));
  size_t bytes = source.root.text.size();
  for (const SchemaText& reference : source.references)
    bytes += reference.name.size() + reference.text.size();
  if (bytes > kMaxSchemaBytes)
    return invalid_request(fmt::format("the schema and its references exceed {} bytes", kMaxSchemaBytes));
  return {};
}

}  // namespace moldau::registry
