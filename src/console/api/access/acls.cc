#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>

#include "client/text_search.h"
#include "console/api/access/denial.h"
#include "console/api/access/handlers.h"
#include "console/api/broker_reports.h"
#include "console/api/input.h"
#include "console/api/warnings.h"
#include "metadata/peers.h"
#include "operations/access/acls.h"
#include "operations/access/unmatched.h"

namespace moldau::console {
namespace {

constexpr size_t kMaxChangedAcls = 1000;

json::Object acl_to_json(const StandardAcl& acl) {
  return {{"resource_type", acl_name(AclField::kResourceType, acl.resource_type)},
          {"resource_name", acl.resource_name},
          {"pattern_type", acl_name(AclField::kPatternType, acl.pattern_type)},
          {"principal", acl.principal},
          {"host", acl.host},
          {"operation", acl_name(AclField::kOperation, acl.operation)},
          {"permission", acl_name(AclField::kPermissionType, acl.permission_type)}};
}

// The numbers below `first` are refused. They are for filters, where one could match many ACLs.
Result<int8_t> acl_number(const Fields& fields, std::string_view member, AclField field,
                          size_t first = kAclAny + 1) {
  TRY_ASSIGN(const std::string name, fields.text(member));
  const auto names = acl_names(field);
  for (size_t number = first; number < names.size(); ++number)
    if (names[number] == name) return static_cast<int8_t>(number);
  return invalid_request(fmt::format("{} must be one of {}.", member, fmt::join(names.subspan(first), ", ")));
}

// The members that an ACL and a check have in common.
Result<StandardAcl> read_access(const Fields& fields, authorizer::AclOperation first_operation) {
  StandardAcl acl{.pattern_type = kAclAny, .permission_type = kAclAny};
  TRY_ASSIGN(acl.resource_type, acl_number(fields, "resource_type", AclField::kResourceType));
  TRY_ASSIGN(acl.resource_name, fields.text("resource_name"));
  TRY_ASSIGN(acl.principal, fields.text("principal"));
  TRY_ASSIGN(acl.host, fields.text("host"));
  TRY_ASSIGN(acl.operation,
             acl_number(fields, "operation", AclField::kOperation, static_cast<size_t>(first_operation)));
  if (!acl.principal.contains(':')) return invalid_request("principal must have a type, as in User:alice.");
  if (acl.resource_type == kAclResourceCluster && acl.resource_name != kAclClusterName)
    return invalid_request(fmt::format("The resource_name of the cluster is {}.", kAclClusterName));
  return acl;
}

Result<std::vector<StandardAcl>> read_acls(const json::Value& body) {
  TRY_ASSIGN(const Fields outer, Fields::of(body, {"acls"}));
  TRY_ASSIGN(const auto elements, outer.array("acls"));
  if (elements.empty() || elements.size() > kMaxChangedAcls)
    return invalid_request(fmt::format("acls must have from 1 to {} elements.", kMaxChangedAcls));
  std::vector<StandardAcl> acls;
  for (const json::Value& element : elements) {
    TRY_ASSIGN(const Fields fields, Fields::of(element, {"resource_type", "resource_name", "pattern_type",
                                                         "principal", "host", "operation", "permission"}));
    TRY_ASSIGN(StandardAcl acl, read_access(fields, authorizer::AclOperation::kAll));
    TRY_ASSIGN(acl.pattern_type,
               acl_number(fields, "pattern_type", AclField::kPatternType, kAclPatternLiteral));
    TRY_ASSIGN(acl.permission_type, acl_number(fields, "permission", AclField::kPermissionType));
    acls.push_back(std::move(acl));
  }
  return acls;
}

// Failures are warnings if some ACLs have changed.
Result<json::Object> acl_outcome(const client::AclChanges& changes) {
  if (changes.done.empty() && changes.failures.empty())
    return fail(ErrorCode::kResourceNotFound, "No such ACL exists.");
  if (changes.done.empty())
    return with_worded_denial<json::Object>(std::unexpected(changes.failures.front()), "change ACLs",
                                            "Alter");
  Warnings warnings;
  for (const Error& failure : changes.failures) warnings.add(failure.message);
  return warnings.done();
}

std::string_view access_reason_name(authorizer::Reason reason) {
  using enum authorizer::Reason;
  switch (reason) {
    case kSuperUser: return "super_user";
    case kAllowAcl: return "allow_acl";
    case kDenyAcl: return "deny_acl";
    case kAllowedWithoutAcls:
    case kDeniedWithoutAcls: return "no_acls";
    case kNoAllowAcl: break;
  }
  return "no_allow_acl";
}

Result<BrokerId> checking_broker(const Call& call) {
  TRY_ASSIGN(const std::vector<BrokerId> brokers, report_brokers(call));
  for (const BrokerId broker : brokers)
    if (runs_moldau(call.image, broker)) return broker;
  return lacks_report("Every running broker", "the decisions of its authorizer");
}

}  // namespace

Result<json::Object> list_acls(const Call& call) {
  TRY_ASSIGN(const Page page, page_parameters(call));
  const auto search = call.parameters.find("search");
  const client::TextSearch part(search == call.parameters.end() ? "" : search->second);
  const auto principal = call.parameters.find("principal");
  TRY_ASSIGN(const client::AclSet all,
             with_worded_denial(client::find_acls(call.cluster, {AclFilter{}}), "list ACLs", "Describe"));
  std::vector<const StandardAcl*> matching;
  for (const StandardAcl& acl : all)
    if ((principal == call.parameters.end() || acl.principal == principal->second) &&
        (part.is_in(acl.principal) || part.is_in(acl.resource_name)))
      matching.push_back(&acl);
  std::ranges::stable_sort(matching, {}, &StandardAcl::principal);
  json::Array rows;
  for (const StandardAcl* acl : page.of(matching)) rows.push_back(acl_to_json(*acl));
  return json::Object{{"total", matching.size()}, {"acls", std::move(rows)}};
}

Result<json::Object> create_acls(const Call& call) {
  TRY_ASSIGN(const auto acls, read_acls(call.body));
  for (const StandardAcl& acl : acls) {  // a DENY that matches no client would only look like protection
    if (!acl.principal.starts_with("User:")) return invalid_request("principal must start with User:.");
    if (acl.resource_name.empty()) return invalid_request("resource_name must not be empty.");
    if (!authorizer::HostPattern(acl.host).is_valid())
      return invalid_request("host must be *, a CIDR block such as 10.0.0.0/24, or one full IP address.");
  }
  std::set<std::string> doubts;
  for (const StandardAcl& acl : acls)
    std::ranges::move(client::acl_warnings(acl), std::inserter(doubts, doubts.end()));
  TRY(require_consent(call, std::vector(doubts.begin(), doubts.end())));
  TRY_ASSIGN(const auto changes, client::create_acls(call.cluster, acls));
  return acl_outcome(changes);
}

Result<json::Object> delete_acls(const Call& call) {
  TRY_ASSIGN(const auto acls, read_acls(call.body));
  std::vector<AclFilter> filters(acls.size());
  std::ranges::transform(acls, filters.begin(), client::exact_filter);
  TRY_ASSIGN(const auto changes, client::delete_acls(call.cluster, filters));
  return acl_outcome(changes);
}

Result<json::Object> check_access(const Call& call) {
  TRY_ASSIGN(const Fields body,
             Fields::of(call.body, {"resource_type", "resource_name", "principal", "host", "operation"}));
  TRY_ASSIGN(const StandardAcl access, read_access(body, authorizer::AclOperation::kRead));
  if (!access.host.empty() && authorizer::Address::parse(access.host).bits == 0)
    return invalid_request("host must be an IP address, or empty.");
  TRY_ASSIGN(const BrokerId broker, checking_broker(call));
  TRY_ASSIGN(const auto decision,
             with_worded_denial(client::check_access(call.cluster, broker, client::exact_filter(access)),
                                "check access", "Describe"));
  json::Array acls;
  for (const StandardAcl& acl : decision.acls) acls.push_back(acl_to_json(acl));
  return json::Object{{"allowed", authorizer::is_allowed(decision.reason)},
                      {"reason", access_reason_name(decision.reason)},
                      {"acls", std::move(acls)},
                      {"broker", broker.value}};
}

}  // namespace moldau::console
