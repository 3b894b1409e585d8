// Checks a message before libprotobuf sees it. The library's errors do not name the field, it does not limit the nesting
// of Any, and two bytes of input can make it allocate a message of any size.
#pragma once
#include <string_view>

#include "registry/protobuf/file_set.h"

namespace moldau::registry::proto {

// The library searches fields and enum values linearly. This many comparisons are one unit of a Traversal.
inline constexpr size_t kComparisonsPerUnit = 32;

struct WireSummary {
  bool only_proto3 = true;  // of the messages that occur
};

Result<WireSummary> check_wire(const pb::Descriptor& type, std::string_view bytes);

}  // namespace moldau::registry::proto
