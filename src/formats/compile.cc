#include "formats/compile.h"

#include "formats/avro/avro_codec.h"
#include "formats/json/json_codec.h"
#include "formats/protobuf/protobuf_codec.h"

namespace moldau::registry {

Result<std::shared_ptr<const Codec>> compile_schema(const SchemaSource& source) {
  TRY(check_source_size(source));
  if (source.type == SchemaType::kAvro) return avro::compile(source);
  if (source.type == SchemaType::kProtobuf) return proto::compile(source);
  return json_schema::compile(source);
}

}  // namespace moldau::registry
