#include "formats/avro/byte_values.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <limits>

#include "base/reader.h"
#include "base/utf8.h"
#include "formats/codec/decimal.h"
#include "formats/codec/json_text.h"

namespace moldau::registry::avro {
namespace {

std::string with_uuid_dashes(std::string hex) {
  for (const size_t at : {8U, 13U, 18U, 23U}) hex.insert(at, 1, '-');
  return hex;
}

Result<std::string> uuid_from_json(const Type& type, const json::Value& value) {
  const std::string_view text = json::as_string(&value).value_or("");
  std::string hex(text);
  std::erase(hex, '-');
  if (hex.size() != 32 || !std::ranges::all_of(hex, absl::ascii_isxdigit) || with_uuid_dashes(hex) != text)
    return invalid_request(mismatch("a UUID", value));
  return type.kind == Kind::kFixed ? absl::HexStringToBytes(hex) : std::string(text);
}

std::string duration_to_json(std::string_view bytes) {
  const auto part = [&](size_t at) { return std::byteswap(load_be<uint32_t>(&as_bytes(bytes)[at])); };
  return fmt::format(R"({{"months":{},"days":{},"milliseconds":{}}})", part(0), part(4), part(8));
}

Result<std::string> duration_from_json(const json::Value& value) {
  std::string out;
  for (const char* name : {"months", "days", "milliseconds"}) {
    const auto part = json::as_integer<uint32_t>(json::find(&value, name));
    if (!part || value.get_object().size() != 3)
      return invalid_request(
          "expected an object of the unsigned 32-bit numbers months, days and milliseconds");
    for (int shift = 0; shift < 32; shift += 8) out += static_cast<char>(*part >> shift);
  }
  return out;
}

Result<std::string> decimal_to_json(std::string_view bytes, int scale) {
  const auto decimal = Decimal::from_bytes(bytes, scale);
  if (!decimal) return invalid_request(fmt::format("the decimal has more than {} digits", kMaxDecimalDigits));
  return json_string(decimal->text());
}

Result<std::string> big_decimal_to_json(std::string_view bytes) {
  Reader in(as_bytes(bytes));
  const std::string_view unscaled = in.text(static_cast<size_t>(in.varlong()));
  const int scale = in.varint();
  if (!in.ok() || in.remaining() > 0) return invalid_request("the big-decimal is malformed");
  return decimal_to_json(unscaled, scale);
}

Result<Decimal> read_decimal(const json::Value& value, const JsonNumbers& numbers) {
  const auto decimal = Decimal::parse(numbers.text_of(value));
  if (!decimal) return invalid_request(numbers.mismatch(R"(a decimal such as "12.5")", value));
  return *decimal;
}

Result<std::string> decimal_from_json(const Type& type, const json::Value& value,
                                      const JsonNumbers& numbers) {
  TRY_ASSIGN(Decimal decimal, read_decimal(value, numbers));
  const int precision = std::min(type.precision, kMaxDecimalDigits);
  if (!decimal.rescale(type.scale) || std::ssize(decimal.digits) > precision)
    return invalid_request(numbers.mismatch(
        fmt::format("a decimal of precision {} and scale {}", precision, type.scale), value));
  std::string out = decimal.bytes();
  if (out.size() < type.size) out.insert(0, type.size - out.size(), decimal.negative ? '\xff' : '\0');
  return out;
}

Result<std::string> big_decimal_from_json(const json::Value& value, const JsonNumbers& numbers) {
  TRY_ASSIGN(const Decimal decimal, read_decimal(value, numbers));
  const std::string unscaled = decimal.bytes();
  std::string out;
  append_long(out, std::ssize(unscaled));
  out += unscaled;
  append_long(out, decimal.scale);
  return out;
}

Result<std::string> string_from_json(const json::Value& value) {
  if (!value.is_string()) return invalid_request(mismatch("a string", value));
  return std::string(value.get_string());
}

// Only the canonical form: Abseil alone would take most short words for base64.
Result<std::string> base64_from_json(const json::Value& value) {
  const auto text = json::as_string(&value);
  std::string out;
  if (text && absl::Base64Unescape({text->data(), text->size()}, &out) && absl::Base64Escape(out) == *text)
    return out;
  return invalid_request(mismatch("bytes in base64", value));
}

}  // namespace

Result<std::string> bytes_to_json(const Type& type, std::string_view bytes) {
  if (type.kind == Kind::kString) return json_string(bytes);
  switch (type.logical) {
    case Logical::kDecimal: return decimal_to_json(bytes, type.scale);
    case Logical::kBigDecimal: return big_decimal_to_json(bytes);
    case Logical::kDuration: return duration_to_json(bytes);
    case Logical::kUuid:
      return json_string(with_uuid_dashes(absl::BytesToHexString({bytes.data(), bytes.size()})));
    default: return json_string(absl::Base64Escape({bytes.data(), bytes.size()}));
  }
}

Result<std::string> bytes_from_json(const Type& type, const json::Value& value, const JsonNumbers& numbers) {
  switch (type.logical) {
    case Logical::kDecimal: return decimal_from_json(type, value, numbers);
    case Logical::kBigDecimal: return big_decimal_from_json(value, numbers);
    case Logical::kDuration: return duration_from_json(value);
    case Logical::kUuid: return uuid_from_json(type, value);
    default: return type.kind == Kind::kString ? string_from_json(value) : base64_from_json(value);
  }
}

Result<std::string> bytes_from_default(const Type& type, const json::Value& value) {
  TRY_ASSIGN(std::string text, string_from_json(value));
  if (type.kind == Kind::kString) return text;
  std::string out;
  for (std::string_view rest = text; !rest.empty();) {
    const auto point = take_code_point(rest);
    if (!point || *point > 0xff) return invalid_request(mismatch("characters up to U+00FF", value));
    out += static_cast<char>(*point);
  }
  return out;
}

size_t conversion_work(const Type& type, size_t bytes) {
  const bool quadratic = type.logical == Logical::kDecimal || type.logical == Logical::kBigDecimal;
  return quadratic ? bytes * bytes / 32 : bytes / 16;
}

void append_long(std::string& out, int64_t value) {
  uint8_t buffer[kMaxVarint64];
  out += as_text({buffer, put_uvarint(buffer, zigzag(value))});
}

std::string mismatch(std::string_view expected, const json::Value& found) {
  return fmt::format("expected {}, found {}", expected, describe_json(found));
}

}  // namespace moldau::registry::avro
