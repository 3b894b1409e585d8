#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/quote.h"
#include "formats/codec/traversal.h"
#include "formats/protobuf/scalars.h"
#include "formats/protobuf/special_texts.h"

namespace moldau::registry::proto {
namespace {

const Field* field_named(const pb::Descriptor& type, std::string_view name) {
  const Field* by_json_name = nullptr;
  for (int index = 0; index < type.field_count(); ++index) {
    if (type.field(index)->name() == name) return type.field(index);
    if (type.field(index)->json_name() == name) by_json_name = type.field(index);
  }
  return by_json_name;
}

// For other fields, null means that they are absent.
bool can_hold_null(const Field& field) {
  const pb::Descriptor* type = field.message_type();
  return !field.is_repeated() &&
         (is_null_enum(field) || (type && type->well_known_type() == pb::Descriptor::WELLKNOWNTYPE_VALUE));
}

bool is_written_packed(const Field& field) {
  return field.is_packable() &&
         (field.options().has_packed() ? field.options().packed() : is_proto3(*field.file()));
}

void put_field(std::string& out, int number, WireType type, std::string_view bytes) {
  out += varint_bytes((static_cast<uint64_t>(number) * 8) + std::to_underlying(type));
  if (type == WireType::length_delimited) out += varint_bytes(bytes.size());
  out += bytes;
}

void put_unless_default(std::string& out, const Field& field, std::string_view bytes) {
  const WireType type = wire_type_of(field);
  const bool is_default = type == WireType::length_delimited ? bytes.empty() : bits_of(field, bytes) == 0;
  if (!is_default || !lacks_presence(field)) put_field(out, field.number(), type, bytes);
}

// Each function appends to `out`.
class MessageEncoder {
 public:
  MessageEncoder(const JsonDocument& document, const FindMessage& find)
      : find_(find), numbers_(document), traversal_(document.compact.size()) {}

  Result<std::string> run(const pb::Descriptor& type, const json::Value& value) {
    std::string out;
    TRY(traversal_.descend({}, [&] { return write_message(type, value, out); }));
    TRY(check_value_size(out.size()));
    return out;
  }

 private:
  Status expected(std::string_view what, const json::Value& value) {
    return traversal_.error(numbers_.mismatch(what, value));
  }

  Status write_message(const pb::Descriptor& type, const json::Value& value, std::string& out) {
    switch (type.well_known_type()) {
      case pb::Descriptor::WELLKNOWNTYPE_UNSPECIFIED: return write_members(type, value, false, out);
      case pb::Descriptor::WELLKNOWNTYPE_TIMESTAMP:
      case pb::Descriptor::WELLKNOWNTYPE_DURATION: return write_time(type, value, out);
      case pb::Descriptor::WELLKNOWNTYPE_FIELDMASK: return write_mask(value, out);
      case pb::Descriptor::WELLKNOWNTYPE_ANY: return write_any(type, value, out);
      case pb::Descriptor::WELLKNOWNTYPE_VALUE: return write_dynamic(type, value, out);
      default: return write_field(*type.field(0), value, out);  // a wrapper, a Struct or a ListValue
    }
  }

  Status write_members(const pb::Descriptor& type, const json::Value& value, bool in_any, std::string& out) {
    if (!value.is_object()) return expected("an object", value);
    constexpr size_t kComparisonsPerUnit = 32;
    TRY(traversal_.spend((value.get_object().size() + 1) * static_cast<size_t>(type.field_count()) /
                         kComparisonsPerUnit));
    std::map<int, std::string> fields;               // by number
    std::map<const Field*, std::string_view> taken;  // a oneof by its first member
    for (const auto& member : value.get_object()) {
      const std::string_view name = member.key();
      if (in_any && name == "@type") continue;
      const Field* field = field_named(type, name);
      if (!field) return traversal_.error(fmt::format("{} has no field {}", type.full_name(), quote(name)));
      if (member.value().is_null() && !can_hold_null(*field)) continue;
      const auto [other, is_free] =
          taken.emplace(field->containing_oneof() ? field->containing_oneof()->field(0) : field, name);
      if (!is_free)
        return traversal_.error(
            fmt::format("{} and {} exclude each other", quote(other->second), quote(name)));
      TRY(traversal_.descend(name,
                             [&] { return write_field(*field, member.value(), fields[field->number()]); }));
    }
    for (int index = 0; index < type.field_count(); ++index)
      if (const Field& field = *type.field(index); field.is_required() && !fields.contains(field.number()))
        return traversal_.error("a required field is missing: " + field.name());
    for (const auto& [number, bytes] : fields) out += bytes;
    return {};
  }

  // Without a tag and a length.
  Result<std::string> bare(const Field& field, const json::Value& value) {
    if (field.type() == Field::TYPE_GROUP) return traversal_.error("groups are not supported");
    if (!field.message_type()) return traversal_.locate(scalar_from_json(field, value, numbers_));
    std::string bytes;
    TRY(write_message(*field.message_type(), value, bytes));
    TRY(traversal_.spend_on_bytes(bytes.size() / 16));
    return bytes;
  }

  Status write_field(const Field& field, const json::Value& value, std::string& out) {
    if (field.is_map()) return write_map(field, value, out);
    if (field.is_repeated()) return write_list(field, value, out);
    TRY_ASSIGN(const std::string bytes, bare(field, value));
    put_unless_default(out, field, bytes);
    return {};
  }

  Status write_list(const Field& field, const json::Value& value, std::string& out) {
    if (!value.is_array()) return expected("an array", value);
    std::string packed;
    const auto write_element = [&](const json::Value& element) -> Status {
      TRY_ASSIGN(const std::string bytes, bare(field, element));
      if (is_written_packed(field))
        packed += bytes;
      else
        put_field(out, field.number(), wire_type_of(field), bytes);
      return {};
    };
    size_t index = 0;
    for (const json::Value& element : value.get_array())
      TRY(traversal_.descend(index++, [&] { return write_element(element); }));
    if (!packed.empty()) put_field(out, field.number(), WireType::length_delimited, packed);
    return {};
  }

  Status write_map(const Field& field, const json::Value& value, std::string& out) {
    if (!value.is_object()) return expected("an object", value);
    const Field &keys = *field.message_type()->field(0), &values = *field.message_type()->field(1);
    std::map<std::tuple<int64_t, uint64_t, std::string>, std::string>
        entries;  // in the order of the keys' values
    const auto write_entry = [&](std::string_view name, const json::Value& given) -> Status {
      const bool is_flag = keys.type() == Field::TYPE_BOOL && (name == "true" || name == "false");
      TRY_ASSIGN(const std::string key,
                 bare(keys, is_flag ? json::Value(name == "true") : json::Value(name)));
      TRY_ASSIGN(const std::string bytes, bare(values, given));
      const std::string_view number = keys.type() == Field::TYPE_STRING ? "" : name;
      std::string& entry = entries[{exact_integer<int64_t>(number).value_or(INT64_MAX),
                                    exact_integer<uint64_t>(number).value_or(0), key}];
      if (!entry.empty()) return traversal_.error("the key appears twice");
      put_field(entry, 1, wire_type_of(keys), key);
      put_field(entry, 2, wire_type_of(values), bytes);
      return {};
    };
    for (const auto& member : value.get_object())
      TRY(traversal_.descend(std::string_view(member.key()),
                             [&] { return write_entry(member.key(), member.value()); }));
    for (const auto& [key, entry] : entries)
      put_field(out, field.number(), WireType::length_delimited, entry);
    return {};
  }

  Status write_time(const pb::Descriptor& type, const json::Value& value, std::string& out) {
    const bool is_duration = type.well_known_type() == pb::Descriptor::WELLKNOWNTYPE_DURATION;
    const auto time = (is_duration ? parse_duration : parse_timestamp)(json::as_string(&value).value_or(""));
    if (!time)
      return expected(
          is_duration ? R"(a duration such as "1.5s")" : R"(a time such as "2025-03-01T14:30:00Z")", value);
    put_unless_default(out, *type.field(0), varint_bytes(static_cast<uint64_t>(time->whole)));
    put_unless_default(out, *type.field(1), varint_bytes(static_cast<uint64_t>(time->nanos)));
    return {};
  }

  Status write_mask(const json::Value& value, std::string& out) {
    if (json::as_string(&value) == "") return {};
    const std::string text(json::as_string(&value).value_or(""));
    for (const absl::string_view part : absl::StrSplit(text, ',')) {
      const auto path = parse_mask_path({part.data(), part.size()});
      if (!path) return expected(R"(paths such as "user.firstName,id")", value);
      put_field(out, 1, WireType::length_delimited, *path);
    }
    return {};
  }

  Status write_dynamic(const pb::Descriptor& type, const json::Value& value, std::string& out) {
    // It looks like any JSON, so nobody expects that it rounds an id.
    if (const std::string text = value.is_number() ? numbers_.text_of(value) : ".";
        text.find_first_of(".eE") == text.npos &&
        fmt::format("{:.0f}", nearest_float<double>(text).value_or(0)) != text)
      return expected("a number that a double holds exactly", value);
    const std::array kinds{value.is_null(), value.is_number(), value.is_string(),
                           value.is_bool(), value.is_object(), true};
    return write_field(*type.field(static_cast<int>(std::ranges::find(kinds, true) - kinds.begin())), value,
                       out);
  }

  Status write_any(const pb::Descriptor& any, const json::Value& value, std::string& out) {
    if (value.is_object() && value.get_object().empty()) return {};
    const auto url = json::as_string(json::find(&value, "@type"));
    if (!url) return expected(R"(an object with "@type")", value);
    put_unless_default(out, *any.field(0), *url);
    const auto only = [&](std::string_view name) {
      return value.get_object().size() == 2 ? json::find(&value, name) : nullptr;
    };
    if (const json::Value* opaque = only(kOpaqueMember)) return write_field(*any.field(1), *opaque, out);
    const pb::Descriptor* type = url->contains('/') ? find_(*url) : nullptr;
    if (!type) return traversal_.error(fmt::format("the schema has no type with the URL {}", quote(*url)));
    const json::Value* given = has_special_form(*type) ? only("value") : &value;
    if (!given) return traversal_.error(R"(expected the members "@type" and "value")");
    std::string content;
    TRY(traversal_.descend({}, [&] {
      return has_special_form(*type) ? write_message(*type, *given, content)
                                     : write_members(*type, *given, true, content);
    }));
    put_unless_default(out, *any.field(1), content);
    return {};
  }

  const FindMessage& find_;
  JsonNumbers numbers_;
  Traversal traversal_;
};

}  // namespace

Result<std::string> encode_message(const pb::Descriptor& type, std::string_view json_text,
                                   const FindMessage& find) {
  TRY_ASSIGN(const JsonDocument document, read_json_to_encode(json_text));
  return MessageEncoder(document, find).run(type, document.value);
}

}  // namespace moldau::registry::proto
