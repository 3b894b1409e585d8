#include "formats/json/schema_pair.h"

#include <algorithm>

#include "formats/json/validator.h"

namespace moldau::registry::json_schema {
namespace {

using json::find;
using json::Value;

constexpr std::string_view kAnnotations[] = {"$anchor",    "$comment",    "$defs",    "$id",
                                             "$ref",       "$schema",     "default",  "definitions",
                                             "deprecated", "description", "examples", "title"};

// It may allow more than the object's schema does, because patterns are not matched.
const Value& schema_of_member(const Value& object, std::string_view name) {
  static const Value kAnything(true);
  if (const Value* named = find(find(&object, "properties"), name)) return *named;
  const Value* others = find(&object, "additionalProperties");
  return others && !find(&object, "patternProperties") ? *others : kAnything;
}

}  // namespace

const Value* target_of(const Schema& schema, const Value& node) {
  const auto found = schema.references.find(&node);
  return found == schema.references.end() ? nullptr : found->second.target;
}

bool is_only_reference(const Schema& schema, const Value& node) {
  const auto found = schema.references.find(&node);
  if (found == schema.references.end()) return false;
  return found->second.hides_siblings || std::ranges::all_of(members_of(&node), [](const auto& member) {
           return std::ranges::binary_search(kAnnotations, std::string_view(member.key()));
         });
}

std::optional<std::vector<const Value*>> listed_values(const Value& node, Types types) {
  const Value* constant = find(&node, "const");
  const Value* choices = find(&node, "enum");
  if (!constant && !choices) return std::nullopt;
  std::vector<const Value*> values;
  for (const Value& value : constant ? std::span(constant, 1) : json::elements(choices))
    if ((type_of(value) & types) != 0) values.push_back(&value);
  return values;
}

bool SchemaPair::holds_one_level_deeper(const auto& question) {
  bool holds = false;
  const Status status = traversal_.descend({}, [&] {
    holds = question();
    return Status();
  });
  return status && holds;
}

bool SchemaPair::are_same(const Value* reader, const Value* writer) {
  Seen seen;
  return reader && writer ? are_same_values(*reader, *writer, seen) : reader == writer;
}

bool SchemaPair::are_same_values(const Value& reader, const Value& writer, Seen& seen) {
  return holds_one_level_deeper([&] {
    if (reader.is_object() && writer.is_object()) return are_same_objects(reader, writer, seen);
    if (reader.is_array() && writer.is_array())
      return std::ranges::equal(
          reader.get_array(), writer.get_array(),
          [&](const Value& one, const Value& other) { return are_same_values(one, other, seen); });
    return traversal_.spend_on_bytes(json::as_string(&reader).value_or("").size()) && reader == writer;
  });
}

bool SchemaPair::are_same_objects(const Value& reader, const Value& writer, Seen& seen) {
  if (reader.get_object().size() != writer.get_object().size()) return false;
  for (const auto& member : members_of(&reader)) {
    const Value* other = find(&writer, member.key());
    if (!other || !traversal_.spend_on_bytes(member.key().size()) ||
        !are_same_values(member.value(), *other, seen))
      return false;
  }
  const Value* reader_target = target_of(reader_, reader);
  const Value* writer_target = target_of(writer_, writer);
  if (!reader_target || !writer_target) return reader_target == writer_target;
  if (is_only_reference(reader_, reader) != is_only_reference(writer_, writer))
    return false;  // the drafts differ
  return !seen.emplace(reader_target, writer_target).second ||
         are_same_values(*reader_target, *writer_target, seen);
}

bool SchemaPair::are_disjoint(const Value& reader, const Value& writer, Types types) {
  return holds_one_level_deeper([&] {
    if (is_only_reference(reader_, reader)) return are_disjoint(*target_of(reader_, reader), writer, types);
    if (is_only_reference(writer_, writer)) return are_disjoint(reader, *target_of(writer_, writer), types);
    return are_disjoint_nodes(reader, writer, types & declared_types(reader) & declared_types(writer));
  });
}

bool SchemaPair::are_disjoint_nodes(const Value& reader, const Value& writer, Types types) {
  if (types == 0) return true;
  if (!traversal_.spend(json::elements(find(&writer, "enum")).size())) return false;
  if (const auto values = listed_values(writer, types))
    return std::ranges::all_of(
        *values, [&](const Value* value) { return surely_refuses(reader_, reader, *value, traversal_); });
  return types == kObjects && are_disjoint_objects(reader, writer);
}

bool SchemaPair::are_disjoint_objects(const Value& reader, const Value& writer) {
  for (const Value* required : {find(&writer, "required"), find(&reader, "required")}) {
    for (const Value& name : json::elements(required)) {
      if (!traversal_.spend_on_bytes(name.get_string().size())) return false;
      const std::string_view member = name.get_string();
      if (are_disjoint(schema_of_member(reader, member), schema_of_member(writer, member), kAllTypes))
        return true;
    }
  }
  return false;
}

}  // namespace moldau::registry::json_schema
