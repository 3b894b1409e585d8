#include <fmt/format.h>

#include "formats/testdata/test_codecs.h"

namespace moldau::registry {
namespace {

TestCodec avro_of(const std::string& schema, const std::vector<SchemaText>& references = {}) {
  return TestCodec({SchemaType::kAvro, {"", schema}, references});
}

TestCodec logical_of(std::string_view type, std::string_view logical, std::string_view more = "") {
  return avro_of(fmt::format(R"({{"name":"F","type":"{}","logicalType":"{}"{}}})", type, logical, more));
}

TestCodec record_of(const std::string& fields) {
  return avro_of(R"({"type":"record","name":"R","fields":[)" + fields + "]}");
}

TEST(Avro, PrimitivesAreExact) {
  avro_of(R"("null")").expect_pair("null", "");
  avro_of(R"("boolean")").expect_pair("true", "01");
  avro_of(R"("long")").expect_pair("-9223372036854775808", "ffffffffffffffffff01");
  avro_of(R"("float")").expect_pair("0.1", "cdcccc3d");
  avro_of(R"("float")").expect_pair("3.4028235e+38", "ffff7f7f");
  avro_of(R"("double")").expect_pair("-0.0", "0000000000000080");
  avro_of(R"("double")").expect_pair(R"("-Infinity")", "000000000000f0ff");
  avro_of(R"("string")").expect_pair(R"("é\u001b")", "06c3a91b");
  EXPECT_HAS(avro_of(R"("int")").encode("2147483648"), "32-bit");
  EXPECT_HAS(avro_of(R"("float")").encode("1e39"), "expected a float");
  EXPECT_HAS(avro_of(R"("float")").encode("1e-50"), "expected a float");
  EXPECT_EQ(avro_of(R"(["null","long"])").encode("9007199254740993.0"), "028280808080808020");
  EXPECT_EQ(avro_of(R"(["long","float"])").encode("1.0"), "020000803f");
  EXPECT_EQ(
      avro_of(
          R"([{"type":"map","values":"int"},{"type":"record","name":"R","fields":[{"name":"x","type":"float"}]}])")
          .encode(R"({"x":1.0})"),
      "020000803f");
  EXPECT_HAS(avro_of(R"("long")").encode("7.00000000000000000001"), "64-bit");
}

TEST(Avro, TopLevelBytesHaveNoLength) {
  avro_of(R"("bytes")").expect_pair(R"("/w==")", "ff");
  avro_of(R"(["bytes"])").expect_pair(R"("/w==")", "0002ff");
}

TEST(Avro, TimesAreText) {
  logical_of("int", "date").expect_pair(R"("1969-12-31")", "01");
  logical_of("int", "time-millis").expect_pair(R"("00:00:00.001")", "02");
  logical_of("long", "local-timestamp-micros").expect_pair(R"("1969-12-31T23:59:59.999999")", "01");
  logical_of("long", "timestamp-nanos")
      .expect_pair(R"("1677-09-21T00:12:43.145224192Z")", "ffffffffffffffffff01");
  const TestCodec millis = logical_of("long", "timestamp-millis");
  millis.expect_pair("9223372036854775807", "feffffffffffffffff01");
  EXPECT_EQ(millis.encode(R"("1970-01-01T01:30:00.01+01:30")"), "14");
  for (const char* bad :
       {R"("1970-02-30T00:00:00Z")", R"("1970-01-01T00:00:00.0001Z")", R"("1970-01-01T00:00:00")"})
    EXPECT_HAS(millis.encode(bad), "expected a value such as");
}

TEST(Avro, DecimalsAreNeverRounded) {
  const TestCodec price = logical_of("bytes", "decimal", R"(,"precision":22,"scale":2)");
  price.expect_pair(R"("0.00")", "00");
  price.expect_pair(R"("1.28")", "0080");
  price.expect_pair(R"("-1.28")", "80");
  price.expect_pair(R"("184467440737095516.16")", "010000000000000000");
  EXPECT_EQ(price.encode("0.1"), "0a");
  EXPECT_HAS(price.encode(R"("0.001")"), "scale 2");
  EXPECT_EQ(price.encode("184467440737095516.16"), "010000000000000000");
  EXPECT_HAS(price.encode("0.10000000000000000001"), "found 0.10000000000000000001");
  EXPECT_HAS(avro_of(R"(["null",{"type":"bytes","logicalType":"decimal","precision":9}])").encode("1.5"),
             "scale 0");
  logical_of("fixed", "decimal", R"(,"precision":4,"size":3)").expect_pair(R"("-2")", "fffffe");
  logical_of("bytes", "big-decimal").expect_pair(R"("5e2")", "020503");
}

TEST(Avro, UuidDurationAndUnknownLogicalTypes) {
  logical_of("fixed", "uuid", R"(,"size":16)")
      .expect_pair(R"("abababab-abab-abab-abab-abababababab")", repeated("ab", 16));
  EXPECT_HAS(logical_of("string", "uuid").encode(R"("x")"), "a UUID");
  logical_of("fixed", "duration", R"(,"size":12)")
      .expect_pair(R"({"months":1,"days":2,"milliseconds":3})", "010000000200000003000000");
  logical_of("long", "date").expect_pair("1", "02");
}

TEST(Avro, UnionNamesItsBranchOnlyIfAmbiguous) {
  const TestCodec codec = avro_of(R"(["null","string","int","float",{"type":"map","values":"int"}])");
  codec.expect_pair("null", "00");
  codec.expect_pair(R"("a")", "020261");
  codec.expect_pair(R"({"int":1})", "0402");
  codec.expect_pair(R"({"a":1})", "080202610200");
  codec.expect_pair(R"({"map":{"int":1}})", "080206696e740200");
  EXPECT_EQ(codec.encode(R"({"string":"a"})"), "020261");
  EXPECT_EQ(codec.encode("0.5"), "060000003f");
  EXPECT_EQ(avro_of(R"(["float","long"])").encode("1"), "0202");
  avro_of(R"(["string","float"])").expect_pair(R"({"float":"NaN"})", "020000c07f");
}

TEST(Avro, DefaultsFillMissingFields) {
  const TestCodec codec = record_of(R"({"name":"a","type":["null","int"],"default":null},
                                       {"name":"b","type":"bytes","default":"\u00ff"}, {"name":"c","type":"int"})");
  EXPECT_EQ(codec.encode(R"({"c":1})"), "0002ff02");
  EXPECT_EQ(codec.encode("{}"), R"(field "c": it is missing, and has no default)");
  EXPECT_EQ(codec.encode(R"({"c":1,"d":1})"), R"("R" has no field "d")");
}

TEST(Avro, ReferencesResolveInAnyOrder) {
  const SchemaText outer{"n.A", R"({"type":"record","name":"n.A","fields":[{"name":"e","type":"E"}]})"};
  const SchemaText inner{"n.E", R"({"type":"enum","name":"E","namespace":"n","symbols":["X","Y"]})"};
  avro_of(R"("n.A")", {outer, inner}).expect_pair(R"({"e":"Y"})", "02");
  EXPECT_HAS(avro_of(outer.text).decode(""), R"("n.E" is not defined)");
}

TEST(Avro, ErrorsNameTheField) {
  const TestCodec tree = record_of(R"({"name":"kids","type":{"type":"array","items":["null","R"]}})");
  EXPECT_EQ(tree.decode("01020000"), R"({"kids":[null]})");  // a block with its size
  EXPECT_HAS(tree.decode("040002"), R"(field "kids[1].kids": the data ends early)");
  EXPECT_HAS(tree.decode("0204"), "has no index 2");
  EXPECT_EQ(tree.encode(R"({"kids":[{"kids":1}]})"), R"(field "kids[0].kids": expected an array, found 1)");
}

TEST(Avro, WorkAndNestingAreBounded) {
  EXPECT_HAS(avro_of(R"({"type":"array","items":"null"})").decode("feffffffffffffff7f"), "too much work");
  const TestCodec endless = record_of(R"({"name":"a","type":"R","default":{}})");
  EXPECT_HAS(endless.decode(""), "levels deep");
  EXPECT_HAS(endless.encode("{}"), "levels deep");
  const TestCodec twins = record_of(R"({"name":"a","type":["R",
      {"type":"record","name":"S","fields":[{"name":"a","type":["R","S"]}]}]})");
  EXPECT_HAS(twins.encode(repeated(R"({"a":)", 30) + "1" + repeated("}", 30)), "too much work");
}

TEST(Avro, OddDataIsShownWithANote) {
  const TestCodec codec = record_of(R"({"name":"s","type":"string"})");
  EXPECT_EQ(codec.decode("02610000000000000100"),
            R"({"s":"a"} # 8 bytes follow the Avro value: the number 256)");
  EXPECT_EQ(codec.decode("02610000"), R"({"s":"a"} # 2 bytes follow the Avro value: 00 00)");
  EXPECT_EQ(codec.decode("0461e9"), R"({"s":"a�"} # field "s": the string is not UTF-8)");
}

TEST(Avro, ASchemaMayNestDeeperThanAValue) {
  avro_of(repeated(R"(["null",{"type":"array","items":)", 100) + R"("int")" + repeated("}]", 100))
      .expect_pair("null", "00");
}

}  // namespace
}  // namespace moldau::registry
