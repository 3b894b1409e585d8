#include "controller/admin/acl_planner.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/quote.h"
#include "controller/admin/security_records.h"
#include "metadata/security/acl_search.h"
#include "protocol/metadata/access_control_entry_record.h"
#include "protocol/metadata/remove_access_control_entry_record.h"
#include "security/authorizer/host_pattern.h"

namespace moldau {
namespace {

using AclCreation = protocol::CreateAclsRequest::AclCreation;

// These bound the time and the response of a DeleteAcls request with many filters.
constexpr size_t kMaxFilterComparisons = 50'000'000;
constexpr size_t kMaxMatchingAcls = 10 * kMaxRecordsPerPlan;

bool is_filter(const AclCreation& c) {
  return c.resource_type == kAclAny || c.resource_pattern_type == kAclAny ||
         c.resource_pattern_type == kAclPatternMatch || c.operation == kAclAny ||
         c.permission_type == kAclAny;
}

Status check_acl_host(const ClusterImage& image, std::string_view host) {
  if (host.empty()) return invalid_request("The host must not be empty; * stands for all hosts.");
  if (!host.contains('/')) return {};
  if (!has_metadata_version(image, "4.4-IV1"))
    return fail(ErrorCode::kUnsupportedVersion,
                "A CIDR block as the host needs metadata.version 4.4-IV1 or later.");
  if (authorizer::HostPattern(host).is_valid()) return {};
  return invalid_request(fmt::format("The host {} is not a CIDR block such as 10.0.0.0/8.", quote(host)));
}

Status check_new_acl(const ClusterImage& image, const AclCreation& c) {
  if (c.resource_type == kAclResourceCluster && c.resource_name != kAclClusterName)
    return invalid_request("The only valid name for the CLUSTER resource is kafka-cluster.");
  if (c.resource_name.empty()) return invalid_request("The resource name must not be empty.");
  if (!is_known(AclField::kResourceType, c.resource_type) ||
      !is_known(AclField::kPatternType, c.resource_pattern_type) ||
      !is_known(AclField::kOperation, c.operation) || !is_known(AclField::kPermissionType, c.permission_type))
    return invalid_request("The resource type, pattern type, operation or permission type is unknown.");
  if (!c.principal.contains(':'))
    return invalid_request(
        fmt::format("The principal {} has no type; write it as in User:alice.", quote(c.principal)));
  return check_acl_host(image, c.host);
}

bool is_known(const AclFilter& f) {
  return is_known(AclField::kResourceType, f.resource_type) &&
         is_known(AclField::kPatternType, f.pattern_type) && is_known(AclField::kOperation, f.operation) &&
         is_known(AclField::kPermissionType, f.permission_type);
}

// The valid filters of a request. Those with an exact name are found by it, so one pass over the ACLs serves all.
class FilterSet {
 public:
  void add(size_t index, const AclFilter& filter) {
    (filter.needs_equal_name() ? named_[*filter.resource_name] : others_).emplace_back(index, filter);
  }
  // Calls visit(index) for each filter that matches. Returns the number of filters that it compared.
  template <class Visit>
  size_t for_each_match(const StandardAcl& acl, const Visit& visit) const {
    const auto compare = [&](const Filters& filters) {
      for (const auto& [index, filter] : filters)
        if (filter.matches(acl)) visit(index);
      return filters.size();
    };
    const auto named = named_.find(acl.resource_name);
    return compare(others_) + (named == named_.end() ? 0 : compare(named->second));
  }

 private:
  using Filters = std::vector<std::pair<size_t, AclFilter>>;
  std::map<std::string_view, Filters> named_;
  Filters others_;
};

}  // namespace

const AclIndex::Contents& AclIndex::update(const ClusterImage& image) {
  decltype(indexed_)::for_each_difference(
      indexed_, image.security().acls,
      [&](const Uuid& id, const StandardAcl* before, const StandardAcl* after) {
        if (before) {
          auto at = contents_.lower_bound(*before);
          while (at->second != id) ++at;
          contents_.erase(at);
        }
        if (after) contents_.emplace(*after, id);
      });
  indexed_ = image.security().acls;
  return contents_;
}

Result<Plan<protocol::CreateAclsResponse>> plan_create_acls(const ControllerView& view,
                                                            const protocol::CreateAclsRequest& request,
                                                            AclIndex& index, RandomStream& random) {
  if (std::ranges::any_of(request.creations, is_filter))  // Kafka's code
    return fail(ErrorCode::kUnknownServerError, "ANY and MATCH are for filters; an ACL cannot have them.");
  Plan<protocol::CreateAclsResponse> plan;
  std::set<StandardAcl> missing;
  for (const AclCreation& c : request.creations) {
    auto& result = plan.response.results.emplace_back();
    if (const Status valid = check_new_acl(view.image, c); !valid) {
      result.error_code = static_cast<int16_t>(valid.error().code);
      result.error_message = plan.arena.keep(valid.error().message);
      continue;
    }
    missing.insert({c.resource_type, std::string(c.resource_name), c.resource_pattern_type,
                    std::string(c.principal), std::string(c.host), c.operation, c.permission_type});
  }
  const AclIndex::Contents& existing = index.update(view.image);
  std::erase_if(missing, [&](const StandardAcl& acl) { return existing.contains(acl); });
  if (missing.size() > kMaxRecordsPerPlan) return too_many_records();
  for (const StandardAcl& acl : missing) {
    Uuid id = random.uuid();
    while (view.image.security().acls.contains(id)) id = random.uuid();
    plan.records.add(
        protocol::AccessControlEntryRecord{id, acl.resource_type, acl.resource_name, acl.pattern_type,
                                           acl.principal, acl.host, acl.operation, acl.permission_type},
        0);
  }
  return plan;
}

Result<Plan<protocol::DeleteAclsResponse>> plan_delete_acls(const ControllerView& view,
                                                            const protocol::DeleteAclsRequest& request,
                                                            AclIndex& index) {
  Plan<protocol::DeleteAclsResponse> plan;
  auto& results = plan.response.filter_results;
  FilterSet filters;
  std::vector<AclFilter> valid;
  for (size_t i = 0; i < request.filters.size(); ++i) {
    auto& result = results.emplace_back();
    result.error_message = std::nullopt;
    if (const AclFilter filter = AclFilter::of(request.filters[i]); is_known(filter)) {
      filters.add(i, filter);
      valid.push_back(filter);
    } else {
      result.error_code = static_cast<int16_t>(ErrorCode::kInvalidRequest);
      result.error_message =
          "The filter's resource type, pattern type, operation or permission type is unknown.";
    }
  }
  size_t comparisons = 0, matches = 0;
  const auto within_limits = [&] {
    return plan.records.size() <= kMaxRecordsPerPlan && comparisons <= kMaxFilterComparisons &&
           matches <= kMaxMatchingAcls;
  };
  const auto lookup = [&](int8_t type, std::string_view name, std::vector<Uuid>& ids) {
    const AclIndex::Contents& contents = index.update(view.image);
    for (auto at = contents.lower_bound({.resource_type = type, .resource_name = std::string(name)});
         at != contents.end() && at->first.resource_type == type && at->first.resource_name == name; ++at)
      ids.push_back(at->second);
  };
  for_each_candidate_acl(view.image.security(), valid, lookup, [&](const Uuid& id, const StandardAcl& acl) {
    if (!within_limits()) return;
    const size_t matches_before = matches;
    comparisons += filters.for_each_match(acl, [&](size_t position) {
      ++matches;
      results[position].matching_acls.push_back({0, std::nullopt, acl.resource_type, acl.resource_name,
                                                 acl.pattern_type, acl.principal, acl.host, acl.operation,
                                                 acl.permission_type});
    });
    if (matches > matches_before) plan.records.add(protocol::RemoveAccessControlEntryRecord{id}, 0);
  });
  if (plan.records.size() > kMaxRecordsPerPlan)
    return invalid_request(fmt::format("One request cannot remove more than {} ACLs.", kMaxRecordsPerPlan));
  if (!within_limits())
    return invalid_request("The request has too many broad filters. Send them in several requests.");
  return plan;
}

}  // namespace moldau
