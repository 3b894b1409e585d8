#include "operations/access/acls.h"

#include "protocol/messages/create_acls.h"
#include "protocol/messages/delete_acls.h"
#include "protocol/messages/describe_acls.h"

namespace moldau::client {
namespace {

// A broker's INVALID_REQUEST must not give a command the exit code of a wrong use.
Error acl_error(std::string_view subject, int16_t code, const std::optional<std::string_view>& message) {
  Error error = answer_error(subject, code, message);
  if (error.code == ErrorCode::kSecurityDisabled) error.message += " Set authorizer.class.name on all nodes.";
  if (error.code == ErrorCode::kInvalidRequest) error.code = ErrorCode::kPolicyViolation;
  return error;
}

template <class Fields>
Fields filter_fields(const AclFilter& f) {
  return {f.resource_type, f.resource_name, f.pattern_type,   f.principal,
          f.host,          f.operation,     f.permission_type};
}

template <class Resource, class Entry>
StandardAcl acl_from(const Resource& resource, const Entry& entry) {
  return {resource.resource_type,  std::string(resource.resource_name),
          resource.pattern_type,   std::string(entry.principal),
          std::string(entry.host), entry.operation,
          entry.permission_type};
}

Status add_described_acls(const Reply<protocol::DescribeAclsResponse>& reply, AclSet& found) {
  if (reply->error_code != 0)
    return std::unexpected(acl_error("cannot list ACLs", reply->error_code, reply->error_message));
  for (const auto& resource : reply->resources)
    for (const auto& entry : resource.acls) found.insert(acl_from(resource, entry));
  return {};
}

// So that the next command finds the change on this broker. Gives up silently, as the change itself has succeeded.
void wait_until_listed(Cluster& cluster, const AclSet& changed, bool exists) {
  if (changed.empty()) return;
  const AclFilter filter = exact_filter(*changed.begin());  // a request's records are published together
  for (Retry retry(cluster, cluster.short_timeout());;) {
    const auto found = find_acls(cluster, {filter});
    if (!found || found->empty() != exists ||
        !retry.again(ErrorCode::kUnknownTopicOrPartition, "the broker to apply the change"))
      return;
  }
}

}  // namespace

AclFilter exact_filter(const StandardAcl& acl) {
  return {acl.resource_type, acl.resource_name, acl.pattern_type,   acl.principal,
          acl.host,          acl.operation,     acl.permission_type};
}

Result<AclSet> find_acls(Cluster& cluster, const std::vector<AclFilter>& filters) {
  AclSet found;
  for (const AclFilter& filter : filters) {
    TRY_ASSIGN(const auto reply, cluster.ask(filter_fields<protocol::DescribeAclsRequest>(filter)));
    TRY(add_described_acls(reply, found));
  }
  return found;
}

Result<AclChanges> create_acls(Cluster& cluster, const std::vector<StandardAcl>& acls) {
  protocol::CreateAclsRequest request;
  for (const StandardAcl& a : acls)
    request.creations.push_back({a.resource_type, a.resource_name, a.pattern_type, a.principal, a.host,
                                 a.operation, a.permission_type});
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  if (reply->results.size() != acls.size())
    return fail(ErrorCode::kUnknownServerError, "the CreateAcls response lacks results");
  AclChanges changes;
  for (size_t i = 0; i < acls.size(); ++i) {
    const auto& result = reply->results[i];
    if (result.error_code == 0)
      changes.done.insert(acls[i]);
    else
      changes.failures.push_back(acl_error(acl_text(acls[i]), result.error_code, result.error_message));
  }
  wait_until_listed(cluster, changes.done, true);
  return changes;
}

Result<AclChanges> delete_acls(Cluster& cluster, const std::vector<AclFilter>& filters) {
  protocol::DeleteAclsRequest request;
  for (const AclFilter& filter : filters)
    request.filters.push_back(filter_fields<protocol::DeleteAclsRequest::DeleteAclsFilter>(filter));
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  AclChanges changes;
  std::set<int16_t> reported;  // an error of the whole request is repeated for each filter
  for (const auto& result : reply->filter_results) {
    if (result.error_code != 0 && reported.insert(result.error_code).second)
      changes.failures.push_back(acl_error("cannot remove ACLs", result.error_code, result.error_message));
    for (const auto& match : result.matching_acls) {
      if (match.error_code == 0)
        changes.done.insert(acl_from(match, match));
      else
        changes.failures.push_back(
            acl_error(acl_text(acl_from(match, match)), match.error_code, match.error_message));
    }
  }
  wait_until_listed(cluster, changes.done, false);
  return changes;
}

Result<AccessDecision> check_access(Cluster& cluster, BrokerId broker, const AclFilter& access) {
  auto request = filter_fields<protocol::DescribeAclsRequest>(access);
  request.check_access = true;
  TRY_ASSIGN(const auto reply, cluster.ask_broker(broker, request));
  AccessDecision decision{authorizer::Reason{reply->access_reason}, {}};
  TRY(add_described_acls(reply, decision.acls));
  if (reply->access_reason == 0)
    return fail(ErrorCode::kUnsupportedVersion, "The broker does not check access.");
  return decision;
}

}  // namespace moldau::client
