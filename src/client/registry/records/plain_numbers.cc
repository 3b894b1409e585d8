#include "client/registry/records/plain_numbers.h"

#include <fmt/format.h>

#include <bit>

#include "base/reader.h"
#include "base/writer.h"
#include "formats/codec/json_numbers.h"

namespace moldau::registry {

Decoding decode_number(PartFormat format, Bytes bytes) {
  Reader in(bytes);
  const int64_t bits = format == PartFormat::kInt32 ? in.i32() : in.i64();
  if (!in.ok() || in.remaining() > 0)
    return invalid_request(fmt::format("{} bytes are no {}", bytes.size(), name_of(format)));
  return Decoded{
      format == PartFormat::kDouble ? float_text(std::bit_cast<double>(bits)) : std::to_string(bits),
      name_of(format),
      {}};
}

Result<Encoded> encode_number(PartFormat format, std::string_view json) {
  TRY_ASSIGN(const JsonDocument document, read_json_to_encode(json));
  const JsonNumbers numbers(document);
  const std::string text = numbers.text_of(document.value);
  Writer out;
  if (const auto number = exact_integer<int32_t>(text); number && format == PartFormat::kInt32)
    out.i32(*number);
  if (const auto number = exact_integer<int64_t>(text); number && format == PartFormat::kInt64)
    out.i64(*number);
  if (const auto number = nearest_float<double>(text); number && format == PartFormat::kDouble)
    out.i64(std::bit_cast<int64_t>(*number));
  if (out.size() == 0)
    return invalid_request(
        numbers.mismatch(fmt::format("a value of type {}", name_of(format)), document.value));
  return Encoded{out.take()};
}

}  // namespace moldau::registry
