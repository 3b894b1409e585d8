#include "operations/mirror/group_facts.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "client/share_offsets.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/offset_fetch.h"

namespace moldau::client {
namespace {

constexpr int64_t kUnstableOffset = -1;
constexpr size_t kGroupsAtOnce = 1000;
constexpr std::string_view kAnyGroup = "~any-group";  // only an ACL for all groups is likely to cover it

using GroupsAt = std::vector<std::pair<std::string, BrokerId>>;

// Sends make(group) to each group's broker without waiting in between, and passes the replies to take(group, reply).
template <class Request>
Status ask_about_groups(Cluster& cluster, const GroupsAt& groups, protocol::VersionRange versions,
                        const auto& make, const auto& take) {
  for (size_t first = 0; first < groups.size(); first += kGroupsAtOnce) {
    const auto some = std::span(groups).subspan(first, std::min(kGroupsAtOnce, groups.size() - first));
    std::vector<Cluster::Ask<Request>> asks;
    for (const auto& [name, broker] : some) asks.push_back({broker, make(name)});
    const auto replies = cluster.ask_each<Request>(asks, versions);
    for (size_t i = 0; i < some.size(); ++i) TRY(take(some[i].first, replies[i]));
  }
  return {};
}

// Returns those that may have committed offsets.
Result<GroupsAt> list_groups_of(Cluster& cluster, const std::vector<BrokerId>& brokers,
                                const mirror::NameFilter& filter, ClusterFacts& facts) {
  std::vector<Cluster::Ask<protocol::ListGroupsRequest>> asks;
  asks.reserve(brokers.size());
  for (const BrokerId broker : brokers) asks.push_back({broker, {}});
  auto replies = cluster.ask_each<protocol::ListGroupsRequest>(asks);
  GroupsAt groups;
  for (size_t i = 0; i < brokers.size(); ++i) {
    TRY_ASSIGN(const auto listed, std::move(replies[i]));
    if (listed->error_code != 0)
      return std::unexpected(
          answer_error(fmt::format("the groups of broker {}", brokers[i].value), listed->error_code));
    for (const auto& group : listed->groups) {
      if (!filter.matches(group.group_id)) continue;
      const std::string name(group.group_id);
      if (group.group_state != "Empty" && !group.protocol_type.empty())
        facts.occupied_groups[name] = brokers[i];
      if (equal_ignoring_case(group.group_type, "share"))
        facts.share_groups[name] = brokers[i];
      else
        groups.emplace_back(name, brokers[i]);
    }
  }
  return groups;
}

void take_offsets(const std::string& name, const protocol::OffsetFetchResponse& response,
                  ClusterFacts& facts) {
  for (const auto& topic : response.topics) {
    for (const auto& p : topic.partitions) {
      const TopicPartitionName partition{std::string(topic.name), p.partition_index};
      if (!facts.ranges.contains(partition)) continue;
      if (p.error_code != 0 || p.committed_offset >= 0)
        facts.groups[name][partition] = p.error_code == 0 ? p.committed_offset : kUnstableOffset;
    }
  }
}

bool means_no_such_group(ErrorCode error) {
  return error == ErrorCode::kNotCoordinator || error == ErrorCode::kGroupIdNotFound ||
         error == ErrorCode::kGroupAuthorizationFailed;
}

// Describes all groups with one kind of request as soon as one of them needs that kind.
class GroupDescriptions {
 public:
  GroupDescriptions(Cluster& cluster, GroupsAt groups) : cluster_(cluster), groups_(std::move(groups)) {}

  template <class Request>
  Result<GroupInfo> get(const std::string& name, const Request& example) {
    const auto [kind, is_new] = by_kind_.try_emplace(Request::kApiKey);
    const auto make = [&](const std::string& each) {
      Request request = example;
      if constexpr (requires { request.group_ids; })
        request.group_ids = {each};
      else
        request.groups = {each};
      return request;
    };
    const auto take = [&found = kind->second](const std::string& each, const auto& reply) {
      if (!reply)
        found[each] = std::unexpected(reply.error());
      else if ((*reply)->groups.empty())
        found[each] = fail(ErrorCode::kGroupIdNotFound);
      else
        found[each] = read_group((*reply)->groups.front());
      return Status();
    };
    if (is_new) TRY(ask_about_groups<Request>(cluster_, groups_, Request::kVersions, make, take));
    return kind->second.at(name);
  }

 private:
  Cluster& cluster_;
  const GroupsAt groups_;
  std::map<protocol::ApiKey, std::map<std::string, Result<GroupInfo>>> by_kind_;
};

std::string share_backlog(const std::string& group, const Result<client::GroupOffsets>& offsets,
                          const ClusterFacts& facts) {
  if (!offsets) return fmt::format("the lag of share group {} ({})", group, offsets.error().message);
  for (const auto& [name, lag] : offsets->share_lags) {
    const auto range = facts.ranges.find(name);
    if (range == facts.ranges.end() || range->second.start == range->second.end) continue;
    if (offsets->errors.contains(name))
      return fmt::format("the lag of share group {} ({})", group, offsets->errors.at(name).message);
    const auto start = offsets->committed.find(name);
    // Version 0 of the response has no lag.
    if (start != offsets->committed.end() && lag.value_or(range->second.end - start->second) > 0)
      return fmt::format("share group {} to finish {}-{} from offset {} in the source", group, name.topic,
                         name.partition, start->second);
  }
  return {};
}

}  // namespace

// FindCoordinator can create a topic. So it asks the broker that lists a group, or else all brokers.
Status read_all_groups(Cluster& cluster, const mirror::NameFilter& filter, std::set<std::string> expected,
                       ClusterFacts& facts) {
  TRY_ASSIGN(const auto metadata, cluster.metadata({}));
  std::vector<BrokerId> brokers;
  for (const auto& broker : metadata->brokers) brokers.emplace_back(broker.node_id);
  TRY_ASSIGN(GroupsAt groups, list_groups_of(cluster, brokers, filter, facts));
  for (const auto& [name, broker] : groups) expected.erase(name);
  for (const std::string& name : expected)
    for (const BrokerId broker : brokers) groups.emplace_back(name, broker);
  const auto make = [](const std::string& name) {
    return protocol::OffsetFetchRequest{.group_id = name, .topics = std::nullopt, .require_stable = true};
  };
  const auto take = [&](const std::string& name, const auto& reply) -> Status {
    if (!reply) return std::unexpected(reply.error());
    const int16_t error = (*reply)->error_code;
    if (error == 0)
      take_offsets(name, reply->message, facts);
    else if (!expected.contains(name) || !means_no_such_group(static_cast<ErrorCode>(error)))
      return std::unexpected(answer_error("group " + name, error));
    return {};
  };
  return ask_about_groups<protocol::OffsetFetchRequest>(cluster, groups, {2, 7}, make, take);
}

Status check_sees_all_groups(Cluster& source, const MirrorStatus& status) {
  const mirror::Settings& settings = status.settings;
  if (settings.values.contains(mirror::kGroupsInclude) || !settings.groups().matches(kAnyGroup)) return {};
  TRY_ASSIGN(const auto metadata, source.metadata({}));
  if (metadata->brokers.empty()) return {};
  const auto make = [](const std::string& name) {
    return protocol::OffsetFetchRequest{.group_id = name, .topics = std::nullopt};
  };
  const auto take = [&](const std::string& /*name*/, const auto& reply) -> Status {
    if (!reply) return std::unexpected(reply.error());
    if (static_cast<ErrorCode>((*reply)->error_code) != ErrorCode::kGroupAuthorizationFailed) return {};
    return fail(
        ErrorCode::kGroupAuthorizationFailed,
        fmt::format(
            "the source hides groups from this user, so their offsets may be missing here. Allow it "
            "to describe the group '*' there, or name the groups to copy with `moldau mirror start {0} "
            "--groups`, or copy none with `moldau mirror start {0} --exclude-groups '.*'`",
            status.name));
  };
  const GroupsAt probe{{std::string(kAnyGroup), BrokerId(metadata->brokers.front().node_id)}};
  return ask_about_groups<protocol::OffsetFetchRequest>(source, probe, {2, 7}, make, take);
}

Result<ClusterFacts> read_group_facts(Cluster& cluster, const MirrorStatus& status) {
  ClusterFacts facts;
  status.for_each_partition([&](const auto& topic, const auto& partition) {
    facts.ranges[{std::string(topic.name), partition.partition_index}];
  });
  TRY(read_all_groups(cluster, status.settings.groups(), {}, facts));
  return facts;
}

Result<std::string> find_consuming_group(Cluster& cluster, const MirrorStatus& status,
                                         const ClusterFacts& facts) {
  GroupDescriptions descriptions(cluster, {facts.occupied_groups.begin(), facts.occupied_groups.end()});
  for (const auto& occupied : facts.occupied_groups) {
    const std::string& name = occupied.first;
    const auto describe = [&](const auto& request) { return descriptions.get(name, request); };
    TRY_ASSIGN(const GroupInfo group, describe_any_kind(name, describe));
    std::set<std::string> assigned;
    for (const GroupMember& member : group.members)
      for (const auto& [topic, partitions] : member.assignment) assigned.insert(topic);
    const bool may_be_rebalancing = assigned.empty() && !group.members.empty() && facts.groups.contains(name);
    if (may_be_rebalancing ||
        std::ranges::any_of(assigned, [&](const auto& topic) { return status.topics.contains(topic); }))
      return name;
  }
  return "";
}

std::string find_share_backlog(Cluster& cluster, const ClusterFacts& facts) {
  using Request = protocol::DescribeShareGroupOffsetsRequest;
  const auto take = [&](const std::string& group, const auto& reply) -> Status {
    std::string backlog = share_backlog(
        group, reply ? client::read_share_offsets(reply->message) : std::unexpected(reply.error()), facts);
    if (backlog.empty()) return {};
    return fail(ErrorCode::kNonEmptyGroup, std::move(backlog));
  };
  const Status finished =
      ask_about_groups<Request>(cluster, {facts.share_groups.begin(), facts.share_groups.end()},
                                Request::kVersions, client::share_offsets_request, take);
  return finished ? "" : finished.error().message;
}

Status finish_share_groups(Cluster& local, Cluster& source, const ClusterFacts& facts) {
  using Request = protocol::DescribeShareGroupOffsetsRequest;
  const auto take = [&](const std::string& group, const auto& reply) -> Status {
    if (!reply) return std::unexpected(reply.error());
    TRY_ASSIGN(const client::GroupOffsets offsets, client::read_share_offsets(reply->message));
    std::map<TopicPartitionName, int64_t> ends;
    for (const auto& [name, start] : offsets.committed)
      if (facts.ranges.contains(name)) ends[name] = facts.ranges.at(name).end;
    if (ends.empty()) return {};
    Status moved = client::alter_share_offsets(local, group, ends);
    if (moved || moved.error().code != ErrorCode::kNonEmptyGroup) return moved;
    return fail(
        ErrorCode::kNonEmptyGroup,
        fmt::format("share group {} has members here, which get the jobs that are done in the source. "
                    "Stop them, or exclude the group with `moldau mirror start --exclude-groups`",
                    group));
  };
  return ask_about_groups<Request>(source, {facts.share_groups.begin(), facts.share_groups.end()},
                                   Request::kVersions, client::share_offsets_request, take);
}

std::vector<std::string> groups_only_here(const ClusterFacts& source, const ClusterFacts& local) {
  std::vector<std::string> names;
  for (const auto& [group, offsets] : local.groups) {
    const auto theirs = source.groups.find(group);
    if (theirs == source.groups.end() || !std::ranges::all_of(offsets, [&](const auto& entry) {
          return theirs->second.contains(entry.first);
        }))
      names.push_back(group);
  }
  return names;
}

std::optional<MirrorDifference> compare_group_facts(const std::string& group, const MirrorStatus& status,
                                                    const ClusterFacts& source, const ClusterFacts& local) {
  const auto ours = local.groups.find(group);
  const bool is_local = status.local_groups.contains(group);
  for (const auto& [name, offset] : source.groups.at(group)) {
    if (offset == kUnstableOffset)
      return MirrorDifference{"group " + group, "a transaction is committing its offsets in the source",
                              true};
    const int64_t wanted = std::min(offset, source.ranges.at(name).end);
    std::string here = "missing";
    if (ours != local.groups.end() && ours->second.contains(name)) {
      const int64_t own = ours->second.at(name);
      const bool may_run_here = is_local || has_stopped(status.topics.at(name.topic));
      if (own == wanted || (may_run_here && (own > wanted || own == kUnstableOffset))) continue;
      here = std::to_string(own);
    }
    return MirrorDifference{
        "group " + group,
        fmt::format(
            "its offset in {}-{} is {} in the source, and {} here{}", name.topic, name.partition, offset,
            here,
            is_local
                ? ". It has members or commits here: stop them and delete those offsets, or exclude the group"
                : ""),
        true};
  }
  return std::nullopt;
}

}  // namespace moldau::client
