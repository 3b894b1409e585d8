#include "formats/serde/schema_name.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/reader.h"

namespace moldau::registry {
namespace {

// Ids start at 1, so that a small big-endian int64 is not taken for one.
std::optional<NamedPayload> read_name(Bytes bytes, bool allows_guid) {
  Reader in(bytes);
  const uint8_t magic = in.u8();
  const bool has_guid = allows_guid && magic == kGuidMagic;
  const SchemaName name = has_guid ? SchemaName{.guid = in.uuid()} : SchemaName{.id = in.i32()};
  if (!in.ok() || (!has_guid && (magic != kIdMagic || name.id <= 0))) return std::nullopt;
  return NamedPayload{name, {bytes.last(in.remaining())}};
}

}  // namespace

std::string SchemaName::text() const {
  return id > 0 ? std::to_string(id) : guid_text(guid);
}

Result<std::optional<NamedPayload>> read_schema_name(const RecordView& record, Part part) {
  const Bytes bytes = bytes_of(record, part).value_or(Bytes());
  std::optional<Bytes> last;
  for (const HeaderView& header : record.headers)
    if (header.key == schema_header(part)) last = header.value;
  if (!last) return read_name(bytes, false);
  const std::optional<NamedPayload> named = read_name(*last, true);
  if (!named)
    return invalid_request(fmt::format("the header {} has no schema id or GUID", schema_header(part)));
  return NamedPayload{named->schema, {bytes, named->payload.bytes}};
}

std::string guid_text(Uuid guid) {
  std::string text = fmt::format("{:016x}{:016x}", guid.high, guid.low);
  for (const size_t at : {8, 13, 18, 23}) text.insert(at, "-");
  return text;
}

std::optional<Uuid> parse_guid(std::string_view text) {
  std::string digits(text);
  std::erase(digits, '-');
  if (digits.size() != 2 * sizeof(Uuid) || !std::ranges::all_of(digits, absl::ascii_isxdigit))
    return std::nullopt;
  return Reader(as_bytes(absl::HexStringToBytes(digits))).uuid();
}

}  // namespace moldau::registry
