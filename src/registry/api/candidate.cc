#include "registry/api/candidate.h"

#include <fmt/format.h>

#include "base/quote.h"
#include "formats/avro/normal_form.h"
#include "formats/codec/json_text.h"
#include "formats/compatibility.h"
#include "formats/compile.h"
#include "formats/protobuf/forms.h"
#include "registry/api/handlers.h"

namespace moldau::registry {
namespace {

constexpr size_t kMaxAnnotationBytes = 256 << 10;
constexpr size_t kMaxComparedBytes = 256 << 20;  // of both schemas, over all versions of a transitive level

std::unexpected<Refusal> invalid_schema(std::string_view why) {
  return refuse(Code::kInvalidSchema, fmt::format("Invalid schema: {}", why));
}

Refusable<void> as_schema_refusal(const Status& checked) {
  if (checked) return {};
  return invalid_schema(checked.error().message);
}

// Version -1 means the latest one.
Refusable<void> resolve_reference(const ApiCall& call, Reference& reference, Deleted deleted) {
  TRY_ASSIGN(reference.subject, read_subject(reference.subject));
  const Version* named = call.store.version(reference.subject, reference.version, deleted);
  if (!named || !call.may_read(*named)) TRY(call.require_read(reference.subject));
  if (reference.name.size() > kMaxSubjectLength)
    return invalid_schema(fmt::format("the name of a reference has at most {} bytes", kMaxSubjectLength));
  if (reference.version == -1)
    if (const Versions all = call.store.versions_of(reference.subject, Deleted::kLeftOut); !all.empty())
      reference.version = all.back()->number;
  if (call.store.version(reference.subject, reference.version, deleted)) return {};
  return invalid_schema(fmt::format("No schema reference found for subject {} and version {}",
                                    quote(reference.subject), reference.version));
}

Refusable<Schema> read_request_schema(const ApiCall& call) {
  const json::Value* text = json::find(&call.body, "schema");
  if (!text || text->is_null() || *text == "") return refuse(Code::kInvalidSchema, "Empty schema");
  auto schema = read_schema_members(call.body);
  if (!schema) return invalid_schema(schema.error().message);
  if (schema->text.size() > kMaxSchemaBytes ||
      schema->metadata.size() + schema->rule_set.size() > kMaxAnnotationBytes)
    return refuse(Code::kSchemaTooLarge,
                  fmt::format("Schema is too large. It may have {} MiB, and its metadata and rules {} KiB.",
                              kMaxSchemaBytes >> 20, kMaxAnnotationBytes >> 10));
  if (schema->references.size() > kMaxSchemaReferences)
    return invalid_schema(fmt::format("it has more than {} references", kMaxSchemaReferences));
  // Positions in errors refer to the text as it was sent, so only valid JSON is compacted.
  if (schema->type != SchemaType::kProtobuf)
    if (auto document = read_schema_json(schema->text)) schema->text = std::move(document->compact);
  return *std::move(schema);
}

size_t bytes_of_source(const SchemaSource& source) {
  size_t bytes = source.root.text.size();
  for (const SchemaText& reference : source.references) bytes += reference.text.size();
  return bytes;
}

}  // namespace

Refusable<Candidate> Candidate::read(const ApiCall& call) {
  TRY_ASSIGN(Schema schema, read_request_schema(call));
  const bool allows_deleted = call.flag("deleted") || mode_in_force(call.store, call.subject) == "IMPORT";
  for (Reference& reference : schema.references)
    TRY(resolve_reference(call, reference, allows_deleted ? Deleted::kIncluded : Deleted::kLeftOut));
  auto source = source_of(call.store, schema);
  if (!source) return invalid_schema(source.error().message);
  // Only the request says that its sender normalizes.
  if (schema.type == SchemaType::kProtobuf && call.flag("normalize"))
    schema.text = source->root.text = proto::without_entry_positions(*source);
  schema.fingerprint = fingerprint_of(schema);
  return Candidate(call.store, std::move(schema), *std::move(source),
                   call.flag("normalize") || normalizes(call.store, call.subject));
}

Schema Candidate::to_store() const {
  Schema stored = schema_;
  if (stored.type == SchemaType::kProtobuf) stored.text = proto::form_to_store(source_);
  return stored;
}

Refusable<void> Candidate::check(const Versions& older) const {
  const Status checked = check_new_schema(source_);
  if (checked || older.empty()) return as_schema_refusal(checked);
  const auto latest = source_of(*store_, *older.back()->schema);
  return latest && !check_new_schema(*latest) ? check_leniently() : as_schema_refusal(checked);
}

Refusable<void> Candidate::check_leniently() const {
  // A codec needs a message, but a file may declare only enums.
  if (schema_.type == SchemaType::kProtobuf) return as_schema_refusal(check_new_schema(source_));
  const auto codec = compile_schema(source_);
  return as_schema_refusal(codec ? Status() : std::unexpected(codec.error()));
}

bool Candidate::has_content_of(const Schema& stored) const {
  if (stored.fingerprint != schema_.fingerprint) return false;
  if (schema_.type != SchemaType::kProtobuf || stored.text == schema_.text) return true;
  const auto order = ignores_order_ ? proto::FieldOrder::kIgnored : proto::FieldOrder::kCounts;
  if (!protobuf_form_) protobuf_form_ = proto::normal_form(source_, order).value_or("");
  SchemaSource other = source_;  // an equal fingerprint means equal references
  other.root.text = stored.text;
  const Result<std::string> form = proto::normal_form(other, order);
  return form && *form == *protobuf_form_;
}

bool Candidate::is_same_as(const Schema& stored) const {
  return stored.metadata == schema_.metadata && stored.rule_set == schema_.rule_set && has_content_of(stored);
}

// Java's serializer sends one schema with all types written out, also if the subject's version refers to some of them.
bool Candidate::inlines_references_of(const Schema& stored) const {
  if (schema_.type != SchemaType::kAvro || stored.type != SchemaType::kAvro || !schema_.references.empty() ||
      stored.references.empty())
    return false;
  const auto source = source_of(*store_, stored);
  const auto form = source ? avro::normal_form(*source) : std::unexpected(source.error());
  return form && fingerprint_of({.text = *form}) == schema_.fingerprint;
}

const Version* Candidate::find_in(const Versions& versions) const {
  for (const auto matches : {&Candidate::has_content_of, &Candidate::inlines_references_of}) {
    for (size_t i = versions.size(); i-- > 0;) {
      const Schema& stored = *versions[i]->schema;
      if ((schema_.metadata.empty() || schema_.metadata == stored.metadata) &&
          (schema_.rule_set.empty() || schema_.rule_set == stored.rule_set) && (this->*matches)(stored))
        return versions[i];
    }
  }
  return nullptr;
}

void Candidate::inherit_from(const Version& previous) {
  if (schema_.metadata.empty()) schema_.metadata = previous.schema->metadata;
  if (schema_.rule_set.empty()) schema_.rule_set = previous.schema->rule_set;
}

std::optional<int32_t> Candidate::known_id() const {
  for (const int32_t id : store_->ids_with(schema_.fingerprint)) {
    const Schema& stored = *store_->first_with_id(id)->schema;
    if (is_same_as(stored) && !store_->is_ambiguous(id)) return id;
  }
  return std::nullopt;
}

std::vector<std::string> Candidate::conflicts_with(const Versions& older, std::string_view level) const {
  size_t compared_bytes = 0;
  const auto compare = [&](const Version& version) -> Result<Findings> {
    TRY_ASSIGN(const SchemaSource source, source_of(*store_, *version.schema));
    compared_bytes += bytes_of_source(source) + bytes_of_source(source_);
    if (compared_bytes > kMaxComparedBytes) return invalid_request("the subject has too many large versions");
    return check_compatibility(source_, source, direction_of(level));
  };
  std::vector<std::string> conflicts;
  for (size_t i = 0; i < versions_to_compare(level, older.size()) && conflicts.empty(); ++i) {
    const Version& version = *older[older.size() - 1 - i];
    const Result<Findings> findings = compare(version);
    conflicts = findings ? findings->lines(Findings::Severity::kError)
                         : std::vector{"it cannot be compared: " + findings.error().message};
    for (std::string& line : conflicts) line.insert(0, fmt::format("version {}: ", version.number));
  }
  return conflicts;
}

}  // namespace moldau::registry
