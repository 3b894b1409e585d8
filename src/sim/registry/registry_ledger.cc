#include "sim/registry/registry_ledger.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace moldau::sim {
namespace {

std::string text_in(const json::Value& object, std::string_view name) {
  return std::string(json::as_string(json::find(&object, name)).value_or(""));
}

int32_t number_in(const json::Value& object, std::string_view name) {
  return json::as_integer<int32_t>(json::find(&object, name)).value_or(0);
}

std::string content_of(const json::Value& schema) {
  const json::Value* references = json::find(&schema, "references");
  return text_in(schema, "schema") + (references ? json::serialize(*references) : "");
}

bool is_deleted_version(const json::Value& version) {
  return json::find(&version, "deleted") != nullptr;
}

}  // namespace

std::string numbered_schema(int number, bool is_text) {
  return fmt::format(R"({{"type":"record","name":"R","doc":"{}","fields":[{{"name":"v","type":"{}"}}]}})",
                     number, is_text ? "string" : "int");
}

void RegistryLedger::note_id(int32_t id, const json::Value& schema) {
  const std::string content = content_of(schema);
  if (const std::string& first = by_id_.emplace(id, content).first->second; first != content)
    report_.violate("registry: id", fmt::format("id {} named {}, and now names {}", id, first, content));
}

void RegistryLedger::on_registered(std::string_view subject, const json::Value& request,
                                   const json::Value& response) {
  note_id(number_in(response, "id"), request);
  if (subject != kKeptSubject) return;
  const auto [known, is_new] = kept_.emplace(content_of(request), json::serialize(response));
  if (is_new) kept_ids_.push_back(number_in(response, "id"));
  if (known->second != json::serialize(response))
    report_.violate("registry: once", fmt::format("{} got {}, and now {}", known->first, known->second,
                                                  json::serialize(response)));
}

void RegistryLedger::on_lookup(int32_t id, const json::Value* found) {
  if (found) return note_id(id, *found);
  report_.violate("registry: missing", fmt::format("id {} is not found", id));
}

void RegistryLedger::on_listing(const json::Value& versions, size_t kept_before) {
  std::set<int32_t> ids;
  std::set<std::pair<std::string, std::string>> contents;
  std::map<std::string, bool> is_text;
  for (const json::Value& version : json::elements(&versions)) {
    note_id(number_in(version, "id"), version);
    if (is_deleted_version(version)) continue;
    const std::string subject = text_in(version, "subject");
    if (subject == kKeptSubject) ids.insert(number_in(version, "id"));
    if (!contents.emplace(subject, content_of(version)).second)
      report_.violate("registry: once", fmt::format("{} has {} twice", subject, content_of(version)));
    const bool has_text = text_in(version, "schema").contains("string");
    if (is_text.emplace(subject, has_text).first->second != has_text)
      report_.violate("registry: level", fmt::format("version {} of {} is incompatible",
                                                     number_in(version, "version"), subject));
  }
  for (const int32_t id : std::span(kept_ids_).first(kept_before))
    if (!ids.contains(id)) report_.violate("registry: missing", fmt::format("id {} is not listed", id));
  check_references(versions);
}

void RegistryLedger::check_references(const json::Value& versions) {
  const auto all = json::elements(&versions);
  for (const json::Value& version : all)
    for (const json::Value& reference : json::elements(json::find(&version, "references")))
      if (std::ranges::none_of(all, [&](const json::Value& target) {
            return text_in(target, "subject") == text_in(reference, "subject") &&
                   number_in(target, "version") == number_in(reference, "version") &&
                   (!is_deleted_version(target) || is_deleted_version(version));
          }))
        report_.violate("registry: reference", json::serialize(version) + " has lost its reference");
}

}  // namespace moldau::sim
