// The wording of findings, and the cases that the generated pairs of tests/compat/schemas do not reach.
#include "formats/compatibility.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "formats/testdata/test_codecs.h"

namespace moldau::registry {
namespace {

using enum SchemaType;

// Empty if `newer` is backward compatible without a warning.
std::string findings_on(SchemaType type, const std::string& older, const std::string& newer) {
  const auto findings =
      check_compatibility({type, {"", newer}}, {type, {"", older}}, Compatibility::kBackward);
  if (!findings) return findings.error().message;
  std::vector<std::string> lines = findings->lines(Findings::Severity::kError);
  for (const std::string& line : findings->lines(Findings::Severity::kWarning))
    lines.push_back("warning: " + line);
  return fmt::to_string(fmt::join(lines, "\n"));
}

std::string refusal_of(SchemaType type, const std::string& text) {
  const Status checked = check_new_schema({type, {"", text}});
  return checked ? "" : checked.error().message;
}

std::string record_with(std::string_view fields) {
  return fmt::format(R"({{"type":"record","name":"R","fields":[{}]}})", fields);
}

std::string message_with(std::string_view fields) {
  return fmt::format(R"(syntax="proto3"; message M {{ {} }})", fields);
}

TEST(SchemaCompatibility, AnAvroFindingNamesThePathThroughUnionsAndArrays) {
  const auto with_price = [](std::string_view type) {
    return record_with(fmt::format(R"({{"name":"items","type":["null",{{"type":"array","items":
        {{"type":"record","name":"Item","fields":[{{"name":"price","type":"{}"}}]}}}}]}})",
                                   type));
  };
  EXPECT_EQ(findings_on(kAvro, with_price("float"), with_price("double")), "");
  EXPECT_EQ(
      findings_on(kAvro, with_price("double"), with_price("float")),
      R"(field "items[].price": the old schema writes double, which the new schema cannot read as float)");
}

TEST(SchemaCompatibility, AnAllowedChangeThatAltersValuesIsAWarning) {
  EXPECT_HAS(findings_on(kAvro, R"({"type":"long","logicalType":"timestamp-millis"})",
                         R"({"type":"long","logicalType":"local-timestamp-millis"})"),
             "warning: the old schema writes timestamp-millis");
  EXPECT_HAS(findings_on(kAvro, R"({"type":"bytes","logicalType":"decimal","precision":9})", R"("bytes")"),
             "takes it for bytes");
  EXPECT_HAS(findings_on(kAvro, R"("long")", R"("float")"),
             "warning: the old schema writes long, and not every");
  EXPECT_HAS(findings_on(kProtobuf, message_with("enum E { A=0; B=1; } E e=1;"),
                         message_with("enum E { A=0; C=1; B=2; } E e=1;")),
             R"(warning: field "M.e": "B" is 1 in the old schema, but 2)");
  EXPECT_HAS(
      findings_on(kProtobuf, message_with("enum E { A=0; } E e=1;"), message_with("enum F { B=0; } F e=1;")),
      "takes its numbers for");
}

TEST(SchemaCompatibility, ANewAvroSchemaNeedsValidNamesAndDefaults) {
  EXPECT_EQ(refusal_of(kAvro, record_with(R"({"name":"größe","type":["null","int"],"default":3})")), "");
  EXPECT_HAS(refusal_of(kAvro, record_with(R"({"name":"a-b","type":"int"})")), R"(type "R": field "a-b")");
  EXPECT_HAS(refusal_of(kAvro, record_with(R"({"name":"a","type":"string","default":null})")),
             R"(its default, null, is not a value of the type "string")");
  EXPECT_HAS(refusal_of(kAvro, record_with(R"({"name":"a","type":"int","default":2147483648})")),
             "its default");
  EXPECT_HAS(refusal_of(kAvro, record_with(R"({"name":"a","type":"int","aliases":"b"})")),
             "array of strings");
  EXPECT_HAS(refusal_of(kAvro, R"({"type":"enum","name":"E","symbols":["A"],"default":"B"})"),
             "not one of its symbols");
}

TEST(SchemaCompatibility, ProtobufFieldsAreMatchedByNumber) {
  EXPECT_EQ(findings_on(kProtobuf, message_with("map<string,int32> a=1; optional int32 gone=2;"),
                        message_with("map<string,int64> renamed=1; string added=3;")),
            "");
  EXPECT_HAS(
      findings_on(kProtobuf, message_with("map<string,int32> a=1;"), message_with("map<string,string> a=1;")),
      R"(field "M.a.value": the old schema writes int32, which)");
  EXPECT_HAS(findings_on(kProtobuf, message_with("int32 a=1;"), message_with("int32 a=2;")),
             R"(warning: field "M.a": its number is 1 in the old schema, but 2 in the new schema)");
  EXPECT_EQ(findings_on(kProtobuf, message_with("message Inner {}"), message_with("")),
            R"(the new schema lacks the message "M.Inner")");
  EXPECT_HAS(findings_on(kProtobuf, "package a; message M {}", "package b; message M {}"), "the package is");
  EXPECT_HAS(findings_on(kProtobuf, message_with("oneof o { int32 a=1; int32 b=2; }"),
                         message_with("oneof o { int32 a=1; }")),
             R"(lacks the choice "b")");
}

TEST(SchemaCompatibility, APropertyCanBeAddedOnlyToAClosedJsonSchema) {
  const std::string newer = R"({"type":"object","properties":{"note":{"type":"string"}}})";
  EXPECT_EQ(findings_on(kJson, R"({"type":"object","additionalProperties":false})", newer), "");
  EXPECT_HAS(findings_on(kJson, R"({"type":"object"})", newer),
             R"(field "note": the new schema restricts this field)");
}

TEST(SchemaCompatibility, BranchesOfOneOfAreToldApartByTypeOrByAConstant) {
  EXPECT_EQ(
      findings_on(kJson, R"({"type":["null","string"]})", R"({"oneOf":[{"type":"null"},{"type":"string"}]})"),
      "");
  const auto event = [](std::string_view kind) {
    return fmt::format(R"({{"type":"object","required":["kind"],"properties":{{"kind":{{"const":"{}"}}}}}})",
                       kind);
  };
  const std::string older = fmt::format(R"({{"oneOf":[{},{}]}})", event("a"), event("b"));
  EXPECT_EQ(
      findings_on(kJson, older, fmt::format(R"({{"oneOf":[{},{},{}]}})", event("c"), event("b"), event("a"))),
      "");
  EXPECT_HAS(findings_on(kJson, older, fmt::format(R"({{"oneOf":[{},{},{{}}]}})", event("a"), event("b"))),
             "several branches");
}

TEST(SchemaCompatibility, OnlyTheChangedPartOfAllOfIsReported) {
  const auto with_size = [](std::string_view type) {
    return fmt::format(R"({{"allOf":[{{"properties":{{"size":{{"type":"{}"}}}}}},{{"$ref":"#/$defs/base"}}],
        "$defs":{{"base":{{"required":["id"],"properties":{{"id":{{"type":"string"}}}}}}}}}})",
                       type);
  };
  EXPECT_EQ(findings_on(kJson, with_size("integer"), with_size("number")), "");
  EXPECT_EQ(findings_on(kJson, with_size("number"), with_size("integer")),
            R"(field "size": the old schema allows number, but the new schema allows only integer)");
}

TEST(SchemaCompatibility, LimitsAreComparedByTheirMeaning) {
  EXPECT_EQ(findings_on(kJson, R"({"multipleOf":0.1})", R"({"multipleOf":0.01})"), "");
  EXPECT_EQ(findings_on(kJson, R"({"maximum":3,"exclusiveMaximum":true})", R"({"exclusiveMaximum":3})"), "");
  EXPECT_HAS(findings_on(kJson, R"({"maximum":3})", R"({"maximum":3,"exclusiveMaximum":true})"),
             "sets maximum 3");
}

// "inner" is first compared while "outer" counts as compatible. Then "outer" fails, and anyOf hides that.
TEST(SchemaCompatibility, AVerdictThatRestsOnAFailedOuterPairIsNotUsedAgain) {
  const auto with_size = [](std::string_view type) {
    return fmt::format(
        R"({{"properties":{{"a":{{"anyOf":[{{"$ref":"#/$defs/outer"}},{{}}]}},"b":{{"$ref":"#/$defs/inner"}}}},
        "$defs":{{"outer":{{"properties":{{"inner":{{"$ref":"#/$defs/inner"}},"size":{{"type":"{}"}}}}}},
                  "inner":{{"properties":{{"outer":{{"$ref":"#/$defs/outer"}}}}}}}}}})",
        type);
  };
  EXPECT_HAS(findings_on(kJson, with_size("number"), with_size("integer")), R"(field "b.outer.size")");
}

TEST(SchemaCompatibility, AnInvalidKeywordIsNamedWithItsPlace) {
  EXPECT_HAS(refusal_of(kJson, R"({"properties":{"a":{"anyOf":[{"type":"text"}]}}})"),
             R"("/properties/a/anyOf/0/type" is "text")");
  EXPECT_HAS(refusal_of(kJson, R"({"properties":{"a":{"required":true}}})"), "must be an array of names");
  EXPECT_HAS(refusal_of(kJson, R"({"items":{"$ref":"other.json"}})"), "names no schema");
  EXPECT_EQ(refusal_of(kJson, R"({"properties":{"type":{"type":"string"}},"x-owner":{"type":7}})"), "");
}

TEST(SchemaCompatibility, TheWorkAndTheNumberOfFindingsAreLimited) {
  const auto branches = [](std::string_view keyword) {
    std::string text = R"({"anyOf":[{"type":"null"})";
    for (int index = 0; index < 5000; ++index)
      text += fmt::format(R"(,{{"type":"string","{}":{}}})", keyword, index + 1);
    return text + "]}";
  };
  EXPECT_HAS(findings_on(kJson, branches("maxLength"), branches("minLength")),
             "too large or too deeply nested");

  std::string fields = R"({"name":"f","type":"int"})";
  for (int index = 0; index < 1000; ++index)
    fields += fmt::format(R"(,{{"name":"f{}","type":"int"}})", index);
  EXPECT_EQ(std::ranges::count(findings_on(kAvro, record_with(""), record_with(fields)), '\n'),
            Findings::kMaxKept - 1);
}

}  // namespace
}  // namespace moldau::registry
