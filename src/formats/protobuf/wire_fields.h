// Splits a Protobuf message into the occurrences of its fields.
#pragma once
#include <span>

#include "formats/codec/traversal.h"
#include "formats/protobuf/json_mapping.h"

namespace moldau::registry::proto {

struct Occurrence {
  std::string_view bytes;  // without the tag and the length
  int field = 0;           // the index in its message
};
using Occurrences = std::span<const Occurrence>;

// Removes one value from the front. Nothing: it is incomplete.
std::optional<std::string_view> take_wire_value(WireType type, std::string_view& rest);

// `parts` are merged, as the occurrences of one message are. The result is sorted by field, and has only the last member of a oneof.
// Unknown fields become notes.
Result<std::vector<Occurrence>> split_fields(const pb::Descriptor& type, Occurrences parts,
                                             Traversal& traversal);

}  // namespace moldau::registry::proto
