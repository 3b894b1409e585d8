#include "formats/compatibility.h"

#include <algorithm>

#include "formats/avro/comparison.h"
#include "formats/avro/strict_check.h"
#include "formats/json/comparison.h"
#include "formats/json/strict_check.h"
#include "formats/protobuf/comparison.h"

namespace moldau::registry {
namespace {

Result<std::unique_ptr<json_schema::Schema>> parse_strictly(const SchemaSource& source) {
  TRY_ASSIGN(auto schema, json_schema::parse_schema(source));
  TRY(json_schema::check_strictly(*schema));
  return schema;
}

Result<Findings> compare_sources(const SchemaSource& reader, const SchemaSource& writer, Roles roles) {
  if (reader.type == SchemaType::kProtobuf) return proto::compare(reader, writer, roles);
  if (reader.type == SchemaType::kAvro) {
    TRY_ASSIGN(const auto reads, avro::parse_schema(reader));
    TRY_ASSIGN(const auto writes, avro::parse_schema(writer));
    return avro::compare(*reads, *writes, roles);
  }
  TRY_ASSIGN(const auto reads, parse_strictly(reader));
  TRY_ASSIGN(const auto writes, parse_strictly(writer));
  return json_schema::compare(*reads, *writes, roles);
}

}  // namespace

Compatibility direction_of(std::string_view level) {
  if (level.starts_with("BACKWARD")) return Compatibility::kBackward;
  return level.starts_with("FORWARD") ? Compatibility::kForward : Compatibility::kFull;
}

size_t versions_to_compare(std::string_view level, size_t versions) {
  if (level == "NONE") return 0;
  return level.ends_with("_TRANSITIVE") ? versions : std::min<size_t>(versions, 1);
}

Status check_new_schema(const SchemaSource& source) {
  TRY(check_source_size(source));
  if (source.type == SchemaType::kProtobuf) return proto::check_files(source);
  if (source.type == SchemaType::kJson) {
    TRY(parse_strictly(source));
    return {};
  }
  TRY_ASSIGN(const auto schema, avro::parse_schema(source));
  return avro::check_strictly(*schema);
}

Result<Findings> check_compatibility(const SchemaSource& newer, const SchemaSource& older,
                                     Compatibility level) {
  TRY(check_source_size(newer));
  TRY(check_source_size(older));
  if (newer.type != older.type)
    return Findings(Findings::Severity::kError, "the schemas have different formats");
  constexpr std::string_view kNewer = "the new schema";
  constexpr std::string_view kOlder = "the old schema";
  Findings findings;
  if (level != Compatibility::kForward) {
    TRY_ASSIGN(findings, compare_sources(newer, older, {.reader = kNewer, .writer = kOlder}));
  }
  if (level != Compatibility::kBackward) {
    TRY_ASSIGN(const Findings forward, compare_sources(older, newer, {.reader = kOlder, .writer = kNewer}));
    findings.add(forward);
  }
  return findings;
}

}  // namespace moldau::registry
