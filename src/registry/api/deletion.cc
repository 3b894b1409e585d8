#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "registry/api/handlers.h"

namespace moldau::registry {
namespace {

// A version that refers to one of `targets`, and is not among them; or null.
const Version* first_referrer(const Store& store, const Versions& targets, Deleted deleted) {
  const std::set<const Version*> own(targets.begin(), targets.end());
  for (const Version* target : targets)
    for (const Version* referrer : store.referrers_of(*target, deleted))
      if (!own.contains(referrer)) return referrer;
  return nullptr;
}

// The note keeps an import from giving the id to another schema.
void erase_versions(ApiCall& call, const Versions& targets) {
  std::map<int32_t, size_t> erased;  // how many versions, by id
  for (const Version* each : targets) {
    call.add(call.store.tombstones({KeyType::kSchema, call.subject, each->number}));
    if (++erased[each->id] == call.store.versions_with_id(each->id, Deleted::kIncluded).size())
      call.records.push_back(erased_id_record(each->id, each->guid));
  }
}

// A softly deleted schema is still served by its id, so it keeps the versions that it refers to from permanent deletion.
Refusable<void> require_unreferenced(const ApiCall& call, const Versions& targets, bool is_permanent) {
  const Version* referrer =
      first_referrer(call.store, targets, is_permanent ? Deleted::kIncluded : Deleted::kLeftOut);
  if (!referrer) return {};
  const Version& first = *referrer;
  return refuse(
      Code::kReferenced,
      fmt::format(
          "One or more references exist to the schema {{magic=1,keytype=SCHEMA,subject={},version={}}}. "
          "First delete {}{}.",
          call.subject, targets.back()->number,
          call.permissions.may_read(first.subject)
              ? fmt::format("version {} of {}", first.number, first.subject)
              : fmt::format("the schema with id {}", first.id),
          is_permanent ? ", permanently" : ""));
}

// A subject's settings go with its last version that is not deleted.
void delete_settings(ApiCall& call) {
  for (const KeyType type : {KeyType::kConfig, KeyType::kMode})
    if (!call.store.setting(type, call.subject).is_null())
      call.add(call.store.tombstones({type, call.subject}));
}

Refusable<void> require_deletable(const ApiCall& call) {
  TRY(call.require(authorizer::AclOperation::kDelete));
  return require_writable(call);
}

}  // namespace

Handled delete_subject(ApiCall& call) {
  TRY(require_deletable(call));
  TRY_ASSIGN(const Versions all, call.versions(Deleted::kIncluded));
  const Versions live = call.store.versions_of(call.subject, Deleted::kLeftOut);
  const bool is_permanent = call.flag("permanent");
  if (is_permanent && !live.empty())
    return refuse(
        Code::kSubjectNotSoftDeleted,
        fmt::format("Subject '{}' was not deleted first before being permanently deleted", call.subject));
  if (!is_permanent && live.empty())
    return refuse(
        Code::kSubjectSoftDeleted,
        fmt::format("Subject '{}' was soft deleted.Set permanent=true to delete permanently", call.subject));
  const Versions& targets = is_permanent ? all : live;
  TRY(require_unreferenced(call, targets, is_permanent));
  json::Array numbers;
  for (const Version* each : targets) numbers.emplace_back(each->number);
  if (is_permanent) erase_versions(call, targets);
  // Compaction keeps only the subject's last such record, so it must cover the versions that an earlier one has deleted.
  if (!is_permanent) call.records.push_back(subject_deletion_record(call.subject, all.back()->number));
  delete_settings(call);
  return numbers;
}

Handled delete_version(ApiCall& call) {
  TRY(require_deletable(call));
  const bool is_permanent = call.flag("permanent");
  TRY_ASSIGN(const std::optional<int32_t> number, call.version_number());
  TRY_ASSIGN(const Version* target,
             call.version(number || is_permanent ? Deleted::kIncluded : Deleted::kLeftOut));
  if (is_permanent && !target->is_deleted)
    return refuse(
        Code::kVersionNotSoftDeleted,
        fmt::format("Subject '{}' Version {} was not deleted first before being permanently deleted",
                    call.subject, target->number));
  if (!is_permanent && target->is_deleted)
    return refuse(
        Code::kVersionSoftDeleted,
        fmt::format("Subject '{}' Version {} was soft deleted. Set permanent=true to delete permanently",
                    call.subject, target->number));
  TRY(require_unreferenced(call, {target}, is_permanent));
  if (is_permanent) {
    erase_versions(call, {target});
    return target->number;
  }
  Version deleted = *target;
  deleted.is_deleted = true;
  call.records.push_back(version_record(deleted));
  if (call.store.versions_of(call.subject, Deleted::kLeftOut).size() == 1) delete_settings(call);
  return target->number;
}

}  // namespace moldau::registry
