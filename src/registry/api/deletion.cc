#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "registry/api/handlers.h"

namespace moldau::registry {
namespace {

// A softly deleted schema is still served by its id, so it keeps the versions that it refers to from permanent deletion.
Refusable<void> require_unreferenced(const ApiCall& call, const Versions& targets, bool is_permanent) {
  const Versions referrers =
      referrers_of(call.store, targets, is_permanent ? Deleted::kIncluded : Deleted::kLeftOut);
  if (referrers.empty()) return {};
  const Version& first = *referrers.front();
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

Versions referrers_of(const Store& store, const Versions& targets, Deleted deleted) {
  const std::string& subject = targets.front()->subject;
  std::set<int32_t> numbers;
  for (const Version* target : targets) numbers.insert(target->number);
  const auto is_target = [&](const std::string& its_subject, int32_t number) {
    return its_subject == subject && numbers.contains(number);
  };
  Versions found = store.versions_with_prefix("", deleted);
  std::erase_if(found, [&](const Version* each) {
    return is_target(each->subject, each->number) ||
           std::ranges::none_of(each->schema->references, [&](const Reference& reference) {
             return is_target(reference.subject, reference.version);
           });
  });
  return found;
}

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
  for (const Version* each : targets) {
    numbers.emplace_back(each->number);
    if (is_permanent) call.add(call.store.tombstones({KeyType::kSchema, call.subject, each->number}));
  }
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
    call.add(call.store.tombstones({KeyType::kSchema, call.subject, target->number}));
    return target->number;
  }
  Version deleted = *target;
  deleted.is_deleted = true;
  call.records.push_back(version_record(deleted));
  if (call.store.versions_of(call.subject, Deleted::kLeftOut).size() == 1) delete_settings(call);
  return target->number;
}

}  // namespace moldau::registry
