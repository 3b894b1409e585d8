#include "formats/protobuf/scalars.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <protozero/buffer_string.hpp>
#include <protozero/varint.hpp>

namespace moldau::registry::proto {
namespace {

template <class Integer>
std::optional<uint64_t> integer_bits(const Field& field, const std::string& text) {
  const auto number = exact_integer<Integer>(text);
  if (!number) return std::nullopt;
  return is_zigzag(field) ? protozero::encode_zigzag64(static_cast<int64_t>(*number))
                          : static_cast<uint64_t>(*number);
}

template <class Float, class Bits>
std::optional<uint64_t> float_bits(const std::string& text) {
  const auto number = nearest_float<Float>(text);
  return number ? std::optional<uint64_t>(std::bit_cast<Bits>(*number)) : std::nullopt;
}

std::optional<uint64_t> enum_bits(const pb::EnumDescriptor& type, const std::string& text) {
  if (const auto* named = text.contains('\0') ? nullptr : type.FindValueByName(text)) return named->number();
  const auto number = number_from_text<int32_t>(text);
  return number && (is_proto3(*type.file()) || type.FindValueByNumber(*number)) ? number : std::nullopt;
}

std::optional<uint64_t> bits_from_json(const Field& field, const json::Value& value,
                                       const std::string& text) {
  switch (field.cpp_type()) {
    case Field::CPPTYPE_INT32: return integer_bits<int32_t>(field, text);
    case Field::CPPTYPE_INT64: return integer_bits<int64_t>(field, text);
    case Field::CPPTYPE_UINT32: return integer_bits<uint32_t>(field, text);
    case Field::CPPTYPE_UINT64: return integer_bits<uint64_t>(field, text);
    case Field::CPPTYPE_FLOAT: return float_bits<float, uint32_t>(text);
    case Field::CPPTYPE_DOUBLE: return float_bits<double, uint64_t>(text);
    case Field::CPPTYPE_ENUM:
      return enum_bits(*field.enum_type(), value.is_null() && is_null_enum(field) ? "0" : text);
    default: return value.is_bool() ? std::optional<uint64_t>(value.get_bool()) : std::nullopt;
  }
}

// Either alphabet, with or without padding.
std::optional<std::string> bytes_from_base64(std::string text) {
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  while (text.size() % 4 != 0) text += '=';
  std::string bytes;
  if (!absl::Base64Unescape(text, &bytes) || absl::Base64Escape(bytes) != text) return std::nullopt;
  return bytes;
}

}  // namespace

std::string varint_bytes(uint64_t bits) {
  std::string bytes;
  protozero::add_varint_to_buffer(&bytes, bits);
  return bytes;
}

uint64_t bits_of(const Field& field, std::string_view bytes) {
  const unsigned width = wire_type_of(field) == WireType::varint ? 7 : 8;
  uint64_t bits = 0;
  for (auto byte = bytes.rbegin(); byte != bytes.rend(); ++byte)
    bits = bits << width | (static_cast<uint8_t>(*byte) & ((1U << width) - 1));
  return bits;
}

std::string scalar_to_json(const Field& field, std::string_view bytes) {
  if (field.type() == Field::TYPE_STRING) return json_string(bytes);
  if (field.type() == Field::TYPE_BYTES) return '"' + absl::Base64Escape({bytes.data(), bytes.size()}) + '"';
  const uint64_t bits = bits_of(field, bytes);
  const auto low = static_cast<uint32_t>(bits);
  const int32_t small = is_zigzag(field) ? protozero::decode_zigzag32(low) : static_cast<int32_t>(low);
  const int64_t large = is_zigzag(field) ? protozero::decode_zigzag64(bits) : static_cast<int64_t>(bits);
  switch (field.cpp_type()) {
    case Field::CPPTYPE_INT32: return std::to_string(small);
    case Field::CPPTYPE_UINT32: return std::to_string(low);
    case Field::CPPTYPE_INT64: return fmt::format(R"("{}")", large);
    case Field::CPPTYPE_UINT64: return fmt::format(R"("{}")", bits);
    case Field::CPPTYPE_FLOAT: return float_text(std::bit_cast<float>(low));
    case Field::CPPTYPE_DOUBLE: return float_text(std::bit_cast<double>(bits));
    case Field::CPPTYPE_BOOL: return bits != 0 ? "true" : "false";
    default: break;
  }
  if (is_null_enum(field)) return "null";
  const auto* named = field.enum_type()->FindValueByNumber(small);
  return named ? json_string(named->name()) : std::to_string(small);
}

Result<std::string> scalar_from_json(const Field& field, const json::Value& value,
                                     const JsonNumbers& numbers) {
  std::string text = numbers.text_of(value);
  if (field.type() == Field::TYPE_STRING) {
    if (!value.is_string()) return invalid_request(numbers.mismatch("a string", value));
    return text;
  }
  if (field.type() == Field::TYPE_BYTES) {
    auto bytes = bytes_from_base64(std::move(text));
    if (!bytes || !value.is_string()) return invalid_request(numbers.mismatch("bytes in base64", value));
    return *std::move(bytes);
  }
  const auto bits = bits_from_json(field, value, text);
  if (!bits)
    return invalid_request(numbers.mismatch(
        "a value of type " + (field.enum_type() ? field.enum_type()->full_name() : field.type_name()),
        value));
  if (wire_type_of(field) == WireType::varint) return varint_bytes(*bits);
  static_assert(std::endian::native == std::endian::little);
  return std::string(reinterpret_cast<const char*>(&*bits), wire_type_of(field) == WireType::fixed32 ? 4 : 8);
}

}  // namespace moldau::registry::proto
