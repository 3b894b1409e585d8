#include <fmt/format.h>
#include <gtest/gtest.h>

#include "registry/api/testdata/test_registry.h"

namespace moldau::registry {
namespace {

std::string request_with(std::string_view text, std::string_view type = "AVRO", json::Object more = {}) {
  more["schema"] = text;
  more["schemaType"] = type;
  return json::serialize(more);
}

std::string avro_record(std::string_view fields, std::string_view name = "R") {
  return fmt::format(R"({{"type":"record","name":"{}","fields":[{}]}})", name, fields);
}

int32_t member_of(const Outcome& outcome, std::string_view name) {
  const json::Value body = json::parse(outcome.body).value();
  return json::as_integer<int32_t>(json::find(&body, name)).value_or(0);
}

std::string schema_in(const Outcome& outcome) {
  return std::string(json::parse(outcome.body)->at("schema").as_string());
}

class RegistryApi : public testing::Test {
 protected:
  // The id, or the error code as a negative number.
  int32_t add(std::string_view subject, const std::string& request, std::string_view query = "") {
    const Outcome outcome =
        registry_.call("POST", fmt::format("/subjects/{}/versions{}", subject, query), request);
    EXPECT_TRUE(outcome.status == 200 || outcome.records.empty());
    return outcome.status == 200 ? member_of(outcome, "id") : -member_of(outcome, "error_code");
  }
  int32_t error_of(std::string_view method, std::string_view target, std::string_view body = "") {
    return member_of(registry_.call(method, target, body), "error_code");
  }
  void erase(std::string_view subject) {
    EXPECT_EQ(registry_.call("DELETE", fmt::format("/subjects/{}", subject)).status, 200);
    EXPECT_EQ(registry_.call("DELETE", fmt::format("/subjects/{}?permanent=true", subject)).status, 200);
  }
  void append_foreign(std::string key, int32_t id, std::string_view text) {
    registry_.append({std::move(key), json::serialize(json::Object{{"id", id}, {"schema", text}})});
  }
  static json::Object refers_to(std::string_view name, std::string_view subject) {
    return {{"references", json::Array{json::Object{{"name", name}, {"subject", subject}, {"version", 1}}}}};
  }

  TestRegistry registry_;
};

TEST_F(RegistryApi, SpellingsOfOneSchemaShareAnId) {
  EXPECT_EQ(
      add("a",
          request_with(
              R"({"type":"record","name":"n.R","fields":[{"name":"x","type":["null","R"]},{"name":"s","type":"string"}]})")),
      1);
  EXPECT_EQ(
      add("b",
          request_with(
              R"({"fields": [{"type": ["null", "n.R"], "name": "x"}, {"name": "s", "type": {"type": "string"}}],
                                      "name": "R", "namespace": "n", "type": "record"})")),
      1);
  EXPECT_EQ(add("c", request_with(R"({"type":"object","title":"T"})", "JSON")), 2);
  EXPECT_EQ(add("c", request_with(R"({"title": "T", "type": "object"})", "JSON")), 2);
  EXPECT_EQ(registry_.call("GET", "/subjects/c/versions").body, "[1]");
}

TEST_F(RegistryApi, ADefaultOrAnotherOrderOfAvroFieldsIsAnotherSchema) {
  EXPECT_EQ(add("a", request_with(avro_record(R"({"name":"x","type":"int"},{"name":"y","type":"int"})"))), 1);
  EXPECT_EQ(add("a", request_with(avro_record(R"({"name":"y","type":"int"},{"name":"x","type":"int"})"))), 2);
  EXPECT_EQ(add("a", request_with(
                         avro_record(R"({"name":"y","type":"int","default":0},{"name":"x","type":"int"})"))),
            3);
}

TEST_F(RegistryApi, ProtobufSourceAndDescriptorAreOneSchema) {
  const std::string source =
      R"(syntax = "proto3"; package p; import "google/protobuf/timestamp.proto"; option java_package = "x";
      message M { map<string, E> m = 1; optional int32 o = 2; oneof k { string s = 4; } google.protobuf.Timestamp at = 3; enum E { Z = 0; } reserved 9; })";
  EXPECT_EQ(add("a", request_with(source, "PROTOBUF")), 1);
  const std::string descriptor = schema_in(registry_.call("GET", "/schemas/ids/1?format=serialized"));
  EXPECT_EQ(add("a", request_with(descriptor, "PROTOBUF")), 1);

  erase("a");
  EXPECT_EQ(add("a", request_with(descriptor, "PROTOBUF")), 2);
  const std::string printed = schema_in(registry_.call("GET", "/schemas/ids/2"));
  EXPECT_TRUE(printed.contains("map<string, .p.M.E> m = 1;") && printed.contains("reserved 9;")) << printed;
  EXPECT_EQ(add("a", request_with(printed, "PROTOBUF")), 2);
  EXPECT_EQ(schema_in(registry_.call("GET", "/schemas/ids/2?format=stored")), printed);
}

// It has an option without a definition, which its source code would lack.
TEST_F(RegistryApi, ADescriptorIsStoredAsItIsIfItsSourceCodeWouldDiffer) {
  const std::string descriptor = "CgF4IgoKAU06BYK1GAFh";
  EXPECT_EQ(add("a", request_with(descriptor, "PROTOBUF")), 1);
  EXPECT_EQ(schema_in(registry_.call("GET", "/schemas/ids/1?format=serialized")), descriptor);
}

TEST_F(RegistryApi, AMapEntryInFrontOfAMessageKeepsItsPosition) {
  const auto proto = [](std::string_view text) {
    return request_with(fmt::format("syntax = 'proto3'; message M {{ {} message N {{}} }}", text),
                        "PROTOBUF");
  };
  const std::string counted = proto(
      "repeated MEntry m = 1; message MEntry { option map_entry = true; string key = 1; string value = 2; }");
  EXPECT_EQ(add("a", proto("map<string, string> m = 1;")), 1);
  EXPECT_EQ(add("a", counted, "?normalize=true"), 1);
  EXPECT_EQ(add("a", counted), 2);
  const std::string descriptor = schema_in(registry_.call("GET", "/schemas/ids/2?format=serialized"));
  EXPECT_EQ(add("a", request_with(descriptor, "PROTOBUF"), "?normalize=true"), 2);
  erase("a");
  EXPECT_EQ(add("a", request_with(descriptor, "PROTOBUF")), 3);
  const std::string served = schema_in(registry_.call("GET", "/schemas/ids/3"));
  EXPECT_LT(served.find("message MEntry"), served.find("message N")) << served;
}

TEST_F(RegistryApi, OptionsSurviveBothConversionsAndTheirSpellingDoesNotCount) {
  EXPECT_EQ(add("rules", request_with("package checks; import 'google/protobuf/descriptor.proto'; message "
                                      "Rule { optional double min = 1; }"
                                      "extend google.protobuf.FieldOptions { optional Rule rule = 5000; }",
                                      "PROTOBUF")),
            1);
  const auto request = [](std::string_view text) {
    return request_with(text, "PROTOBUF", refers_to("rules.proto", "rules"));
  };
  const auto with = [&](std::string_view options) {
    return request(
        fmt::format("syntax = 'proto3'; import 'rules.proto'; message M {{ string s = 1 [{}]; }}", options));
  };
  EXPECT_EQ(add("a", with("(confluent.field_meta).tags = 'PII', debug_redact = true, (checks.rule).min = 1")),
            2);
  EXPECT_EQ(add("a", with("(.checks.rule) = { min: 1.0 }, (confluent.field_meta) = { tags: ['PII'] }, "
                          "debug_redact = true")),
            2);
  EXPECT_EQ(add("a", with("debug_redact = true, (checks.rule).min = 1")), 3);
  const std::string descriptor = schema_in(registry_.call("GET", "/schemas/ids/2?format=serialized"));
  EXPECT_EQ(add("a", request(descriptor)), 2);
  erase("a");
  EXPECT_EQ(add("a", request(descriptor)), 4);
  EXPECT_TRUE(
      schema_in(registry_.call("GET", "/schemas/ids/4?format=stored"))
          .contains(
              R"([debug_redact = true, (confluent.field_meta) = { tags: "PII" }, (checks.rule) = { min: 1 }])"));
}

TEST_F(RegistryApi, AnImportThatOnlyOptionsNeedMayBeMissing) {
  const auto proto = [](std::string_view fields) {
    return request_with(fmt::format("syntax = 'proto3'; import 'rules.proto'; message M {{ int32 n = 1 "
                                    "[(checks.rule).min = 1]; {} }}",
                                    fields),
                        "PROTOBUF");
  };
  EXPECT_EQ(add("a", proto("")), 1);
  EXPECT_EQ(add("a", proto("string s = 2;")), 2);
  EXPECT_TRUE(
      registry_.call("POST", "/subjects/a/versions", proto("Money m = 3;")).body.contains("rules.proto"));
}

TEST_F(RegistryApi, WhatAvrosJavaLibraryDropsDoesNotCount) {
  EXPECT_EQ(
      add("a",
          request_with(
              R"(/* licence */ {"type":"record","name":"R","namespace":"n","aliases":["n.Q"],"fields":[ // old
      {"name":"a","doc":null,"aliases":[],"type":{"type":"array","name":"tags","doc":"//","items":{"type":"string","doc":"x"}}}]})")),
      1);
  EXPECT_EQ(
      add("a",
          request_with(
              R"({"type":"record","name":"R","namespace":"n","aliases":["Q"],"fields":[{"name":"a","type":{"type":"array","items":"string"}}]})")),
      1);
  const std::string served = schema_in(registry_.call("GET", "/schemas/ids/1"));
  EXPECT_TRUE(json::parse(served) && served.contains(R"("doc":"//")")) << served;
}

TEST_F(RegistryApi, TheLastOfARepeatedMemberCounts) {
  EXPECT_EQ(add("a", request_with(R"({"type":"string","type":"integer"})", "JSON")), 1);
  EXPECT_EQ(add("a", request_with(R"({"type":"integer"})", "JSON")), 1);
  EXPECT_EQ(add("a", request_with(R"({"type":"string"})", "JSON")), -409);
}

TEST_F(RegistryApi, AUnionOfClosedEventsCanGainOneButADecimalKeepsItsScale) {
  const auto event = [](std::string_view name) {
    return fmt::format(
        R"({{"type":"object","additionalProperties":false,"required":["{0}"],"properties":{{"{0}":{{}}}}}})",
        name);
  };
  EXPECT_EQ(add("a", request_with(fmt::format(R"({{"oneOf":[{},{}]}})", event("x"), event("y")), "JSON")), 1);
  EXPECT_EQ(
      add("a",
          request_with(fmt::format(R"({{"oneOf":[{},{},{}]}})", event("x"), event("y"), event("z")), "JSON")),
      2);
  EXPECT_EQ(add("b", request_with(R"({"type":"bytes","logicalType":"decimal","precision":9,"scale":2})")), 3);
  EXPECT_EQ(add("b", request_with(R"({"type":"bytes","logicalType":"decimal","precision":9,"scale":4})")),
            -409);
}

TEST_F(RegistryApi, AJsonSchemaMayLoosenTheseKeywordsButNotTightenThem) {
  for (
      const auto& [tight, loose] :
      {std::pair{R"({"not":{"type":"number"}})", R"({"not":{"type":"integer"}})"},
       {R"({"dependencies":{"a":["b","c"],"d":{"required":["e"]}}})", R"({"dependencies":{"a":["b"]}})"},
       {R"({"contains":{"type":"integer"},"minContains":2})", R"({"contains":{"type":"number"}})"},
       {R"({"unevaluatedProperties":false})", R"({"properties":{"a":{}},"unevaluatedProperties":false})"},
       {R"({"unevaluatedItems":false})", R"({"prefixItems":[{}],"unevaluatedItems":false})"},
       {R"({"properties":{"n1":{"type":"integer"}},"additionalProperties":false})",
        R"({"patternProperties":{"^s":{"type":"string"},"^n":{"type":"number"}},"additionalProperties":false})"}}) {
    registry_ = {};
    EXPECT_EQ(add("a", request_with(tight, "JSON")), 1);
    EXPECT_EQ(add("a", request_with(loose, "JSON")), 2) << loose;
    EXPECT_EQ(add("b", request_with(loose, "JSON")), 2);
    EXPECT_EQ(add("b", request_with(tight, "JSON")), -409) << tight;
  }
}

TEST_F(RegistryApi, OnlyAWriteAddsAVersion) {
  for (const std::string_view query :
       {"onlyKnown=true&", "onlyKnown=true&onlyKnown=false", "normalize=?onlyKnown=true&"}) {
    const std::string target = fmt::format("/subjects/a/versions?{}", query);
    EXPECT_EQ(registry_.call("POST", target, request_with(R"("int")")).records.empty(),
              work_of({"POST", target, ""}) != Work::kWrite);
  }
}

TEST_F(RegistryApi, AParameterIsObeyedOrRefused) {
  EXPECT_EQ(add("money", request_with(avro_record(R"({"name":"units","type":"long"})", "Money"))), 1);
  EXPECT_EQ(add("a", request_with(avro_record(R"({"name":"total","type":"Money"})"), "AVRO",
                                  refers_to("Money", "money"))),
            2);
  EXPECT_TRUE(schema_in(registry_.call("GET", "/schemas/ids/2?format=resolved")).contains("units"));
  EXPECT_EQ(error_of("GET", "/schemas/ids/2?format=other"), 422);
  EXPECT_EQ(error_of("GET", "/schemas/ids/2?findTags=PII"), 422);
  EXPECT_EQ(registry_.call("GET", "/schemas?aliases=false&ruleType=").status, 200);
}

// The GUID is the MD5 sum of the text.
TEST_F(RegistryApi, AGuidFindsItsSchemaAndSurvivesAnImport) {
  EXPECT_TRUE(registry_.call("POST", "/subjects/a/versions", request_with(R"("int")"))
                  .body.contains("ef524ea1-b91e-7317-3d93-8ade36c1db32"));
  EXPECT_EQ(schema_in(registry_.call("GET", "/schemas/guids/ef524ea1-b91e-7317-3d93-8ade36c1db32")),
            R"("int")");
  const std::string guid = "00000000-0000-0000-0000-000000000007";
  registry_.call("PUT", "/mode/b", R"({"mode":"IMPORT"})");
  EXPECT_EQ(add("b", request_with(R"("long")", "AVRO", {{"id", 7}, {"guid", guid}})), 7);
  EXPECT_EQ(add("b", request_with(R"("string")", "AVRO", {{"id", 8}, {"guid", guid}})), -42205);
  EXPECT_EQ(registry_.compacted().call("GET", "/schemas/guids/" + guid + "/ids").body,
            R"([{"context":".","id":7}])");
}

TEST_F(RegistryApi, ASubjectsSettingLeavesTheOthersInherited) {
  registry_.call("PUT", "/config/a", R"({"normalize":true})");
  registry_.call("PUT", "/config", R"({"compatibility":"NONE"})");
  EXPECT_EQ(registry_.call("GET", "/config/a").body, R"({"normalize":true})");
  EXPECT_TRUE(registry_.call("GET", "/config/a?defaultToGlobal=true").body.contains("NONE"));
}

TEST_F(RegistryApi, NormalizeIgnoresTheOrderOfProtobufFieldsButNeverThatOfMessages) {
  const auto proto = [](std::string_view text) {
    return request_with(fmt::format("syntax = 'proto3'; {}", text), "PROTOBUF");
  };
  EXPECT_EQ(add("a", proto("message A { int32 x = 1; int32 y = 2; } message B {}")), 1);
  EXPECT_EQ(add("a", proto("message A { int32 y = 2; int32 x = 1; } message B {}"), "?normalize=true"), 1);
  EXPECT_EQ(add("a", proto("message A { int32 y = 2; int32 x = 1; } message B {}")), 2);
  EXPECT_EQ(add("a", proto("message B {} message A { int32 x = 1; int32 y = 2; }"), "?normalize=true"), 3);
  EXPECT_EQ(
      add("a", proto("message B { reserved 4; } message A { int32 x = 1; int32 y = 2; }"), "?normalize=true"),
      4);
}

TEST_F(RegistryApi, EachLevelComparesItsVersionsInItsDirection) {
  const std::string none = request_with(avro_record(""));
  const std::string optional = request_with(avro_record(R"({"name":"x","type":"int","default":0})"));
  const std::string required = request_with(avro_record(R"({"name":"x","type":"int"})"));
  for (const auto& [level, adds, removes] : {std::tuple{"NONE", true, true},
                                             {"BACKWARD", true, true},
                                             {"BACKWARD_TRANSITIVE", false, true},
                                             {"FORWARD", true, true},
                                             {"FORWARD_TRANSITIVE", true, false},
                                             {"FULL", true, true},
                                             {"FULL_TRANSITIVE", false, false}}) {
    registry_ = {};
    registry_.call("PUT", "/config", fmt::format(R"({{"compatibility":"{}"}})", level));
    for (const auto& [subject, first, last, fits] :
         {std::tuple{"a", none, required, adds}, {"b", required, none, removes}}) {
      EXPECT_GT(add(subject, first), 0);
      EXPECT_GT(add(subject, optional), 0);
      EXPECT_EQ(add(subject, last) != -409, fits) << level << ' ' << subject;
    }
  }
  registry_.call("PUT", "/config/c", R"({"compatibility":"forward"})");
  EXPECT_GT(add("c", required), 0);
  EXPECT_EQ(add("c", none), -409);
}

TEST_F(RegistryApi, AnInvalidSchemaNamesItsPlaceAndStoresNothing) {
  const Outcome outcome = registry_.call(
      "POST", "/subjects/a/versions", request_with("syntax = 'proto3';\nmessage M { int32 x; }", "PROTOBUF"));
  EXPECT_EQ(member_of(outcome, "error_code"), 42201);
  EXPECT_TRUE(outcome.body.contains("line 2, column")) << outcome.body;
  EXPECT_EQ(add("a", request_with(avro_record(R"({"name":"x","type":"int","default":"no"})"))), -42201);
  EXPECT_EQ(add("a", request_with(R"("int")", "AVRO", refers_to("x", "absent"))), -42201);
  EXPECT_EQ(add("a", request_with(std::string(kMaxSchemaBytes + 1, '['))), -42209);
  EXPECT_EQ(add("a", request_with(std::string(kMaxSchemaBytes, '['))), -42201);
  EXPECT_EQ(add("a%0A", request_with(R"("int")")), -42208);
  EXPECT_EQ(add(":.context:a", request_with(R"("int")")), -42208);
  EXPECT_EQ(add("a", "{"), -400);
  EXPECT_TRUE(registry_.log.empty());
}

TEST_F(RegistryApi, AnErasedIdIsNotGivenOutAgainAfterCompaction) {
  EXPECT_EQ(add("a", request_with(R"("int")")), 1);
  EXPECT_EQ(add("b", request_with(R"("long")")), 2);
  erase("b");
  registry_ = registry_.compacted();
  EXPECT_EQ(error_of("GET", "/schemas/ids/2"), 40403);
  EXPECT_EQ(add("b", request_with(R"("string")")), 3);
}

TEST_F(RegistryApi, ASoftlyDeletedSchemaKeepsItsIdButNotItsVersion) {
  EXPECT_EQ(add("a", request_with(R"("int")")), 1);
  EXPECT_EQ(error_of("DELETE", "/subjects/a?permanent=true"), 40405);
  EXPECT_EQ(registry_.call("DELETE", "/subjects/a").body, "[1]");
  EXPECT_EQ(error_of("DELETE", "/subjects/a"), 40404);
  EXPECT_EQ(error_of("GET", "/subjects/a/versions/1"), 40401);
  EXPECT_EQ(registry_.call("GET", "/schemas/ids/1").status, 200);
  EXPECT_EQ(add("a", request_with(R"("int")")), 1);
  EXPECT_EQ(registry_.compacted().call("GET", "/subjects/a/versions").body, "[2]");
}

TEST_F(RegistryApi, AReferencedVersionOutlivesItsReferrers) {
  const std::string money = avro_record(R"({"name":"units","type":"long"})", "Money");
  EXPECT_EQ(add("money", request_with(money)), 1);
  EXPECT_EQ(add("order", request_with(avro_record(R"({"name":"total","type":"Money"})"), "AVRO",
                                      refers_to("Money", "money"))),
            2);
  EXPECT_EQ(add("order", request_with(avro_record(fmt::format(R"({{"name":"total","type":{}}})", money)))),
            2);  // as Java sends it
  EXPECT_EQ(registry_.call("GET", "/subjects/money/versions/1/referencedby").body, "[2]");
  EXPECT_EQ(error_of("DELETE", "/subjects/money/versions/1"), 42206);
  registry_.call("DELETE", "/subjects/order");
  EXPECT_EQ(registry_.call("DELETE", "/subjects/money").status, 200);
  EXPECT_EQ(error_of("DELETE", "/subjects/money?permanent=true"), 42206);
}

TEST_F(RegistryApi, AProducerFindsAVersionThatHasMetadata) {
  EXPECT_EQ(add("a", request_with(
                         R"("int")", "AVRO",
                         {{"metadata", json::Object{{"properties", json::Object{{"owner", "billing"}}}}}})),
            1);
  EXPECT_EQ(add("a", request_with(R"("int")")), 1);
  EXPECT_EQ(add("a", request_with(R"("long")")), 2);
  EXPECT_EQ(member_of(registry_.call("GET", "/subjects/a/metadata?key=owner&value=billing"), "version"), 2);
}

TEST_F(RegistryApi, AnImportKeepsIdsAndNeverReplacesASchema) {
  const auto imported = [](std::string_view text, int id, int version) {
    return request_with(text, "AVRO", {{"id", id}, {"version", version}});
  };
  EXPECT_EQ(add("a", imported(R"("int")", 50, 3)), -42205);
  EXPECT_EQ(registry_.call("PUT", "/mode", R"({"mode":"IMPORT"})").status, 200);
  EXPECT_EQ(add("a", request_with(R"("int")")), -42205);
  EXPECT_EQ(add("a", imported(R"("int")", 50, 3)), 50);
  EXPECT_EQ(add("a", imported(R"("int")", 50, 3)), 50);
  EXPECT_EQ(add("a", imported(R"("string")", 7, 1)), 7);
  EXPECT_EQ(add("a", imported(R"("long")", 8, 3)), -42205);
  registry_.call("DELETE", "/subjects/a");
  EXPECT_EQ(add("b", imported(R"("long")", 50, 1)), -42205);
  registry_.call("PUT", "/mode", R"({"mode":"READWRITE"})");
  EXPECT_EQ(add("b", request_with(R"("long")")), 51);
  EXPECT_EQ(error_of("PUT", "/mode", R"({"mode":"IMPORT"})"), 42205);
}

TEST_F(RegistryApi, AReadOnlySubjectStillServesItsProducers) {
  EXPECT_EQ(add("a", request_with(R"("int")")), 1);
  registry_.call("PUT", "/mode/a", R"({"mode":"READONLY"})");
  EXPECT_EQ(add("a", request_with(R"("int")")), 1);
  EXPECT_EQ(add("a", request_with(R"("long")")), -42205);
  EXPECT_EQ(error_of("DELETE", "/subjects/a"), 42205);
  EXPECT_EQ(add("b", request_with(R"("long")")), 2);
}

TEST_F(RegistryApi, ASettingWithoutEffectIsRefused) {
  EXPECT_EQ(error_of("PUT", "/config/a", R"({"alias":"b"})"), 422);
  EXPECT_EQ(error_of("PUT", "/config/a", R"({"compatibility":"sideways"})"), 42203);
  EXPECT_EQ(error_of("GET", "/config/a"), 40408);
}

TEST_F(RegistryApi, EachSpellingOfAKeyGetsATombstone) {
  append_foreign(R"({"subject":"a","version":1,"magic":1,"keytype":"SCHEMA"})", 5, R"("int")");
  erase("a");
  EXPECT_EQ(registry_.compacted().call("GET", "/subjects?deleted=true").body, "[]");
  EXPECT_EQ(registry_.log[3].key, R"({"keytype":"SCHEMA","subject":"a","version":1,"magic":1})");
}

TEST_F(RegistryApi, ARecordThatLostItsRaceDoesNotCount) {
  append_foreign(R"({"keytype":"SCHEMA","subject":"a","version":1,"magic":1,"seq":0,"node":0})", 1,
                 R"("int")");
  append_foreign(R"({"keytype":"SCHEMA","subject":"b","version":1,"magic":1,"seq":0,"node":1})", 1,
                 R"("long")");
  EXPECT_EQ(registry_.call("GET", "/subjects").body, R"(["a"])");
}

TEST_F(RegistryApi, RedpandasTopicIsReadAtOtherOffsetsAndWithItsDeletions) {
  append_foreign(R"({"keytype":"SCHEMA","subject":"a","version":1,"magic":1,"seq":3,"node":0})", 1,
                 R"("int")");
  registry_.append(
      {R"({"keytype":"DELETE_SUBJECT","subject":"a","magic":0,"seq":5,"node":0})", R"({"subject":"a"})"});
  append_foreign(R"({"keytype":"SCHEMA","subject":"a","version":2,"magic":1,"seq":6,"node":0})", 2,
                 R"("long")");
  EXPECT_EQ(registry_.call("GET", "/subjects/a/versions").body, "[2]");
}

TEST_F(RegistryApi, ATakeoverSkipsTheIdsThatCompactionMayHaveRemoved) {
  append_foreign(RecordKey{KeyType::kSchema, "a", 1}.text(), 1, R"("int")");
  append_foreign(RecordKey{KeyType::kSchema, "b", 1}.text(), 2, R"("long")");
  registry_.append({RecordKey{KeyType::kSchema, "b", 1}.text(), std::nullopt});
  registry_.append({RecordKey{KeyType::kConfig}.text(), R"({"compatibilityLevel":"FULL"})"});
  registry_ = registry_.compacted();
  EXPECT_GT(add("c", request_with(R"("string")")), 2);
}

TEST_F(RegistryApi, TheStrictestLevelAppliesUntilTheOldDefaultIsKnown) {
  append_foreign(RecordKey{KeyType::kSchema, "a", 1}.text(), 1, R"("int")");
  EXPECT_EQ(add("b", request_with(R"("string")")), 2);
  registry_ = registry_.compacted();
  EXPECT_EQ(add("a", request_with(R"("long")")), -409);
  EXPECT_TRUE(problem_of(registry_.store).contains("default compatibility level"));
  registry_.call("PUT", "/config", R"({"compatibility":"BACKWARD"})");
  EXPECT_EQ(add("a", request_with(R"("long")")), 3);
  EXPECT_EQ(problem_of(registry_.store), "");
}

TEST_F(RegistryApi, AnImportGivesAnErasedIdOnlyToItsOwnSchema) {
  EXPECT_EQ(add("a", request_with(R"("int")")), 1);
  erase("a");
  registry_ = registry_.compacted();
  registry_.call("PUT", "/mode", R"({"mode":"IMPORT"})");
  EXPECT_EQ(add("a", request_with(R"("long")", "AVRO", {{"id", 1}})), -42205);
  EXPECT_EQ(add("a", request_with(R"("int")", "AVRO", {{"id", 1}})), 1);
}

TEST_F(RegistryApi, ATopicWithASettingThatWouldLoseItsEffectIsNotTakenOver) {
  EXPECT_EQ(registry_.call("GET", kTakeoverPath).status, 200);
  registry_.append({RecordKey{KeyType::kConfig, "a"}.text(), R"({"defaultRuleSet":{"domainRules":[{}]}})"});
  EXPECT_TRUE(registry_.call("GET", kTakeoverPath).body.contains("defaultRuleSet"));
}

TEST_F(RegistryApi, AnIdOfTwoSchemasIsServedBySubjectAndNotReused) {
  append_foreign(R"({"keytype":"SCHEMA","subject":"b","version":1,"magic":1})", 1, R"("int")");
  append_foreign(R"({"keytype":"SCHEMA","subject":"c","version":1,"magic":1})", 1, R"("long")");
  EXPECT_EQ(schema_in(registry_.call("GET", "/schemas/ids/1?subject=c")), R"("long")");
  EXPECT_EQ(add("a", request_with(R"("long")")), 2);
}

TEST_F(RegistryApi, AStoredSchemaIsServedEvenIfItCannotBeParsed) {
  registry_.append({RecordKey{KeyType::kSchema, "a", 1}.text(),
                    R"({"id":1,"schemaType":"PROTOBUF","schema":"edition = \"2023\";"})"});
  EXPECT_EQ(schema_in(registry_.call("GET", "/schemas/ids/1")), R"(edition = "2023";)");
  EXPECT_EQ(add("a", request_with(R"(edition = "2023";)", "PROTOBUF")), 1);
}

TEST_F(RegistryApi, ASubjectThatWasTakenOverWithABadDefaultCanStillChange) {
  const std::string lax = R"({"name":"x","type":"string","default":null})";
  append_foreign(RecordKey{KeyType::kSchema, "a", 1}.text(), 1, avro_record(lax));
  const std::string next = request_with(avro_record(lax + R"(,{"name":"y","type":"int","default":0})"));
  EXPECT_EQ(add("b", next), -42201);
  EXPECT_EQ(add("a", next), 2);
}

TEST_F(RegistryApi, AnUnreadableRecordStopsChangesUntilTheNextIdIsSet) {
  EXPECT_EQ(add("a", request_with(R"("int")")), 1);
  registry_.append({RecordKey{KeyType::kSchema, "b", 1}.text(), "{"});
  EXPECT_TRUE(problem_of(registry_.store).contains("offset 2"));
  EXPECT_EQ(add("a", request_with(R"("int")")), 1);
  EXPECT_EQ(add("a", request_with(R"("long")")), -50001);
  EXPECT_EQ(error_of("PUT", "/moldau/next-id", R"({"nextId":1})"), 422);
  EXPECT_EQ(registry_.call("PUT", "/moldau/next-id", R"({"nextId":100})").status, 200);
  registry_ = registry_.compacted();
  EXPECT_EQ(add("a", request_with(R"("long")")), 100);
}

TEST_F(RegistryApi, ATopicWithContextsIsNotServed) {
  const std::string key = R"({"keytype":"SCHEMA","subject":":.other:a","version":1,"magic":1})";
  append_foreign(key, 1, R"("int")");
  EXPECT_EQ(error_of("GET", "/schemas/ids/1"), 50001);
  EXPECT_EQ(error_of("GET", kTakeoverPath), 409);
  registry_.append({key, std::nullopt});
  EXPECT_EQ(error_of("GET", "/schemas/ids/1"), 40403);
}

}  // namespace
}  // namespace moldau::registry
