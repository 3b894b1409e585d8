#include "api/security/acls.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "api/access.h"
#include "api/authorization.h"
#include "api/forward.h"
#include "metadata/security/acl_search.h"
#include "protocol/messages/create_acls.h"
#include "protocol/messages/delete_acls.h"
#include "protocol/messages/describe_acls.h"

namespace moldau::api {
namespace {

Error no_authorizer() {
  return {ErrorCode::kSecurityDisabled, "No Authorizer is configured."};
}

template <class Filter>
bool has_unknown(const Filter& f) {
  return f.resource_type_filter == 0 || f.pattern_type_filter == 0 || f.operation == 0 ||
         f.permission_type == 0;
}

// The response points into the image.
protocol::DescribeAclsResponse describe_acls(const SecurityImage& security,
                                             const authorizer::Authorizer& index, const AclFilter& filter) {
  protocol::DescribeAclsResponse response;
  std::map<std::tuple<int8_t, std::string_view, int8_t>, size_t> positions;  // of the response's resources
  const auto add = [&](const Uuid&, const StandardAcl& acl) {
    if (!filter.matches(acl)) return;
    const auto [position, is_new] =
        positions.try_emplace({acl.resource_type, acl.resource_name, acl.pattern_type}, positions.size());
    if (is_new) response.resources.push_back({acl.resource_type, acl.resource_name, acl.pattern_type});
    response.resources[position->second].acls.push_back(
        {acl.principal, acl.host, acl.operation, acl.permission_type});
  };
  const auto lookup = [&](int8_t type, std::string_view name, std::vector<Uuid>& ids) {
    index.find_acls(static_cast<ResourceType>(type), name, ids);
  };
  if (index.has(security.acls))
    for_each_candidate_acl(security, std::span(&filter, 1), lookup, add);
  else  // a lane gets a new index just before the image
    security.acls.for_each(add);
  return response;
}

bool names_one_access(const AclFilter& filter) {
  return filter.resource_name && filter.principal && filter.host && filter.resource_type > kAclAny &&
         is_known(AclField::kResourceType, filter.resource_type) &&
         filter.operation > std::to_underlying(AclOperation::kAll) &&
         is_known(AclField::kOperation, filter.operation);
}

// The response has the ACLs that decide, and points into the index.
protocol::DescribeAclsResponse explain_access(const authorizer::Authorizer& index, const AclFilter& access) {
  const authorizer::Explanation explanation = index.explain(
      {std::string(*access.principal), authorizer::Address::parse(*access.host)},
      AclOperation{access.operation}, ResourceType{access.resource_type}, *access.resource_name);
  protocol::DescribeAclsResponse response;
  response.access_reason = std::to_underlying(explanation.reason);
  for (const StandardAcl* acl : explanation.acls) {
    response.resources.push_back({acl->resource_type, acl->resource_name, acl->pattern_type});
    response.resources.back().acls.push_back(
        {acl->principal, acl->host, acl->operation, acl->permission_type});
  }
  return response;
}

}  // namespace

void handle_describe_acls(Services& services, Call call) {
  const auto request = call.decode<protocol::DescribeAclsRequest>();
  if (!request) return;
  if (has_unknown(*request)) return call.close("a DescribeAcls request with an unknown element");
  if (!Access(services, call).has_authorizer()) return call.refuse(*request, no_authorizer());
  const authorizer::Authorizer& index = services.authorization->decisions(call.lane()).authorizer();
  const AclFilter filter = AclFilter::of(*request);
  if (!request->check_access)
    return call.reply(describe_acls(services.image(call.lane()).security(), index, filter));
  if (!names_one_access(filter))
    return call.refuse(
        *request, {ErrorCode::kInvalidRequest, "A check needs one principal, host, operation and resource."});
  call.reply(explain_access(index, filter));
}

void handle_create_acls(Services& services, Call call) {
  const auto request = call.decode<protocol::CreateAclsRequest>();
  if (!request) return;
  if (std::ranges::any_of(request->creations, [](const auto& c) {
        return c.resource_type == 0 || c.resource_pattern_type == 0 || c.operation == 0 ||
               c.permission_type == 0;
      }))
    return call.close("a CreateAcls request with an unknown element");
  if (!Access(services, call).has_authorizer()) return call.refuse(*request, no_authorizer());
  handle_controller_command(services, std::move(call));
}

void handle_delete_acls(Services& services, Call call) {
  const auto request = call.decode<protocol::DeleteAclsRequest>();
  if (!request) return;
  if (std::ranges::any_of(request->filters, [](const auto& f) { return has_unknown(f); }))
    return call.close("a DeleteAcls request with an unknown element");
  if (!Access(services, call).has_authorizer()) return call.refuse(*request, no_authorizer());
  handle_controller_command(services, std::move(call));
}

}  // namespace moldau::api
