#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "protocol/base64.h"
#include "protocol/field_access.h"
#include "protocol/json.h"

namespace moldau::protocol {
namespace {

template <class T>
json::Value scalar_json(const T& v) {
  if constexpr (std::is_same_v<T, Bytes>)
    return json::Value(to_base64(v));
  else if constexpr (std::is_same_v<T, Records>)
    return scalar_json(v.bytes());
  else if constexpr (std::is_same_v<T, Uuid>)
    return json::Value(v.text());
  else if constexpr (std::is_same_v<T, double>)
    return std::isfinite(v) ? json::Value(v)
                            : json::Value(std::isnan(v) ? "NaN"
                                          : v < 0       ? "-Infinity"
                                                        : "Infinity");
  else
    return json::Value(v);
}

template <class T>
json::Value array_json(const std::vector<T>* values) {
  if (!values) return nullptr;
  json::Array out;
  for (const T& each : *values) out.push_back(scalar_json(each));
  return out;
}

class JsonWriter {
 public:
  explicit JsonWriter(int16_t version) : version_(version) {}

  json::Value structure(const StructInfo& info, const void* at) {
    json::Object out;
    for (const FieldInfo* field : in_schema_order(info)) {
      const void* value = member(at, *field);
      if (!field->versions.contains(version_) || (field->tagged() && is_default(*field, value))) continue;
      out[field->name] = this->value(*field, value);
    }
    return out;
  }

 private:
  // The tables have the order of the bytes, tagged fields last; members of the struct have the schema's.
  static std::vector<const FieldInfo*> in_schema_order(const StructInfo& info) {
    std::vector<const FieldInfo*> out;
    for (const FieldInfo& field : info.all()) out.push_back(&field);
    std::ranges::sort(out, {}, &FieldInfo::offset);
    return out;
  }

  json::Value value(const FieldInfo& field, const void* at) {
    if (field.type == FieldType::kStruct) return structs(field, at);
    return with_scalar(field.type, [&]<class T>(T*) -> json::Value {
      if (field.is(FieldInfo::kArray)) {
        if constexpr (kStandsInArray<T>) return array_json(scalar_array<T>(field, at));
        return nullptr;
      }
      if constexpr (std::is_same_v<T, std::string_view> || std::is_same_v<T, Bytes> ||
                    std::is_same_v<T, Records>) {
        if (field.is(FieldInfo::kOptional)) {
          const auto& maybe = as<std::optional<T>>(at);
          return maybe ? scalar_json(*maybe) : json::Value();
        }
      }
      return scalar_json(as<T>(at));
    });
  }

  json::Value structs(const FieldInfo& field, const void* at) {
    const StructInfo& info = *field.structure;
    if (!field.is(FieldInfo::kArray)) {
      const void* value = struct_value(field, at);
      return value ? structure(info, value) : json::Value();
    }
    const StructArray elements = struct_array(field, at);
    if (elements.null) return nullptr;
    json::Array out;
    for (size_t i = 0; i < elements.count; ++i)
      out.push_back(structure(info, elements.first + i * info.size));
    return out;
  }

  const int16_t version_;
};

// Boost writes every double with an exponent, as in 1.024E3. Java has one only outside [1e-3, 1e7), and always a fraction.
std::string as_java_double(std::string_view scientific) {
  double value = 0;
  std::from_chars(scientific.data(), scientific.data() + scientific.size(), value);
  const bool fixed = value == 0 || (std::abs(value) >= 1e-3 && std::abs(value) < 1e7);
  std::string text = fixed ? fmt::format("{}", value) : std::string(scientific);
  if (!text.contains('.')) text.insert(std::min(text.find('E'), text.size()), ".0");
  return text;
}

std::string with_java_doubles(std::string_view text) {
  std::string out;
  size_t copied = 0;
  bool in_string = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\') {
      ++i;
    } else if (text[i] == '"') {
      in_string = !in_string;
    } else if (text[i] == 'E' && !in_string) {
      const size_t begin = text.find_last_of(":,[", i) + 1, end = text.find_first_of(",]}", i);
      (out += text.substr(copied, begin - copied)) += as_java_double(text.substr(begin, end - begin));
      copied = end;
    }
  }
  return out += text.substr(copied);
}

}  // namespace

json::Value to_json_value(const MessageInfo& info, const void* message, int16_t version) {
  return JsonWriter(version).structure(*info.root, message);
}

std::string to_json(const MessageInfo& info, const void* message, int16_t version) {
  return with_java_doubles(json::serialize(to_json_value(info, message, version)));
}

}  // namespace moldau::protocol
