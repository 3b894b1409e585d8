// Converts between Protobuf's wire format and its JSON mapping. The converter of libprotobuf 3.21 changes values that do not fit, and
// takes hundreds of bytes for each value.
#pragma once
#include <google/protobuf/descriptor.h>

#include <protozero/types.hpp>

#include "formats/codec/codec.h"
#include "formats/protobuf/file_parser.h"

namespace moldau::registry::proto {

using Field = pb::FieldDescriptor;
using WireType = protozero::pbf_wire_type;
// By the URL of an Any. Null: it is unknown.
using FindMessage = std::function<const pb::Descriptor*(std::string_view url)>;

// Beside "@type", in an Any whose type is unknown.
inline constexpr std::string_view kOpaqueMember = "@value";

Result<Converted> decode_message(const pb::Descriptor& type, std::string_view bytes, const FindMessage& find);
// Writes what generated code does: fields in order, packed, without defaults. Equal keys must reach the same partition.
Result<std::string> encode_message(const pb::Descriptor& type, std::string_view json_text,
                                   const FindMessage& find);

inline WireType wire_type_of(const Field& field) {
  switch (field.type()) {
    case Field::TYPE_DOUBLE:
    case Field::TYPE_FIXED64:
    case Field::TYPE_SFIXED64: return WireType::fixed64;
    case Field::TYPE_FLOAT:
    case Field::TYPE_FIXED32:
    case Field::TYPE_SFIXED32: return WireType::fixed32;
    case Field::TYPE_STRING:
    case Field::TYPE_BYTES:
    case Field::TYPE_MESSAGE: return WireType::length_delimited;
    case Field::TYPE_GROUP: return WireType::unknown;
    default: return WireType::varint;
  }
}

// Its default value is the same as its absence.
inline bool lacks_presence(const Field& field) {
  return is_proto3(*field.file()) &&
         (field.is_repeated() || (!field.message_type() && !field.containing_oneof()));
}

inline bool is_zigzag(const Field& field) {
  return field.type() == Field::TYPE_SINT32 || field.type() == Field::TYPE_SINT64;
}

inline bool is_null_enum(const Field& field) {
  return field.enum_type() && field.enum_type()->full_name() == "google.protobuf.NullValue";
}

inline bool has_special_form(const pb::Descriptor& type) {
  return type.well_known_type() != pb::Descriptor::WELLKNOWNTYPE_UNSPECIFIED;
}

}  // namespace moldau::registry::proto
