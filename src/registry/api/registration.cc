#include <fmt/format.h>

#include "formats/serde/schema_name.h"
#include "registry/api/candidate.h"
#include "registry/api/handlers.h"
#include "registry/store/guid.h"

namespace moldau::registry {
namespace {

// Clients write 0 or -1 for a number that they leave to the registry.
std::optional<int32_t> given_number(const ApiCall& call, std::string_view name) {
  const auto number = json::as_integer<int32_t>(json::find(&call.body, name));
  return number > 0 ? number : std::nullopt;
}

Refusable<int32_t> number_after(int32_t last, std::string_view what) {
  if (last < INT32_MAX) return last + 1;
  return refuse(Code::kNotPermitted, fmt::format("All {} are used", what));
}

Refusable<int32_t> next_version(const ApiCall& call) {
  const Versions all = call.store.versions_of(call.subject, Deleted::kIncluded);
  return number_after(all.empty() ? 0 : all.back()->number, "versions of the subject");
}

json::Value registered(const Version& version) {
  return json::Object{{"id", version.id}, {"version", version.number}, {"guid", guid_text(version.guid)}};
}

// Each version with an id has the same text and GUID, so the response for the id does not depend on which of them remain.
Version new_version(const ApiCall& call, const Candidate& candidate, int32_t number, int32_t id) {
  if (const Version* twin = call.store.first_with_id(id))
    return {call.subject, number, id, twin->schema, twin->guid};
  const auto schema = std::make_shared<const Schema>(candidate.to_store());
  return {call.subject, number, id, schema, guid_of(*schema)};
}

// Records name their schema by an id or a GUID, so neither may ever name another one.
Handled add_version(ApiCall& call, const Candidate& candidate, const Version& added) {
  if (!call.store.first_with_id(added.id) &&
      call.store.guid_of_erased(added.id).value_or(added.guid) != added.guid)
    return refuse(Code::kNotPermitted, fmt::format("Overwrite new schema with id {} is not permitted. "
                                                   "Another schema had that id, and was deleted permanently.",
                                                   added.id));
  if (const Versions namesakes = call.store.versions_with_guid(added.guid);
      !namesakes.empty() && namesakes.front()->id != added.id &&
      namesakes.front()->schema->fingerprint != candidate.schema().fingerprint)
    return refuse(Code::kNotPermitted,
                  fmt::format("The schema with id {} has the same GUID.", namesakes.front()->id));
  call.records.push_back(version_record(added));
  call.highest_id = added.id;
  return registered(added);
}

Handled import_schema(ApiCall& call, const Candidate& candidate, int32_t id) {
  TRY(call.require_administrator());
  const std::optional<int32_t> number = given_number(call, "version");
  const Versions users = call.store.versions_with_id(id, Deleted::kIncluded);
  for (const Version* user : users)
    if (!candidate.is_same_as(*user->schema))
      return refuse(Code::kNotPermitted, fmt::format("Overwrite new schema with id {} is not permitted. The "
                                                     "subject {} has another schema with that id.",
                                                     id, user->subject));
  for (const Version* user : users)
    if (user->subject == call.subject && (number ? user->number == *number : !user->is_deleted))
      return registered(*user);
  if (number && call.store.version(call.subject, *number, Deleted::kIncluded))
    return refuse(Code::kNotPermitted,
                  fmt::format("Overwrite version {} of subject {} is not permitted.", *number, call.subject));
  TRY(candidate.check_leniently());
  TRY_ASSIGN(const int32_t chosen, number ? Refusable<int32_t>(*number) : next_version(call));
  Version added = new_version(call, candidate, chosen, id);
  if (const json::Value* guid = json::find(&call.body, "guid");
      users.empty() && json::as_string(guid).value_or("") != "") {
    const std::optional<Uuid> given = parse_guid(guid->get_string());
    if (!given) return refuse(Code::kUnprocessable, "guid must have 32 hexadecimal digits.");
    added.guid = *given;
  }
  return add_version(call, candidate, added);
}

Handled add_new_version(ApiCall& call, Candidate& candidate, const Versions& live) {
  TRY(call.require(authorizer::AclOperation::kWrite));
  TRY(require_writable(call));
  TRY(candidate.check(live));
  TRY_ASSIGN(const int32_t number, next_version(call));
  if (given_number(call, "version").value_or(number) != number)
    return refuse(Code::kInvalidSchema, "Invalid schema: Version is not one more than previous version");
  const std::string level = level_in_force(call.store, call.subject);
  if (const auto conflicts = candidate.conflicts_with(live, level); !conflicts.empty())
    return refuse(
        Code::kIncompatible,
        fmt::format(
            "Schema being registered is incompatible with an earlier schema for subject \"{}\", at the "
            "level {}: {}{}",
            call.subject, level, fmt::join(conflicts, "; "),
            call.store.lacks_default_level() ? fmt::format(". {}", kLacksDefaultLevel) : ""));
  if (!live.empty()) candidate.inherit_from(*live.back());
  const std::optional<int32_t> known = candidate.known_id();
  TRY_ASSIGN(const int32_t id,
             known ? Refusable<int32_t>(*known) : number_after(call.store.highest_id(), "ids"));
  return add_version(call, candidate, new_version(call, candidate, number, id));
}

}  // namespace

Handled look_up_schema(ApiCall& call) {
  TRY_ASSIGN(const Candidate candidate, Candidate::read(call));
  const Versions all = call.store.versions_of(call.subject, call.deleted());
  if (const Version* found = candidate.find_in(all)) return describe_in_format(call, *found);
  if (all.empty()) return no_such_subject(call.subject);
  TRY(candidate.check_leniently());
  return refuse(Code::kNoSchema, "Schema not found");
}

// Without a version in the path, it gives the verdict that a registration would get.
Handled test_compatibility(ApiCall& call) {
  Versions older = call.store.versions_of(call.subject, Deleted::kLeftOut);
  if (!call.number.empty()) {
    TRY_ASSIGN(const std::optional<int32_t> number, call.version_number());
    const Version* named = number ? call.store.version(call.subject, *number, Deleted::kLeftOut) : nullptr;
    if (number && !named) return no_such_version(call.number);
    if (!older.empty()) older = {named ? named : older.back()};
  }
  TRY_ASSIGN(const Candidate candidate, Candidate::read(call));
  std::vector<std::string> conflicts;
  if (!candidate.find_in(older)) {
    TRY(candidate.check(older));
    conflicts = candidate.conflicts_with(older, level_in_force(call.store, call.subject));
  }
  json::Object response{{"is_compatible", conflicts.empty()}};
  if (call.flag("verbose")) response["messages"] = json::array_of(conflicts);
  return response;
}

// Each producer registers its schemas when it starts. If the subject has them already, that needs only the right to read it.
Handled register_schema(ApiCall& call) {
  TRY_ASSIGN(Candidate candidate, Candidate::read(call));
  const std::optional<int32_t> id = given_number(call, "id");
  const bool imports = mode_in_force(call.store, call.subject) == "IMPORT";
  const bool only_known = call.flag(kOnlyKnown);
  const auto not_known = refuse(Code::kNoSchema, "Schema not found");
  if (imports && id) return only_known ? not_known : import_schema(call, candidate, *id);
  const Versions live = call.store.versions_of(call.subject, Deleted::kLeftOut);
  const Version* found = candidate.find_in(live);
  if (found && id.value_or(found->id) == found->id &&
      given_number(call, "version").value_or(found->number) == found->number)
    return registered(*found);
  if (only_known) return not_known;
  if (imports || id)
    return refuse(Code::kNotPermitted, fmt::format("Subject {} is not in {} mode", call.subject,
                                                   imports ? "read-write" : "import"));
  return add_new_version(call, candidate, live);
}

}  // namespace moldau::registry
