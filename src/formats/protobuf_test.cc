#include <fmt/format.h>

#include "formats/protobuf/proto_files.h"
#include "formats/testdata/test_codecs.h"

namespace moldau::registry {
namespace {

std::string proto3(const std::string& body) {
  return "syntax = 'proto3'; package p; " + body;
}

TestCodec proto_of(const std::string& text, const std::string& message = "") {
  return TestCodec({SchemaType::kProtobuf, {"", text}, {}, message});
}

TEST(Protobuf, PrintsDefaultsAndWritesCanonicalBytes) {
  const TestCodec codec =
      proto_of(proto3("message M { int64 my_id=1; string s=2; repeated int32 r=3; optional bool o=4; }"));
  codec.expect_pair(R"({"my_id":"0","s":"<","r":[1,2]})", "0012013c1a020102");
  EXPECT_EQ(codec.encode(R"({"o":false,"myId":9223372036854775807})"), "0008ffffffffffffffff7f2000");
  EXPECT_EQ(codec.decode("0018010801180208027801"),
            R"({"my_id":"2","s":"","r":[1,2]} # p.M has no field number 15)");
}

TEST(Protobuf, Proto2KeepsAbsenceAndLogsNothing) {
  ::testing::internal::CaptureStderr();
  const TestCodec codec = proto_of("message M { required int32 a=1; optional int32 b=2 [default=7]; }");
  codec.expect_pair(R"({"a":0})", "000800");
  EXPECT_EQ(codec.decode("00"), "{} # a required field is missing: a");
  EXPECT_EQ(codec.encode("{}"), "a required field is missing: a");
  EXPECT_EQ(::testing::internal::GetCapturedStderr(), "");
}

TEST(Protobuf, IndexesSelectTheMessage) {
  const std::string text =
      proto3("message A {} message B { map<string,int32> m=1; message C { int32 c=1; } }");
  proto_of(text, "B.C").expect_pair(R"({"c":1})", "0402000801");
  EXPECT_EQ(proto_of(text, "p.B").encode("{}"), "0202");
  EXPECT_EQ(proto_of(text).decode("0402000801"), R"({"c":1})");
  EXPECT_EQ(proto_of(text, "B.C").decode("0801"), R"({"c":1})");
  for (const char* bad : {"01", "0204", "0402"}) EXPECT_HAS(proto_of(text).decode(bad), "message indexes");
  EXPECT_HAS(proto_of(text, "D").encode("{}"), "it has p.A, p.B");
  EXPECT_EQ(*proto_message_names({"", text}), (std::vector<std::string>{"p.A", "p.B", "p.B.C"}));
}

TEST(Protobuf, AcceptsADescriptorInBase64) {
  const std::string descriptor = absl::HexStringToBytes("220e0a014d12090a0161180120012805");
  proto_of(absl::Base64Escape(descriptor)).expect_pair(R"({"a":1})", "000801");
}

TEST(Protobuf, StandardImportsAreBuiltIn) {
  std::string imports = "import 'confluent/meta.proto'; import 'confluent/types/decimal.proto';";
  for (const char* name :
       {"protobuf/timestamp", "protobuf/api", "type/color", "type/datetime", "type/interval"})
    imports += fmt::format("import 'google/{}.proto';", name);
  proto_of(proto3(imports + "message M { google.protobuf.Timestamp t=1 [(confluent.field_meta) = {doc: 'x'}];"
                            "confluent.type.Decimal d=2; }"))
      .expect_pair(R"({"t":"1970-01-01T00:00:01Z"})", "000a020801");
  EXPECT_HAS(proto_of("package google.protobuf; message Value {}").decode("00"), "is built in");
}

TEST(Protobuf, CollectsLocalFiles) {
  const auto read = [](const std::string& path) -> Result<std::string> {
    if (path != "b.proto") return invalid_request("no such file");
    return proto3("import 'google/type/date.proto'; message B { int32 b=1; }");
  };
  auto source = collect_proto_files({"a.proto", proto3("import 'b.proto'; message A { B a=1; }")}, read);
  ASSERT_TRUE(source);
  source->message_indexes = false;
  TestCodec(*source).expect_pair(R"({"a":{"b":1}})", "0a020801");
  TestCodec(*source).expect_pair("{}", "");
  source->references[0].text = "import 'a.proto';";
  EXPECT_HAS(TestCodec(*source).decode(""), "cycle");
  EXPECT_HAS(collect_proto_files({"a", "import '../b.proto';"}, read).error().message, "must be relative");
  EXPECT_HAS(collect_proto_files({"a", "import 'c.proto';"}, read).error().message, "no such file");
}

TEST(Protobuf, ErrorsNameThePlace) {
  const TestCodec codec = proto_of(proto3("message M { M inner=1; string text=2; }"));
  EXPECT_HAS(codec.decode("000a031201ff"), R"(} # field "inner.text": the string is not UTF-8)");
  EXPECT_EQ(codec.decode("001205"), R"(field "text": the data ends early)");
  EXPECT_HAS(codec.encode(R"({"inner":{"text":1}})"), R"(field "inner.text": expected a string)");
  EXPECT_HAS(codec.encode(R"({"other":1})"), "other");
  EXPECT_HAS(proto_of("\nmessage {").decode(""), "line 2, column 9");
  EXPECT_HAS(proto_of("edition = '2023';").decode(""), "editions");
}

TEST(Protobuf, TheContentOfAnAnyIsChecked) {
  const TestCodec codec =
      proto_of(proto3("import 'google/protobuf/any.proto';"
                      "message M { google.protobuf.Any a=1; repeated int32 r=2; }"));
  const std::string url = "0a17" + absl::BytesToHexString("type.googleapis.com/p.M");
  codec.expect_pair(R"({"a":{"@type":"type.googleapis.com/p.M","r":[]},"r":[]})", "000a19" + url);
  EXPECT_HAS(codec.decode("000a28" + url + "120d120b" + repeated("ff", 11)),
             R"(# field "a": it is not a valid p.M)");
  codec.expect_pair(R"({"a":{"@type":"X","@value":"/w=="},"r":[]})", "000a060a01581201ff");
  codec.expect_pair(R"({"a":{"@type":"/p.M","r":[]},"r":[]})", "000a060a042f702e4d");
  EXPECT_HAS(codec.decode("000a021801"), "has no field number 3");
}

TEST(Protobuf, WorkAndNestingAreBounded) {
  EXPECT_HAS(proto_of(repeated("message M {", 50'000)).decode(""), "levels deep");
  std::string fields;
  for (int number = 1; number <= 1000; ++number) fields += fmt::format("repeated M f{0}={0};", number);
  const TestCodec wide = proto_of(proto3("message M {" + fields + "}"));
  EXPECT_HAS(wide.decode("00" + repeated("0a00", 10'000)), "too much work");
  std::string nested = "00";
  for (int size = 126; size >= 0; size -= 2) nested += fmt::format("0a{:02x}", size);
  EXPECT_HAS(proto_of(proto3("message M { M m=1; }")).decode(nested), "levels deep");
}

TEST(Protobuf, NamesMayDifferOnlyInUnderscores) {
  proto_of(proto3("message M { string user_name=1; string username=2; }"))
      .expect_pair(R"({"user_name":"a","username":""})", "000a0161");
}

TEST(Protobuf, WhatDoesNotFitIsRefusedOrShownWithANote) {
  const TestCodec codec =
      proto_of(proto3("import 'google/protobuf/timestamp.proto'; import 'google/protobuf/struct.proto';"
                      "message M { repeated double r=1; map<int32,int32> m=2; google.protobuf.Timestamp t=3; "
                      "int64 n=4; google.protobuf.Value v=5; }"));
  for (const char* bad :
       {R"({"r":[1.5,null]})", R"({"r":[[1]]})", R"({"m":{"1":null}})", R"({"m":{"1":1,"01":2}})",
        R"({"t":"01-03-25T14:30:00Z"})", R"({"t":{"seconds":1}})", R"({"n":-9223372036854775809})",
        R"({"v":9007199254740993})"})
    EXPECT_TRUE(codec.encode(bad).starts_with(std::string("field \"") + bad[2])) << bad;
  EXPECT_HAS(codec.decode("001a0708808080808020"),
             R"({"seconds":"1099511627776","nanos":0},"n":"0"} # field "t")");
}

}  // namespace
}  // namespace moldau::registry
