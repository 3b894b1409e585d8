#include "formats/testdata/test_codecs.h"

namespace moldau::registry {
namespace {

TestCodec json_of(const std::string& schema, const std::vector<SchemaText>& references = {}) {
  return TestCodec({SchemaType::kJson, {"", schema}, references});
}

void expect_valid(const TestCodec& codec, const std::string& text) {
  codec.expect_pair(text, absl::BytesToHexString(text));
}

TEST(JsonSchema, DecodingKeepsNumbersAndNeedsNoSchema) {
  const auto decode = [](const char* text) { return json_of("?").decode(absl::BytesToHexString(text)); };
  EXPECT_EQ(decode("[ 1.10,\n123456789012345678901234, \"\\u00e9 \x7f\" ]"),
            R"([1.10,123456789012345678901234,"é \u007f"])");
  for (const char* bad : {"", "007", "1.", "[1 2]", "\"\\"}) EXPECT_HAS(decode(bad), "not JSON");
  EXPECT_HAS(decode("\"\xff\""), "# a string is not UTF-8");
  EXPECT_HAS(json_of("?").encode("1"), "invalid JSON Schema");
}

TEST(JsonSchema, EachKeywordAcceptsAndRejects) {
  const struct {
    const char *schema, *good, *bad, *error;
  } cases[] = {
      {R"({"type":["integer","null"]})", "1.0", "1.5", "expected type"},
      {R"({"enum":[{"a":1,"b":2}]})", R"({"b":2.0,"a":1})", R"({"a":1})", "expected"},
      {R"({"const":1})", "1", "true", "expected 1"},
      {R"({"maximum":9007199254740992})", "9007199254740992", "9007199254740993", "maximum"},
      {R"({"minimum":1,"exclusiveMinimum":true})", "2", "1", "exclusiveMinimum"},
      {R"({"exclusiveMaximum":1})", "0", "1", "exclusiveMaximum"},
      {R"({"multipleOf":0.01})", "19.99", "19.991", "multipleOf"},
      {R"({"maxLength":1})", R"("é")", R"("ab")", "maxLength"},
      {R"({"pattern":"\\u00e9$"})", R"("aé")", R"("éa")", "does not match"},
      {R"({"uniqueItems":true})", "[[1,2],[[1],2]]", "[1,1.0]", "uniqueItems"},
      {R"({"items":[true],"additionalItems":false})", "[1]", "[1,2]", "[1]"},
      {R"({"prefixItems":[true],"items":{"const":2}})", "[1,2]", "[1,1]", "[1]"},
      {R"({"contains":{"const":1},"maxContains":1})", "[1,2]", "[1,1]", "too many"},
      {R"({"properties":{"a":{"required":["b"]}}})", "{}", R"({"a":{}})", R"(field "a.b")"},
      {R"({"patternProperties":{"^a":true},"additionalProperties":false})", R"({"ab":1})", R"({"b":1})",
       "not allow"},
      {R"({"propertyNames":{"minLength":2}})", R"({"ab":1})", R"({"a":1})", "minLength"},
      {R"({"dependencies":{"a":["b"]}})", R"({"b":1})", R"({"a":1})", "required"},
      {R"({"oneOf":[{"minimum":1},{"minimum":2}]})", "1", "2", "2 schemas"},
      {R"({"anyOf":[false,{"not":{"const":2}}]})", "1", "2", "no alternative"},
      {R"({"if":{"minimum":1},"then":{"const":5}})", "0", "1", "expected 5"},
      {R"({"allOf":[{"properties":{"a":true}}],"unevaluatedProperties":false})", R"({"a":1})", R"({"b":1})",
       "not allow"},
      {R"({"$ref":"#/x/a%20b","x":{"a b":{"pattern":"a"}}})", R"("a")", R"("b")", "does not match"},
      {R"({"$ref":"#n","$defs":{"a":{"$anchor":"n","const":1}}})", "1", "2", "expected 1"},
      {"true", R"({"a":1})", R"({"a":1,"a":2})", "same name"},
  };
  for (const auto& row : cases) {
    SCOPED_TRACE(row.schema);
    expect_valid(json_of(row.schema), row.good);
    EXPECT_HAS(json_of(row.schema).encode(row.bad), row.error);
  }
}

TEST(JsonSchema, ReferencesResolveOnlyAmongTheGivenSchemas) {
  const std::string root = R"({"$id":"https://a.invalid/x/root","items":{"$ref":"../item#/$defs/n"}})";
  for (const char* name : {"../item", "https://a.invalid/item"}) {
    const TestCodec codec =
        json_of(root, {{name, R"({"$defs":{"n":{"$ref":"#/$defs/m"},"m":{"const":1}}})"}});
    expect_valid(codec, "[1]");
    EXPECT_HAS(codec.encode("[2]"), "expected 1");
  }
  EXPECT_HAS(json_of(root).encode("[1]"), "not in the schema or its references");
}

TEST(JsonSchema, NotDoesNotHideAnUnusableSchema) {
  EXPECT_HAS(json_of(R"({"not":{"$ref":"#"}})").encode("1"), "levels deep");
}

TEST(JsonSchema, WorkAndSizeAreBounded) {
  const TestCodec twins = json_of(R"({"items":{"anyOf":[{"$ref":"#"},{"$ref":"#"}]}})");
  EXPECT_HAS(twins.encode(repeated("[", 50) + repeated("]", 50)), "too much work");
  EXPECT_HAS(twins.encode(std::string(kMaxValueBytes + 1, ' ')), "exceeds");
  EXPECT_HAS(json_of(std::string(kMaxSchemaBytes + 1, ' ')).encode("1"), "exceed");
}

TEST(JsonSchema, APatternThatRe2LacksRefusesNothing) {
  for (const char* schema : {R"({"pattern":"^.{1,2000}$"})", R"({"not":{"pattern":"(?=a)b"}})",
                             R"({"oneOf":[{"pattern":"(?=a)a"},{"pattern":"(?=b)b"}]})"})
    EXPECT_HAS(json_of(schema).encode(R"("a")"), "226122 # the pattern");
  EXPECT_HAS(json_of(R"({"items":{"pattern":"(?=a)a","type":"string"}})").encode(R"(["a",1])"), "[1]");
}

}  // namespace
}  // namespace moldau::registry
