#include "client/registry/records/wire_format.h"

#include <fmt/format.h>

#include "base/reader.h"
#include "base/writer.h"

namespace moldau::registry {
namespace {

constexpr uint8_t kIdMagic = 0, kGuidMagic = 1;

// Ids start at 1, so that a small big-endian int64 is not taken for a frame.
std::optional<SchemaFrame> read_id_frame(Bytes bytes) {
  Reader in(bytes);
  const uint8_t magic = in.u8();
  const int32_t id = in.i32();
  if (!in.ok() || magic != kIdMagic || id <= 0) return std::nullopt;
  return SchemaFrame{SchemaAddress::of_id(id), std::string(in.text(in.remaining()))};
}

std::optional<SchemaFrame> read_guid_frame(Bytes bytes) {
  Reader in(bytes);
  const uint8_t magic = in.u8();
  const Uuid guid = in.uuid();
  if (!in.ok() || magic != kGuidMagic) return std::nullopt;
  return SchemaFrame{SchemaAddress::of_guid(guid), std::string(in.text(in.remaining()))};
}

}  // namespace

Result<std::optional<SchemaFrame>> read_schema_frame(const RecordView& record, Part part) {
  const Bytes bytes = *bytes_of(record, part);
  std::optional<Bytes> last;
  for (const HeaderView& header : record.headers)
    if (header.key == schema_header(part)) last = header.value;
  if (!last) return read_id_frame(bytes);
  std::optional<SchemaFrame> frame = read_guid_frame(*last);
  if (!frame) frame = read_id_frame(*last);
  if (!frame)
    return invalid_request(fmt::format("the header {} has no schema id or GUID", schema_header(part)));
  frame->payload += as_text(bytes);
  return frame;
}

std::string with_schema_id(int32_t id, std::string_view payload) {
  Writer out;
  out.u8(kIdMagic);
  out.i32(id);
  out.text(payload);
  return out.take();
}

Bytes bare_protobuf(Bytes bytes, int32_t max_indexes) {
  Reader in(bytes);
  if (in.u8() != kIdMagic) return bytes;
  in.i32();
  if (!in.ok()) return bytes;
  bytes = bytes.last(in.remaining());
  int32_t indexes = in.varint();
  if (indexes < 0 || indexes > max_indexes) return bytes;
  for (; indexes > 0 && in.ok(); --indexes) in.varint();
  return in.ok() ? bytes.last(in.remaining()) : bytes;
}

}  // namespace moldau::registry
