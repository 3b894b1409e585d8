#include "formats/json/schema.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <set>

#include "base/quote.h"
#include "formats/codec/json_text.h"

namespace moldau::registry::json_schema {
namespace {

constexpr size_t kMaxUriBytes = 512;
constexpr size_t kMaxSubschemas = 50'000;

// Keywords whose value is a schema or an array of schemas, and those whose value is an object of schemas.
constexpr std::string_view kSchemaKeywords[] = {"additionalItems",
                                                "additionalProperties",
                                                "allOf",
                                                "anyOf",
                                                "contains",
                                                "else",
                                                "if",
                                                "items",
                                                "not",
                                                "oneOf",
                                                "prefixItems",
                                                "propertyNames",
                                                "then",
                                                "unevaluatedItems",
                                                "unevaluatedProperties"};
constexpr std::string_view kSchemaMapKeywords[] = {
    "$defs", "definitions", "dependencies", "dependentSchemas", "patternProperties", "properties"};

struct Uri {
  explicit Uri(std::string_view text)
      : document(text.substr(0, text.find('#'))),
        fragment(text.substr(std::min(text.size(), document.size() + 1))) {}
  std::string_view document;
  std::string_view fragment;
};

// As in RFC 3986, but the base may be relative too: the name of a reference is often a file name.
std::string resolve_uri(std::string_view base, std::string_view relative) {
  if (relative.empty()) return std::string(base);
  if (relative.find(':') < relative.find('/')) return std::string(relative);
  size_t kept = base.rfind('/') + 1;
  if (relative.starts_with('/')) kept = base.contains("://") ? base.find('/', base.find("://") + 3) : 0;
  const std::string joined = std::string(base.substr(0, kept)).append(relative);
  std::vector<absl::string_view> segments;
  for (const absl::string_view segment : absl::StrSplit(joined, '/')) {
    if (segment == ".." && !segments.empty() && segments.back() != "..")
      segments.pop_back();
    else if (segment != ".")
      segments.push_back(segment);
  }
  return absl::StrJoin(segments, "/");
}

std::string decode_fragment(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const bool escape =
        text.size() > 2 && text[0] == '%' && absl::ascii_isxdigit(text[1]) && absl::ascii_isxdigit(text[2]);
    out += escape ? absl::HexStringToBytes({&text[1], 2})[0] : text[0];
    text.remove_prefix(escape ? 3 : 1);
  }
  return out;
}

std::optional<std::string_view> text_of(const json::Value& node, std::string_view keyword) {
  return json::as_string(json::find(&node, keyword));
}

class Indexer {
 public:
  explicit Indexer(Schema& schema) : schema_(schema) {}

  Status run(const SchemaSource& source) {
    TRY(add_document(source.root));
    for (const SchemaText& reference : source.references)
      if (const Status added = add_document(reference); !added)
        return invalid_request(fmt::format("reference {}: {}", quote(reference.name), added.error().message));
    for (; !unresolved_.empty(); unresolved_.pop_front()) {
      const Place& from = unresolved_.front();
      const Place target = find_target(from);
      schema_.references[from.node] = {target.node, from.draft.contains("/draft-0")};
      TRY(index(target));  // a pointer may lead below an unknown keyword
    }
    return {};
  }

 private:
  struct Place {
    const json::Value* node = nullptr;
    std::string base;
    std::string_view draft;  // the value of $schema

    Place at(const json::Value* other) const { return {other, base, draft}; }
  };

  Status add_document(const SchemaText& text) {
    TRY_ASSIGN(JsonDocument document, read_schema_json(text.text));
    if (!document.value.is_object() && !document.value.is_bool())
      return invalid_request("it must be an object or a boolean");
    Place place{&schema_.documents.emplace_back(std::move(document.value)),
                resolve_uri("", Uri(text.name).document)};
    const std::string name = place.base;
    TRY(index(place));
    TRY(identify(place));
    named_.emplace(name, place);
    return {};
  }

  // Applies the node's $schema and $id to `place`, and records the node's names.
  Status identify(Place& place) {
    place.draft = text_of(*place.node, "$schema").value_or(place.draft).substr(0, kMaxUriBytes);
    const Uri id(text_of(*place.node, place.draft.contains("/draft-04") ? "id" : "$id").value_or(""));
    place.base = resolve_uri(place.base, id.document);
    if (place.base.size() > kMaxUriBytes)
      return invalid_request(fmt::format("an $id exceeds {} bytes", kMaxUriBytes));
    if (!id.document.empty()) named_.emplace(place.base, place);
    if (const std::string_view anchor = text_of(*place.node, "$anchor").value_or(id.fragment);
        !anchor.empty())
      named_.emplace(fmt::format("{}#{}", place.base, anchor), place);
    return {};
  }

  Status index(Place place) {
    if (!place.node || !place.node->is_object() || !indexed_.insert(place.node).second) return {};
    if (indexed_.size() > kMaxSubschemas)
      return invalid_request(fmt::format("it has more than {} subschemas", kMaxSubschemas));
    schema_.subschemas.push_back(place.node);
    TRY(identify(place));
    if (text_of(*place.node, "$ref")) unresolved_.push_back(place);
    return index_children(place);
  }

  Status index_children(const Place& place) {
    for (const std::string_view keyword : kSchemaKeywords) {
      const json::Value* child = json::find(place.node, keyword);
      if (child) TRY(index(place.at(child)));
      for (const json::Value& element : json::elements(child)) TRY(index(place.at(&element)));
    }
    for (const std::string_view keyword : kSchemaMapKeywords) {
      for (const auto& member : members_of(json::find(place.node, keyword))) {
        TRY(index(place.at(&member.value())));
      }
    }
    return {};
  }

  Place find_named(const std::string& name) const {
    const auto found = named_.find(name);
    return found == named_.end() ? Place() : found->second;
  }

  Place find_target(const Place& from) const {
    const Uri uri(*text_of(*from.node, "$ref"));
    Place document = find_named(resolve_uri(from.base, uri.document));
    if (!document.node)
      document = find_named(resolve_uri("", uri.document));  // a reference is named as its $ref is written
    if (!document.node || uri.fragment.empty()) return document;
    if (!uri.fragment.starts_with('/')) return find_named(fmt::format("{}#{}", document.base, uri.fragment));
    std::error_code not_found;
    return document.at(document.node->find_pointer(decode_fragment(uri.fragment), not_found));
  }

  Schema& schema_;
  std::map<std::string, Place> named_;
  std::set<const json::Value*> indexed_;
  std::deque<Place> unresolved_;
};

}  // namespace

Result<std::unique_ptr<Schema>> parse_schema(const SchemaSource& source) {
  auto schema = std::make_unique<Schema>();
  if (const Status indexed = Indexer(*schema).run(source); !indexed)
    return invalid_request("invalid JSON Schema: " + indexed.error().message);
  return schema;
}

Items::Items(const json::Value& node) : rest(json::find(&node, "items")) {
  const bool is_old_tuple = rest && rest->is_array();  // before 2020-12
  prefix = json::elements(is_old_tuple ? rest : json::find(&node, "prefixItems"));
  if (is_old_tuple) rest = json::find(&node, "additionalItems");
}

std::span<const json::Object::value_type> members_of(const json::Value* object) {
  if (!object || !object->is_object()) return {};
  return {object->get_object().begin(), object->get_object().size()};
}

}  // namespace moldau::registry::json_schema
