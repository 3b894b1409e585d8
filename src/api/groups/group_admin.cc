#include "api/groups/group_admin.h"

#include <algorithm>
#include <set>

#include "api/cluster/authorized_operations.h"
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
  submit_to_coordinator(services, &ports::GroupsPort::list, std::move(call), std::move(*request));
}

void handle_describe_groups(Services& services, Call call) {
  auto request = call.decode<DescribeGroupsRequest>();
  if (!request) return;
  drop_excess_repeats<std::string_view>([&](const auto& drop) { std::erase_if(request->groups, drop); });
  const bool operations = request->include_authorized_operations;
  ports::RequestContext context = call.context();
  ports::Kept<DescribeGroupsRequest> kept{std::move(*request), call.take_frame(), {}};
  services.broker->groups.describe(
      std::move(context), std::move(kept),
      [call = std::move(call), operations](Result<ports::Kept<DescribeGroupsResponse>> answer) mutable {
        if (!answer) return call.reply(DescribeGroupsResponse{});
        for (auto& group : answer->message.groups)
          if (operations && group.error_code == 0) group.authorized_operations = kGroupOperations;
        call.reply(answer->message);
      });
}

void handle_delete_groups(Services& services, Call call) {
  auto request = call.decode<DeleteGroupsRequest>();
  if (!request) return;
  std::set<std::string_view> seen;
  std::erase_if(request->groups_names, [&](std::string_view group) { return !seen.insert(group).second; });
  submit_to_coordinator(services, &ports::GroupsPort::remove, std::move(call), std::move(*request));
}

}  // namespace moldau::api
