#include "formats/avro/schema.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/quote.h"
#include "formats/codec/decimal.h"
#include "formats/codec/json_text.h"

namespace moldau::registry::avro {
namespace {

constexpr size_t kMaxTypes = 50'000;
constexpr size_t kMaxNameBytes = 512;

constexpr std::pair<std::string_view, Kind> kKindNames[] = {
    {"null", Kind::kNull},    {"boolean", Kind::kBoolean}, {"int", Kind::kInt},
    {"long", Kind::kLong},    {"float", Kind::kFloat},     {"double", Kind::kDouble},
    {"bytes", Kind::kBytes},  {"string", Kind::kString},   {"record", Kind::kRecord},
    {"error", Kind::kRecord}, {"enum", Kind::kEnum},       {"fixed", Kind::kFixed},
    {"array", Kind::kArray},  {"map", Kind::kMap}};

struct LogicalRule {
  std::string_view name;
  Kind kind;
  Logical logical;
  int scale = 0;
  size_t size = 0;
};
constexpr LogicalRule kLogicalRules[] = {
    {"big-decimal", Kind::kBytes, Logical::kBigDecimal},
    {"uuid", Kind::kString, Logical::kUuid},
    {"uuid", Kind::kFixed, Logical::kUuid, 0, 16},
    {"duration", Kind::kFixed, Logical::kDuration, 0, 12},
    {"date", Kind::kInt, Logical::kDate},
    {"time-millis", Kind::kInt, Logical::kTime, 3},
    {"time-micros", Kind::kLong, Logical::kTime, 6},
    {"timestamp-millis", Kind::kLong, Logical::kTimestamp, 3},
    {"timestamp-micros", Kind::kLong, Logical::kTimestamp, 6},
    {"timestamp-nanos", Kind::kLong, Logical::kTimestamp, 9},
    {"local-timestamp-millis", Kind::kLong, Logical::kLocalTimestamp, 3},
    {"local-timestamp-micros", Kind::kLong, Logical::kLocalTimestamp, 6},
    {"local-timestamp-nanos", Kind::kLong, Logical::kLocalTimestamp, 9},
};

std::optional<std::string_view> attribute(const json::Value& node, std::string_view name) {
  return json::as_string(json::find(&node, name));
}

// The specification says to ignore a logical type that is unknown or invalid.
void set_logical_type(Type& type, const json::Value& node) {
  const auto name = attribute(node, "logicalType");
  for (const LogicalRule& rule : kLogicalRules) {
    if (name != rule.name || type.kind != rule.kind || type.size != rule.size) continue;
    type.logical = rule.logical;
    type.scale = rule.scale;
  }
  if (name != "decimal" || (type.kind != Kind::kBytes && type.size == 0)) return;
  type.precision = json::as_integer<int>(json::find(&node, "precision")).value_or(0);
  type.scale = json::as_integer<int>(json::find(&node, "scale")).value_or(0);
  if (type.precision > 0 && type.scale >= 0 && type.scale <= std::min(type.precision, kMaxDecimalDigits))
    type.logical = Logical::kDecimal;
}

Result<std::string> full_name(std::string_view name, std::string_view space) {
  if (name.empty() || name.size() + space.size() > kMaxNameBytes)
    return invalid_request(
        fmt::format("a type's name must have 1 to {} bytes: {}", kMaxNameBytes, quote(name)));
  // The decoder looks for the names of branches in JSON text, so they must need no escapes.
  for (const std::string_view part : {name, space})
    if (json_string(part).contains('\\')) return invalid_request(quote(part) + " is not a valid name");
  if (name.starts_with('.')) return std::string(name.substr(1));
  return name.contains('.') || space.empty() ? std::string(name) : fmt::format("{}.{}", space, name);
}

std::unexpected<Error> lacks(const Type& type, std::string_view what) {
  return invalid_request(fmt::format("{} needs {}", quote(type.name), what));
}

Status parse_symbols(Type& type, const json::Value* symbols) {
  if (!symbols || !symbols->is_array()) return lacks(type, "an array \"symbols\"");
  for (const json::Value& symbol : symbols->get_array()) {
    if (!symbol.is_string()) return lacks(type, "strings as symbols");
    type.members.push_back({.name = std::string(symbol.get_string())});
  }
  return {};
}

Status parse_size(Type& type, const json::Value* node) {
  const auto size = json::as_integer<size_t>(node);
  if (!size || *size > kMaxValueBytes)
    return lacks(type, fmt::format("a \"size\" of 0 to {}", kMaxValueBytes));
  type.size = *size;
  return {};
}

void name_branches(Type& type) {
  std::map<Shape, int> counts;
  for (const Member& branch : type.members) ++counts[branch.type->shape()];
  for (Member& branch : type.members) {
    branch.name = branch.type->name;
    branch.ambiguous = counts[branch.type->shape()] > 1;
  }
}

Status index_members(Type& type) {
  for (const Member& member : type.members)
    if (!type.positions.emplace(member.name, type.positions.size()).second)
      return invalid_request(fmt::format("{} has {} twice", quote(type.name), quote(member.name)));
  return {};
}

// Names are resolved last, so references may come in any order.
class SchemaParser {
 public:
  explicit SchemaParser(Schema& schema) : schema_(schema) {}

  Status run(const SchemaSource& source) {
    TRY_ASSIGN(schema_.root, parse_document(source.root.text));
    for (const SchemaText& reference : source.references)
      if (const auto parsed = parse_document(reference.text); !parsed)
        return invalid_request(
            fmt::format("reference {}: {}", quote(reference.name), parsed.error().message));
    for (Type& type : schema_.types) {
      for (Member& member : type.members) TRY(resolve(member.type));
      if (type.kind == Kind::kUnion) name_branches(type);
      TRY(index_members(type));
    }
    return resolve(schema_.root);
  }

 private:
  Result<const Type*> parse_document(std::string_view text) {
    TRY_ASSIGN(JsonDocument document, read_schema_json(text));
    names_in_document_.clear();
    return parse(schema_.documents.emplace_back(std::move(document.value)), "");
  }

  Result<const Type*> parse(const json::Value& node, std::string_view space) {
    if (schema_.types.size() >= kMaxTypes)
      return invalid_request(fmt::format("it has more than {} types", kMaxTypes));
    Type& type = schema_.types.emplace_back();
    if (node.is_array()) {
      TRY(parse_branches(type, node.get_array(), space));
      return &type;
    }
    const auto name = node.is_object() ? attribute(node, "type") : json::as_string(&node);
    if (!name) return invalid_request("a type must be a name, an array, or an object with a string \"type\"");
    const auto* known = std::ranges::find(kKindNames, *name, &std::pair<std::string_view, Kind>::first);
    if (known == std::end(kKindNames) || (node.is_string() && known->second > Kind::kString)) {
      TRY_ASSIGN(type.name, full_name(*name, space));
      unresolved_[&type] = *name;
      return &type;
    }
    type.kind = known->second;
    type.name = *name;
    type.definition = &node;
    TRY(parse_attributes(type, node, space));
    set_logical_type(type, node);
    return &type;
  }

  Status parse_attributes(Type& type, const json::Value& node, std::string_view space) {
    switch (type.kind) {
      case Kind::kRecord:
        TRY(define(type, node, space));
        return parse_fields(type, json::find(&node, "fields"));
      case Kind::kEnum:
        TRY(define(type, node, space));
        return parse_symbols(type, json::find(&node, "symbols"));
      case Kind::kFixed: TRY(define(type, node, space)); return parse_size(type, json::find(&node, "size"));
      case Kind::kArray: return parse_member(type, node, "items", space);
      case Kind::kMap: return parse_member(type, node, "values", space);
      default: return {};
    }
  }

  // Clients inline a referenced type into the schema that uses it, so two documents may define one name.
  Status define(Type& type, const json::Value& node, std::string_view space) {
    TRY_ASSIGN(type.name,
               full_name(attribute(node, "name").value_or(""), attribute(node, "namespace").value_or(space)));
    if (!names_in_document_.insert(type.name).second)
      return invalid_request(quote(type.name) + " is defined twice");
    named_.emplace(type.name, &type);
    return {};
  }

  Status parse_member(Type& type, const json::Value& node, std::string_view key, std::string_view space) {
    const json::Value* member = json::find(&node, key);
    if (!member) return lacks(type, quote(key));
    TRY_ASSIGN(type.members.emplace_back().type, parse(*member, space));
    return {};
  }

  Status parse_fields(Type& type, const json::Value* fields) {
    if (!fields || !fields->is_array()) return lacks(type, "an array \"fields\"");
    for (const json::Value& field : fields->get_array()) {
      const auto name = attribute(field, "name");
      if (!name) return lacks(type, "a name for each field");
      if (const Status parsed = parse_member(type, field, "type", namespace_of(type.name)); !parsed)
        return invalid_request(fmt::format("field {}: {}", quote(*name), parsed.error().message));
      type.members.back().name = *name;
      type.members.back().default_value = json::find(&field, "default");
      type.members.back().aliases = json::find(&field, "aliases");
    }
    return {};
  }

  Status parse_branches(Type& type, const json::Array& branches, std::string_view space) {
    type.kind = Kind::kUnion;
    type.name = "union";
    for (const json::Value& branch : branches) {
      if (branch.is_array()) return invalid_request("a union cannot be a branch of a union");
      TRY_ASSIGN(type.members.emplace_back().type, parse(branch, space));
    }
    return {};
  }

  Status resolve(const Type*& type) const {
    const auto written = unresolved_.find(type);
    if (written == unresolved_.end()) return {};
    auto found = named_.find(type->name);
    if (found == named_.end()) found = named_.find(written->second);  // a type without a namespace
    if (found == named_.end())
      return invalid_request(fmt::format("the type {} is not defined", quote(type->name)));
    type = found->second;
    return {};
  }

  Schema& schema_;
  std::map<std::string_view, const Type*> named_;
  std::set<std::string_view> names_in_document_;
  std::map<const Type*, std::string_view> unresolved_;  // each use of a name, as it is written
};

}  // namespace

std::string_view namespace_of(std::string_view full_name) {
  return full_name.contains('.') ? full_name.substr(0, full_name.rfind('.')) : "";
}

std::string_view short_name(std::string_view full_name) {
  return full_name.substr(full_name.rfind('.') + 1);
}

Shape Type::shape() const {
  if (logical != Logical::kNone) return logical == Logical::kDuration ? Shape::kObject : Shape::kString;
  switch (kind) {
    case Kind::kNull: return Shape::kNull;
    case Kind::kBoolean: return Shape::kBoolean;
    case Kind::kInt:
    case Kind::kLong:
    case Kind::kFloat:
    case Kind::kDouble: return Shape::kNumber;
    case Kind::kBytes:
    case Kind::kString:
    case Kind::kEnum:
    case Kind::kFixed: return Shape::kString;
    case Kind::kArray: return Shape::kArray;
    default: return Shape::kObject;
  }
}

Result<std::unique_ptr<Schema>> parse_schema(const SchemaSource& source) {
  auto schema = std::make_unique<Schema>();
  if (const Status parsed = SchemaParser(*schema).run(source); !parsed)
    return invalid_request("invalid Avro schema: " + parsed.error().message);
  return schema;
}

}  // namespace moldau::registry::avro
