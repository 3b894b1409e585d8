#include "protocol/copy_views.h"

#include <cstring>

#include "protocol/field_access.h"

namespace moldau::protocol {
namespace {

// Each replace_views() sets a view to replace(its bytes).
template <class Replace>
void replace_views(std::string_view& text, Replace& replace) {
  text = as_text(replace(as_bytes(text)));
}
template <class Replace>
void replace_views(Bytes& bytes, Replace& replace) {
  bytes = replace(bytes);
}
template <class Replace>
void replace_views(Records& records, Replace& replace) {
  if (!records.is_external()) records = Records(replace(records.bytes()));
}
template <class T, class Replace>
void replace_views(std::vector<T>& values, Replace& replace) {
  for (T& value : values) replace_views(value, replace);
}

template <class T, class Replace>
void replace_field_views(const FieldInfo& field, void* at, Replace& replace) {
  if (!field.is(FieldInfo::kOptional)) return replace_views(as<T>(at), replace);
  if (auto& value = as<std::optional<T>>(at)) replace_views(*value, replace);
}

template <class Replace>
void replace_struct_views(const StructInfo& info, void* structure, Replace& replace) {
  for (const FieldInfo& field : info.all()) {
    void* at = member(structure, field);
    const bool array = field.is(FieldInfo::kArray);
    if (field.type == FieldType::kString && array) {
      replace_field_views<std::vector<std::string_view>>(field, at, replace);
    } else if (field.type == FieldType::kString) {
      replace_field_views<std::string_view>(field, at, replace);
    } else if (field.type == FieldType::kBytes) {
      replace_field_views<Bytes>(field, at, replace);
    } else if (field.type == FieldType::kRecords) {
      replace_field_views<Records>(field, at, replace);
    } else if (field.type == FieldType::kStruct && array) {
      // The tables give only const access to containers; the message itself is mutable.
      const StructArray elements = struct_array(field, at);
      for (size_t i = 0; i < elements.count; ++i)
        replace_struct_views(*field.structure,
                             const_cast<uint8_t*>(elements.first) + i * field.structure->size, replace);
    } else if (field.type == FieldType::kStruct) {
      if (const void* value = struct_value(field, at))
        replace_struct_views(*field.structure, const_cast<void*>(value), replace);
    }
  }
}

}  // namespace

Buffer copy_views(const StructInfo& structure, void* message) {
  size_t size = 0;
  auto measure = [&size](Bytes bytes) {
    size += bytes.size();
    return bytes.empty() ? Bytes{} : bytes;
  };
  replace_struct_views(structure, message, measure);
  if (size == 0) return {};
  Buffer block = Buffer::allocate(size);
  auto copy = [next = block.data()](Bytes bytes) mutable {
    if (bytes.empty()) return bytes;
    std::memcpy(next, bytes.data(), bytes.size());
    return Bytes(std::exchange(next, next + bytes.size()), bytes.size());
  };
  replace_struct_views(structure, message, copy);
  return block;
}

}  // namespace moldau::protocol
