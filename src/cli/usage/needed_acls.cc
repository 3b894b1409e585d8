#include "cli/usage/needed_acls.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::cli {
namespace {

// Describe is left out beside Read, Write, Delete or Alter, which include it. AlterConfigs includes DescribeConfigs.
struct NeededAcls {
  std::string_view command;  // or only its first word, for all actions without a row
  std::string_view cluster = {}, topic = {}, group = {}, transactional_id = {};
};
constexpr std::string_view kBothDescribes = "Describe and DescribeConfigs",
                           kBothAlters = "Alter and AlterConfigs";
constexpr NeededAcls kNeededAcls[] = {
    {"acl list", "Describe"},
    {"acl", "Alter"},
    {"backup restore", kBothAlters, "Create, Read and DescribeConfigs", "Read and AlterConfigs"},
    {"backup", kBothDescribes, "Read and DescribeConfigs", "DescribeConfigs"},
    {"broker decommission", kBothAlters, "Describe and AlterConfigs"},
    {"broker demote", "Describe and AlterConfigs", kBothDescribes},
    {"broker promote", "AlterConfigs"},
    {"broker", "Describe", kBothDescribes},
    {"cluster", "Describe", kBothDescribes},
    {"config alter", "AlterConfigs", "AlterConfigs", "AlterConfigs"},
    {"config describe", "DescribeConfigs", "DescribeConfigs", "DescribeConfigs"},
    {"console", "Alter"},
    {"consume", "", "Read", "Read"},
    {"controller", "Describe", "Describe"},
    {"elect", "Alter", "Describe"},
    {"export", kBothDescribes, kBothDescribes, "DescribeConfigs"},
    {"features", "Alter"},
    {"group delete", "", "", "Delete"},
    {"group delete-offsets", "", "Read", "Delete"},
    {"group reset-offsets", "", "Read", "Read"},
    {"group", "Describe", "Describe", "Describe"},
    {"migrate", kBothDescribes, kBothDescribes},
    {"mirror delete", "Alter"},
    {"mirror describe", "Describe"},
    {"mirror list", "Describe"},
    {"mirror pause", "Alter"},
    {"mirror resume", "Alter"},
    {"mirror start", "Alter"},
    {"mirror create", "Alter"},
    {"mirror stop", "Alter"},
    {"produce", "", "Write"},
    {"quorum describe", "Describe"},
    {"quorum", "Alter"},
    {"quota describe", "DescribeConfigs"},
    {"quota list", "DescribeConfigs"},
    {"quota", "AlterConfigs"},
    {"reassign cancel", kBothAlters, "Describe and AlterConfigs"},
    {"reassign start", kBothAlters, "Describe and AlterConfigs"},
    {"reassign wait", "Describe and AlterConfigs", "Describe and AlterConfigs"},
    {"reassign", "Describe", "Describe"},
    {"storage scrub", "Alter", "Describe"},
    {"storage skip", "Alter", "Delete"},
    {"storage", "Describe", "Describe"},
    {"tier", "Describe", "Describe"},
    {"topic alter", "", "Alter"},
    {"topic create", "", "Create"},
    {"topic delete", "", "Delete"},
    {"topic describe", "Describe", kBothDescribes},
    {"topic restore", "Alter"},
    {"topic trim", "Describe", "Delete"},
    {"topic undelete", "", "Create and Delete"},
    {"txn abort", "Alter", "Read", "", "Describe"},
    {"txn", "", "Read", "", "Describe"},
    {"user describe", "Describe"},
    {"user list", "Describe"},
    {"user", "Alter"}};

struct DeniedResource {
  ErrorCode denial;
  std::string_view NeededAcls::*operations;
  std::string_view name;
};
constexpr DeniedResource kDeniedResources[] = {
    {ErrorCode::kClusterAuthorizationFailed, &NeededAcls::cluster, "cluster"},
    {ErrorCode::kTopicAuthorizationFailed, &NeededAcls::topic, "topic"},
    {ErrorCode::kGroupAuthorizationFailed, &NeededAcls::group, "group"},
    {ErrorCode::kTransactionalIdAuthorizationFailed, &NeededAcls::transactional_id, "transactional id"}};

const DeniedResource* denied_resource(ErrorCode denial) {
  const auto* found = std::ranges::find(kDeniedResources, denial, &DeniedResource::denial);
  return found == std::end(kDeniedResources) ? nullptr : found;
}

}  // namespace

std::string_view needed_operations(std::string_view command, ErrorCode denial) {
  const DeniedResource* resource = denied_resource(denial);
  if (!resource) return {};
  command.remove_prefix(command.find(' ') + 1);
  for (const std::string_view name : {command, command.substr(0, command.find(' '))})
    if (const auto* row = std::ranges::find(kNeededAcls, name, &NeededAcls::command);
        row != std::end(kNeededAcls))
      return row->*resource->operations;
  return {};
}

Error with_needed_acl(Error error, std::string_view operations) {
  const DeniedResource* resource = denied_resource(error.code);
  if (!resource || operations.empty() || error.message.contains(" needs ")) return error;
  error.message += fmt::format("{} This command needs {} on the {}; `moldau acl add` grants that",
                               error.message.ends_with('.') ? "" : ".", operations, resource->name);
  return error;
}

}  // namespace moldau::cli
