// Any schema and any input give an error or a result, as one line of UTF-8. Avro and JSON results survive a round trip.
// What a broker's check accepts can be decoded.
// An input is a byte for the schema's type, the schema, a zero byte, and data that is both decoded and encoded.
// The data is also compared with the schema, as its next version.
// `schemas_fuzz --write-seeds FOLDER` writes valid inputs.
#include <algorithm>
#include <array>
#include <cstdlib>
#include <fstream>

#include "base/assert.h"
#include "base/utf8.h"
#include "formats/codec/json_text.h"
#include "formats/compatibility.h"
#include "formats/compile.h"
#include "formats/protobuf/forms.h"

using namespace moldau;
using namespace moldau::registry;

namespace {

const struct {
  SchemaType type;
  const char* schema;
  const char* value;
} kSeeds[] = {
    {SchemaType::kAvro,
     R"({"type":"record","name":"n.R","fields":[{"name":"a","type":["null","R",{"type":"map","values":"float"}]},
{"name":"b","type":"bytes","default":"x"},{"name":"e","type":{"type":"enum","name":"E","symbols":["A"]}}]})",
     R"({"a":{"a":{"k":1.5},"e":"A"},"e":"A"})"},
    {SchemaType::kAvro,
     R"({"type":"array","items":["double","boolean",{"type":"long","logicalType":"timestamp-micros"},
{"type":"int","logicalType":"date"},{"type":"bytes","logicalType":"big-decimal"},"string"]})",
     R"([1,true,"2020-02-29T01:02:03.4+01:00","1999-01-01","-1.5e3","x"])"},
    {SchemaType::kAvro,
     R"({"type":"fixed","name":"F","size":9,"logicalType":"decimal","precision":20,"scale":2})", "-1.25"},
    {SchemaType::kAvro, R"({"type":"fixed","name":"F","size":12,"logicalType":"duration"})",
     R"({"months":1,"days":2,"milliseconds":3})"},
    {SchemaType::kProtobuf,
     R"(syntax="proto3";import "google/protobuf/any.proto";import "google/protobuf/struct.proto";
message M{google.protobuf.Any a=1;google.protobuf.Value v=2;map<int32,M> m=3;repeated sint64 r=4;})",
     R"({"a":{"@type":"type.googleapis.com/M","r":[1]},"v":{"k":[null,1,"x"]},"m":{"1":{}}})"},
    {SchemaType::kProtobuf, "message M{enum E{A=1;}required E e=1;oneof o{M m=2;bytes b=3;}}",
     R"({"e":"A","m":{"e":1,"b":"AA=="}})"},
    {SchemaType::kProtobuf,
     R"(syntax="proto3";message M{option (confluent.message_meta)={params:[{key:"a",value:"b"}]};
string s=1[(confluent.field_meta).tags="PII",debug_redact=true];reserved 4 to max;}service S{rpc R(stream M)returns(M);})",
     R"({"s":"x"})"},
    {SchemaType::kJson,
     R"({"$id":"a/b","properties":{"a":{"items":{"$ref":"../a/b#/$defs/d"},"uniqueItems":true}},"required":["a"],
"patternProperties":{"^b":{"$ref":"#"}},"$defs":{"d":{"anyOf":[{"enum":[1]},{"pattern":"x+","multipleOf":0.5}]}}})",
     R"({"a":[1,"x\u00e9",2.5,{}],"b":{"a":[]}})"},
};

void check_line(const std::string& text) {
  ASSERT(!text.empty() && is_utf8(text) && !text.contains('\n') && !text.contains('\x1b'));
}

// Decoding shows a value that violates its logical type, and the two directions count their work differently.
bool may_reject_decoded_avro(const std::string& error) {
  return error.contains("a UUID") || error.contains("a decimal of precision") ||
         error.contains("too much work");
}

void check_payload(const Codec& codec, SchemaType type, std::string_view payload) {
  WorkBudget work(1'000'000);
  const Status checked = codec.check({as_bytes(payload)}, work);
  if (!checked) check_line(checked.error().message);
  (void)codec.check({as_bytes(payload), as_bytes(payload.substr(0, 2))}, work);
  (void)codec.record_name({as_bytes(payload)});
  const auto text = codec.decode(as_bytes(payload));
  // Decoding has lower limits, and knows no groups.
  if (checked && !text)
    ASSERT(std::ranges::any_of(std::array{"too much work", "levels deep", "exceeds", "group", "decimal"},
                               [&](const char* limit) { return text.error().message.contains(limit); }));
  check_line(text ? text->data + text->note : text.error().message);
  if (!text) return;
  ASSERT(read_json(text->data).has_value());
  const auto again = codec.encode(text->data);
  if (!text->note.empty()) return;
  if (type == SchemaType::kAvro) ASSERT(again || may_reject_decoded_avro(again.error().message));
  if (again && type != SchemaType::kProtobuf)
    ASSERT(codec.decode(as_bytes(again->data)).value().data == text->data);
}

void check_forms(SchemaSource source) {
  const auto descriptor = proto::as_descriptor(source);
  if (!descriptor) return;
  source.root.text = *descriptor;
  const auto rough = proto::rough_form(source.root.text);
  ASSERT(rough.value_or("") == proto::rough_form(proto::form_to_store(source)).value_or(""));
}

void check_comparison(const SchemaSource& older, const SchemaSource& newer) {
  if (const Status valid = check_new_schema(newer); !valid) check_line(valid.error().message);
  const auto findings = check_compatibility(newer, older, Compatibility::kFull);
  if (!findings) return check_line(findings.error().message);
  for (const auto severity : {Findings::Severity::kError, Findings::Severity::kWarning})
    for (const std::string& line : findings->lines(severity)) check_line(line);
}

}  // namespace

extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv) {
  if (*argc != 3 || std::string_view((*argv)[1]) != "--write-seeds") return 0;
  int count = 0;
  for (const auto& seed : kSeeds) {
    const auto codec = compile_schema({seed.type, {"", seed.schema}}).value();
    for (const std::string& data :
         {std::string(seed.value), std::string(seed.schema), codec->encode(seed.value).value().data})
      std::ofstream(std::string((*argv)[2]) + "/seed" + std::to_string(count++))
          << static_cast<char>(seed.type) << seed.schema << '\0' << data;
  }
  std::exit(0);
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input = as_text({data, size});
  const size_t end = input.find('\0', 1);
  if (end == input.npos) return 0;
  const auto type = static_cast<SchemaType>(data[0] % 3);
  const SchemaSource source{
      .type = type, .root = {"", std::string(input.substr(1, end - 1))}, .keeps_patterns = true};
  if (type == SchemaType::kProtobuf) check_forms(source);
  check_comparison(source, {type, {"", std::string(input.substr(end + 1))}});
  const auto codec = compile_schema(source);
  if (!codec) {
    check_line(codec.error().message);
    return 0;
  }
  check_payload(**codec, type, input.substr(end + 1));
  if (const auto payload = (*codec)->encode(input.substr(end + 1)))
    check_payload(**codec, type, payload->data);
  else
    check_line(payload.error().message);
  return 0;
}
