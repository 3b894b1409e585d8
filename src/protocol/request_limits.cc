#include "protocol/request_limits.h"

#include <algorithm>

#include "protocol/field_access.h"

namespace moldau::protocol {
namespace {

// An entry takes at least one byte, so a request of this size cannot reach a limit.
constexpr size_t kAlwaysWithinLimitsBytes = 8192;
static_assert(kAlwaysWithinLimitsBytes * kAlwaysWithinLimitsBytes <= kMaxRepeatedStringBytes);

struct RequestWeight {
  size_t entries = 0;
  size_t repeated_bytes = 0;

  void operator+=(const RequestWeight& other) {
    entries += other.entries;
    repeated_bytes += other.repeated_bytes;
  }
};

size_t scalar_count(const FieldInfo& field, const void* at) {
  return with_scalar(field.type, [&]<class T>(T*) -> size_t {
    if constexpr (kStandsInArray<T>) {
      if (const auto* values = scalar_array<T>(field, at)) return values->size();
    }
    return 0;
  });
}

size_t string_length(const FieldInfo& field, const void* at) {
  if (!field.is(FieldInfo::kOptional)) return as<std::string_view>(at).size();
  return as<std::optional<std::string_view>>(at).value_or("").size();
}

bool may_have_entries(const StructInfo& info) {
  return std::ranges::any_of(info.all(), [](const FieldInfo& field) {
    return field.is(FieldInfo::kArray) || field.type == FieldType::kStruct;
  });
}

RequestWeight weight_of(const StructInfo& info, const void* structure) {
  RequestWeight weight;
  size_t string_bytes = 0;
  for (const FieldInfo& field : info.all()) {
    const void* at = member(structure, field);
    if (field.type != FieldType::kStruct) {
      if (field.is(FieldInfo::kArray))
        weight.entries += scalar_count(field, at);
      else if (field.type == FieldType::kString)
        string_bytes += string_length(field, at);
    } else if (field.is(FieldInfo::kArray)) {
      const StructArray elements = struct_array(field, at);
      weight.entries += elements.count;
      if (!may_have_entries(*field.structure)) continue;
      for (size_t i = 0; i < elements.count; ++i)
        weight += weight_of(*field.structure, elements.first + i * field.structure->size);
    } else if (const void* value = struct_value(field, at)) {
      weight += weight_of(*field.structure, value);
    }
  }
  weight.repeated_bytes += string_bytes * weight.entries;
  return weight;
}

}  // namespace

Status check_request_limits(const StructInfo& structure, const void* request, size_t encoded_bytes) {
  if (encoded_bytes <= kAlwaysWithinLimitsBytes) return {};
  const RequestWeight weight = weight_of(structure, request);
  if (weight.entries > kMaxRequestEntries)
    return fail(ErrorCode::kInvalidRequest, "its arrays have " + std::to_string(weight.entries) +
                                                " entries, and the limit is 2,000,000; split the request");
  if (weight.repeated_bytes > kMaxRepeatedStringBytes)
    return fail(ErrorCode::kInvalidRequest,
                "its names take " + std::to_string(weight.repeated_bytes) +
                    " bytes when they are repeated for each entry below them, and the limit is 64 MiB; split "
                    "the request or use shorter names");
  return {};
}

}  // namespace moldau::protocol
