#include "client/registry/records/wire_format.h"

#include "base/reader.h"
#include "base/writer.h"

namespace moldau::registry {

Result<std::optional<SchemaFrame>> read_schema_frame(const RecordView& record, Part part) {
  TRY_ASSIGN(const std::optional<NamedPayload> named, read_schema_name(record, part));
  if (!named) return std::nullopt;
  const auto& [name, payload] = *named;
  return SchemaFrame{name.id > 0 ? SchemaAddress::of_id(name.id) : SchemaAddress::of_guid(name.guid),
                     std::string(as_text(payload.indexes.value_or(Bytes()))).append(as_text(payload.bytes))};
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
