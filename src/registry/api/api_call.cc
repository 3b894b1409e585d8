#include "registry/api/api_call.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <set>

#include "base/quote.h"
#include "base/utf8.h"
#include "formats/serde/schema_name.h"

namespace moldau::registry {
namespace {

std::unexpected<Refusal> denied(authorizer::AclOperation operation, std::string_view subject) {
  return refuse(
      Code::kDenied,
      fmt::format("User is denied operation {0} on Subject: {1}. It needs an ACL for {0} on the topic {2}.",
                  authorizer::name_of(operation), subject, Permissions::topic_for_acls(subject)));
}

}  // namespace

std::string Refusal::body() const {
  return json::serialize(json::Object{{"error_code", static_cast<int32_t>(code)}, {"message", message}});
}

std::string_view ApiCall::parameter(std::string_view name) const {
  const auto [first, end] = query.equal_range(name);
  return first == end ? std::string_view() : first->second;
}

bool ApiCall::flag(std::string_view name) const {
  return absl::EqualsIgnoreCase(std::string(parameter(name)), "true");
}

Versions ApiCall::page(Versions all) const {
  const auto count = [&](std::string_view name, size_t otherwise) {
    size_t given = 0;
    return std::min(absl::SimpleAtoi(std::string(parameter(name)), &given) ? given : otherwise, all.size());
  };
  all.erase(all.begin(), all.begin() + static_cast<ptrdiff_t>(count("offset", 0)));
  all.resize(count("limit", all.size()));
  return all;
}

void ApiCall::add(std::vector<CoordinatorRecord> more) {
  std::ranges::move(more, std::back_inserter(records));
}

bool ApiCall::may_read(const Version& version) const {
  if (permissions.may_read(version.subject)) return true;
  std::set seen{&version};
  for (Versions waiting{&version}; !waiting.empty();) {
    const Version& target = *waiting.back();
    waiting.pop_back();
    for (const Version* referrer : store.referrers_of(target, Deleted::kIncluded)) {
      if (permissions.may_read(referrer->subject)) return true;
      if (seen.insert(referrer).second) waiting.push_back(referrer);
    }
  }
  return false;
}

Refusable<void> ApiCall::require_read(std::string_view of_subject) const {
  if (permissions.may_read(of_subject)) return {};
  return denied(authorizer::AclOperation::kRead, of_subject);
}

Refusable<void> ApiCall::require_read_of_all() const {
  if (permissions.is_administrator()) return {};
  for (const Version* each : store.versions_with_prefix("", Deleted::kIncluded))
    if (!permissions.may_read(each->subject))
      return refuse(Code::kDenied,
                    "User is denied operation Read on some subjects. Alter on the cluster allows all.");
  return {};
}

Refusable<void> ApiCall::require(authorizer::AclOperation operation) const {
  if (subject.empty()) return require_administrator();
  if (permissions.may(operation, subject)) return {};
  return denied(operation, subject);
}

Refusable<void> ApiCall::require_administrator() const {
  if (permissions.is_administrator()) return {};
  return refuse(Code::kDenied, "User is denied operation Alter on the cluster");
}

Refusable<Versions> ApiCall::versions(Deleted with) const {
  Versions found = store.versions_of(subject, with);
  if (found.empty()) return no_such_subject(subject);
  return found;
}

Refusable<std::optional<int32_t>> ApiCall::version_number() const {
  if (number == "latest" || number == "-1") return std::nullopt;
  if (int32_t given = 0; absl::SimpleAtoi(number, &given) && given > 0) return given;
  return refuse(
      Code::kInvalidVersion,
      fmt::format("The specified version '{}' is not a valid version id. Allowed values are between "
                  "[1, 2^31-1] and the string \"latest\"",
                  number));
}

Refusable<const Version*> ApiCall::version(Deleted with) const {
  TRY_ASSIGN(const std::optional<int32_t> wanted, version_number());
  if (const Version* found = wanted ? store.version(subject, *wanted, with) : nullptr) return found;
  TRY_ASSIGN(const Versions all, versions(with));
  if (wanted) return no_such_version(number);
  return all.back();
}

Refusable<std::string> read_subject(std::string_view given) {
  if (given.starts_with(":.:")) given.remove_prefix(3);
  const auto invalid = [&](std::string_view why) {
    return refuse(Code::kInvalidSubject, fmt::format("The specified subject '{}' is not a valid. {}",
                                                     given.substr(0, kMaxQuotedBytes), why));
  };
  if (given.starts_with(":.") || given.starts_with(":*:")) return invalid("This registry has no contexts.");
  if (given.empty() || given.size() > kMaxSubjectLength)
    return invalid(fmt::format("A subject has 1 to {} bytes.", kMaxSubjectLength));
  if (given == "." || fmt::format("/{}/", given).contains("/../")) return invalid("A URL cannot name it.");
  if (!is_utf8(given) || escape_controls(given) != given)
    return invalid("A subject is UTF-8 without control characters.");
  return std::string(given);
}

std::unexpected<Refusal> no_such_subject(std::string_view subject) {
  return refuse(Code::kNoSubject, fmt::format("Subject '{}' not found.", subject));
}

std::unexpected<Refusal> no_such_version(std::string_view number) {
  return refuse(Code::kNoVersion, fmt::format("Version {} not found.", number));
}

json::Object describe_version(const Version& version) {
  json::Object described{{"subject", version.subject},
                         {"version", version.number},
                         {"id", version.id},
                         {"guid", guid_text(version.guid)}};
  write_schema_members(*version.schema, described);
  if (version.is_deleted) described["deleted"] = true;
  return described;
}

// Breadth first, and each name once, as the registry's client does. So the nearest version of a name counts.
Result<SchemaSource> source_of(const Store& store, const Schema& schema) {
  SchemaSource source{.type = schema.type, .root = {.text = schema.text}};
  std::set<std::string_view> names;
  for (std::deque waiting{&schema}; !waiting.empty(); waiting.pop_front()) {
    for (const Reference& reference : waiting.front()->references) {
      if (!names.insert(reference.name).second) continue;
      const Version* found = store.version(reference.subject, reference.version, Deleted::kIncluded);
      if (!found)
        return invalid_request(fmt::format("the reference to version {} of subject {} is not registered",
                                           reference.version, quote(reference.subject)));
      source.references.push_back({reference.name, found->schema->text});
      TRY(check_source_size(source));
      waiting.push_back(found->schema.get());
    }
  }
  return source;
}

}  // namespace moldau::registry
