// ApiCall: one request of the HTTP API, as its handler sees it. A handler only reads the store; it changes it by adding records.
#pragma once
#include <map>
#include <string>

#include "registry/access/permissions.h"
#include "registry/api/refusal.h"
#include "registry/store/store.h"

namespace moldau::registry {

inline constexpr size_t kMaxSubjectLength = 1024;  // bytes

struct ApiCall {
  const Store& store;
  const Permissions& permissions;
  std::multimap<std::string, std::string, std::less<>> query;
  std::string subject;  // of the path; empty: it has none
  std::string number;   // the version or id of the path
  json::Value body;

  std::vector<CoordinatorRecord> records = {};
  int32_t highest_id = 0;  // that `records` name

  std::string_view parameter(std::string_view name) const;  // empty if it is missing
  bool flag(std::string_view name) const;
  Deleted deleted() const { return flag("deleted") ? Deleted::kIncluded : Deleted::kLeftOut; }
  // The part of a list that `offset` and `limit` select.
  Versions page(Versions all) const;
  void add(std::vector<CoordinatorRecord> more);

  // Who may read a schema may read the versions that it refers to, also indirectly.
  bool may_read(const Version& version) const;
  Refusable<void> require_read(std::string_view of_subject) const;
  Refusable<void> require_read_of_all() const;  // for an export, which must not pass for a whole one
  // On the path's subject. Without one, the caller must be an administrator.
  Refusable<void> require(authorizer::AclOperation operation) const;
  Refusable<void> require_administrator() const;

  // The versions of the path's subject; at least one.
  Refusable<Versions> versions(Deleted with) const;
  // The path's version: a number, or the latest one.
  Refusable<const Version*> version(Deleted with) const;
  Refusable<std::optional<int32_t>> version_number() const;  // nothing: latest
};

using Handled = Refusable<json::Value>;

// Removes the prefix `:.:` of the default context, and refuses other contexts.
Refusable<std::string> read_subject(std::string_view given);
std::unexpected<Refusal> no_such_subject(std::string_view subject);
std::unexpected<Refusal> no_such_version(std::string_view number);

// With subject, version and id.
json::Object describe_version(const Version& version);
// The schema with its direct and indirect references, which may be softly deleted.
Result<SchemaSource> source_of(const Store& store, const Schema& schema);

}  // namespace moldau::registry
