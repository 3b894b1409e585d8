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

// The first has a custom option, which its source code would lack. The second has a map before a nested message, whose index would change.
TEST_F(RegistryApi, ADescriptorIsStoredAsItIsIfItsSourceCodeWouldDiffer) {
  for (const std::string descriptor : {"CgF4IgoKAU06BYK1GAFh",
                                       "CgF4IkgKAU0SFAoBbRgBIAMoCzIJLk0uTUVudHJ5GigKBk1FbnRyeRILCgNrZXkYASABK"
                                       "AkSDQoFdmFsdWUYAiABKAk6AjgBGgMKAU4="}) {
    const int32_t id = add(std::to_string(descriptor.size()), request_with(descriptor, "PROTOBUF"));
    EXPECT_EQ(schema_in(registry_.call("GET", fmt::format("/schemas/ids/{}?format=serialized", id))),
              descriptor);
  }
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
  registry_.append({key, std::nullopt});
  EXPECT_EQ(error_of("GET", "/schemas/ids/1"), 40403);
}

}  // namespace
}  // namespace moldau::registry
