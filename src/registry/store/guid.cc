#include "registry/store/guid.h"

#include <openssl/evp.h>

#include <algorithm>
#include <set>

#include "base/reader.h"
#include "base/writer.h"
#include "formats/codec/json_text.h"

namespace moldau::registry {
namespace {

// A string, the strings of an array in order, or the names and values of an object. The objects of a Schema are sorted already.
void add_texts(Writer& out, const json::Value* value) {
  out.text(json::as_string(value).value_or(""));
  std::set<std::string_view> sorted;
  for (const json::Value& element : json::elements(value))
    sorted.insert(json::as_string(&element).value_or(""));
  for (const std::string_view text : sorted) out.text(text);
  if (!value || !value->is_object()) return;
  for (const auto& member : value->get_object()) {
    out.text(member.key());
    add_texts(out, &member.value());
  }
}

void add_rules(Writer& out, const json::Value& rules) {
  for (const std::string_view list : {"migrationRules", "domainRules", "encodingRules"})
    for (const json::Value& rule : json::elements(json::find(&rules, list))) {
      for (const std::string_view name :
           {"name", "doc", "kind", "mode", "type", "tags", "params", "expr", "onSuccess", "onFailure"})
        add_texts(out, json::find(&rule, name));
      if (is_true(json::find(&rule, "disabled"))) out.u8(1);
    }
  add_texts(out, json::find(&rules, "enableAt"));
}

}  // namespace

Uuid guid_of(const Schema& schema) {
  Writer out;
  out.text(schema.text);
  for (const Reference& reference : schema.references) {
    out.text(reference.name + reference.subject);
    out.i32(reference.version);
  }
  if (!schema.metadata.empty()) {
    const json::Value metadata = json::parse(schema.metadata).value_or(nullptr);
    out.u8(1);
    for (const std::string_view name : {"tags", "properties", "sensitive"})
      add_texts(out, json::find(&metadata, name));
  }
  if (!schema.rule_set.empty()) {
    out.u8(1);
    add_rules(out, json::parse(schema.rule_set).value_or(nullptr));
  }
  const std::string input = out.take();
  std::array<uint8_t, EVP_MAX_MD_SIZE> digest{};
  EVP_Digest(input.data(), input.size(), digest.data(), nullptr, EVP_md5(), nullptr);
  return Reader(digest).uuid();
}

}  // namespace moldau::registry
