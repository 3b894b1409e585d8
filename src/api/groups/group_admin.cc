#include "api/groups/group_admin.h"

#include <algorithm>
#include <set>

#include "api/access.h"
#include "api/groups/group_call.h"
#include "api/repeats.h"

namespace moldau::api {
namespace {

using protocol::DeleteGroupsRequest;
using protocol::DescribeGroupsRequest;
using protocol::DescribeGroupsResponse;
using protocol::ListGroupsRequest;

}  // namespace

void handle_list_groups(Services& services, Call call) {
  auto request = call.decode<ListGroupsRequest>();
  if (!request) return;
  ports::RequestContext context = call.context();
  ports::Kept<ListGroupsRequest> kept{std::move(*request), call.take_frame(), {}};
  services.broker->groups.submit(
      std::move(context), std::move(kept),
      [&services, call = std::move(call)](Result<ports::Kept<protocol::ListGroupsResponse>> answer) mutable {
        if (!answer) return call.refuse_whole({answer.error().code});
        if (const Access access(services, call); !access.allows_on_cluster_quietly(AclOperation::kDescribe)) {
          std::erase_if(answer->message.groups, [&](const auto& group) {
            return !access.allows_quietly(AclOperation::kDescribe, ResourceType::kGroup, group.group_id);
          });
        }
        call.reply(answer->message);
      });
}

void handle_describe_groups(Services& services, Call call) {
  auto request = call.decode<DescribeGroupsRequest>();
  if (!request) return;
  drop_excess_repeats<std::string_view>([&](const auto& drop) { std::erase_if(request->groups, drop); });
  auto denied =
      Access(services, call).take_denied(AclOperation::kDescribe, ResourceType::kGroup, request->groups);
  const bool operations = request->include_authorized_operations;
  ports::RequestContext context = call.context();
  ports::Kept<DescribeGroupsRequest> kept{std::move(*request), call.frame(), {}};
  services.broker->groups.submit(std::move(context), std::move(kept),
                                 [&services, call = std::move(call), operations, denied = std::move(denied)](
                                     Result<ports::Kept<DescribeGroupsResponse>> answer) mutable {
                                   if (!answer) return call.refuse(answer.error());
                                   const Access access(services, call);
                                   for (auto& group : answer->message.groups)
                                     if (operations && group.error_code == 0)
                                       group.authorized_operations = access.group_operations(group.group_id);
                                   add_denied_groups(denied, answer->message.groups);
                                   call.reply(answer->message);
                                 });
}

void handle_delete_groups(Services& services, Call call) {
  auto request = call.decode<DeleteGroupsRequest>();
  if (!request) return;
  std::set<std::string_view> seen;
  std::erase_if(request->groups_names, [&](std::string_view group) { return !seen.insert(group).second; });
  auto denied =
      Access(services, call).take_denied(AclOperation::kDelete, ResourceType::kGroup, request->groups_names);
  ports::RequestContext context = call.context();
  ports::Kept<DeleteGroupsRequest> kept{std::move(*request), call.frame(), {}};
  services.broker->groups.submit(std::move(context), std::move(kept),
                                 [call = std::move(call), denied = std::move(denied)](
                                     Result<ports::Kept<protocol::DeleteGroupsResponse>> answer) mutable {
                                   if (!answer) return call.refuse({answer.error().code});
                                   add_denied_groups(denied, answer->message.results);
                                   call.reply(answer->message);
                                 });
}

}  // namespace moldau::api
