#include "formats/avro/strict_check.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/quote.h"
#include "formats/codec/json_text.h"
#include "formats/codec/traversal.h"

namespace moldau::registry::avro {
namespace {

// Java's parser accepts letters outside of ASCII, so existing schemas have them.
Status check_name(std::string_view name) {
  const auto is_allowed = [](unsigned char byte) {
    return absl::ascii_isalnum(byte) || byte == '_' || byte > 0x7f;
  };
  if (!name.empty() && !absl::ascii_isdigit(name.front()) && std::ranges::all_of(name, is_allowed)) return {};
  return invalid_request(
      quote(name) + " is not a valid name: use letters, digits and underscores, and no digit at the start");
}

Status check_aliases(const json::Value* aliases) {
  if (!aliases || (aliases->is_array() && std::ranges::all_of(aliases->get_array(), &json::Value::is_string)))
    return {};
  return invalid_request("\"aliases\" must be an array of strings");
}

bool is_symbol(const Type& type, const json::Value& value) {
  return value.is_string() && type.positions.contains(value.get_string());
}

class DefaultCheck {
 public:
  Result<bool> is_valid(const Type& type, const json::Value& value) {
    const bool valid = fits(type, value);
    if (!traversal_.check_not_aborted()) return invalid_request("the default is too complex to check");
    return valid;
  }

 private:
  bool fits(const Type& type, const json::Value& value) {
    if (!traversal_.spend(1)) return false;
    switch (type.kind) {
      case Kind::kNull: return value.is_null();
      case Kind::kBoolean: return value.is_bool();
      case Kind::kInt: return json::as_integer<int32_t>(&value).has_value();
      case Kind::kLong: return value.is_int64();
      case Kind::kFloat:
      case Kind::kDouble:
        return value.is_number() || value == "NaN" || value == "Infinity" || value == "-Infinity";
      case Kind::kEnum: return is_symbol(type, value);
      case Kind::kArray:
      case Kind::kMap: return elements_fit(type, value);
      case Kind::kRecord: return value.is_object() && fields_fit(type, value);
      case Kind::kUnion:
        return std::ranges::any_of(type.members,
                                   [&](const Member& branch) { return fits(*branch.type, value); });
      default: return value.is_string();
    }
  }

  bool elements_fit(const Type& type, const json::Value& value) {
    const auto element_fits = [&](const json::Value& element) { return fits(type.element(), element); };
    if (type.kind == Kind::kArray)
      return value.is_array() && std::ranges::all_of(value.get_array(), element_fits);
    return value.is_object() && std::ranges::all_of(value.get_object(), [&](const auto& entry) {
             return element_fits(entry.value());
           });
  }

  bool fields_fit(const Type& record, const json::Value& value) {
    return traversal_.spend(record.members.size()) &&
           std::ranges::all_of(record.members, [&](const Member& field) {
             const json::Value* given = json::find(&value, field.name);
             return given ? fits(*field.type, *given) : field.default_value != nullptr;
           });
  }

  Traversal traversal_{kMaxSchemaBytes};
};

Status check_field(const Member& field, DefaultCheck& defaults) {
  TRY(check_name(field.name));
  TRY(check_aliases(field.aliases));
  if (!field.default_value) return {};
  TRY_ASSIGN(const bool valid, defaults.is_valid(*field.type, *field.default_value));
  if (valid) return {};
  return invalid_request(fmt::format("its default, {}, is not a value of the type {}",
                                     describe_json(*field.default_value), quote(field.type->name)));
}

Status check_symbols(const Type& type) {
  for (const Member& symbol : type.members) TRY(check_name(symbol.name));
  if (const json::Value* fallback = json::find(type.definition, "default");
      fallback && !is_symbol(type, *fallback))
    return invalid_request(
        fmt::format("its default, {}, is not one of its symbols", describe_json(*fallback)));
  return {};
}

Status check_named_type(const Type& type, DefaultCheck& defaults) {
  TRY(check_name(short_name(type.name)));
  TRY(check_aliases(json::find(type.definition, "aliases")));
  if (type.kind == Kind::kEnum) return check_symbols(type);
  for (const Member& field : type.members)
    if (const Status checked = check_field(field, defaults); !checked)
      return invalid_request(fmt::format("field {}: {}", quote(field.name), checked.error().message));
  return {};
}

}  // namespace

Status check_strictly(const Schema& schema) {
  DefaultCheck defaults;
  for (const Type& type : schema.types) {
    if (!type.is_named()) continue;
    if (const Status checked = check_named_type(type, defaults); !checked)
      return invalid_request(
          fmt::format("invalid Avro schema: type {}: {}", quote(type.name), checked.error().message));
  }
  return {};
}

}  // namespace moldau::registry::avro
