#include "coordinator/group/driver/group_coordinator.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/ascii.h"
#include "coordinator/group/streams/streams_kind.h"
#include "replication/partition/partitions.h"

namespace moldau {
namespace {

constexpr std::string_view kOffsetsTopic = "__consumer_offsets";
constexpr size_t kItemsPerSample = 8192;  // groups and offsets; well under a millisecond

int16_t code(ErrorCode error) {
  return static_cast<int16_t>(error);
}

// The states and types of groups that Kafka's protocol defines.
constexpr std::string_view kFilterNames[] = {"empty",
                                             "preparingrebalance",
                                             "completingrebalance",
                                             "stable",
                                             "assigning",
                                             "reconciling",
                                             "notready",
                                             "classic",
                                             "consumer",
                                             "share",
                                             "streams"};

std::string_view without_blanks(std::string_view name) {
  while (!name.empty() && static_cast<unsigned char>(name.front()) <= ' ') name.remove_prefix(1);
  while (!name.empty() && static_cast<unsigned char>(name.back()) <= ' ') name.remove_suffix(1);
  return name;
}

// All unknown names become "", which matches no group. That bounds the size of a filter.
GroupShard::Filter list_filter(const auto& names) {
  GroupShard::Filter out;
  for (const std::string_view name : names) {
    std::string text = lower_case(name);
    if (text == "not_ready") text = "notready";  // Kafka's filter has this spelling
    out.insert(std::ranges::count(kFilterNames, text) > 0 ? std::move(text) : "");
  }
  return out;
}

GroupClient client_of(const ports::RequestContext& caller, bool transactional = false) {
  return {caller.client_id, caller.client_host(), caller.version, transactional, caller.topic_access};
}

std::string principal_of(const ports::RequestContext& caller) {
  return caller.client ? caller.client->principal.type + ":" + caller.client->principal.name : "";
}

// For the heartbeats of KIP-848 and its successors. A member's first heartbeat may get its id in the response.
void note_user(HostedGroups& groups, const auto& request, const auto& outcome, const std::string& principal,
               Moment now) {
  if (!outcome) return;
  const std::optional<std::string_view> given = outcome->response.member_id;
  groups.users().note(request.group_id, request.member_id.empty() ? given.value_or("") : request.member_id,
                      principal, now.now);
}

template <class Response>
Result<ports::KeptAny> perform_outcome(HostedGroups& groups, ShardOperation& operation,
                                       Outcome<Response> outcome) {
  TRY(groups.perform(operation, std::move(outcome.effects)));
  return kept_response(std::move(outcome.response));
}

template <class T>
Result<ports::KeptAny> perform_outcome(HostedGroups& groups, ShardOperation& operation, Result<T> outcome) {
  if (!outcome) return std::unexpected(outcome.error());
  return perform_outcome(groups, operation, std::move(*outcome));
}

// As in Kafka, whichever broker gets the request refuses the empty id, and lists it first.
template <class Response>
Response described_groups(std::vector<typename Response::DescribedGroup> groups) {
  for (auto& group : groups)
    if (group.group_id.empty()) group = {.error_code = code(ErrorCode::kInvalidGroupId)};
  std::ranges::stable_partition(groups, [](const auto& group) { return group.group_id.empty(); });
  return {.groups = std::move(groups)};
}

}  // namespace

GroupCoordinator::GroupCoordinator(const Parts& parts, const CoordinatorOptions& options)
    : runtime_(parts.runtime),
      consumer_options_(options.groups.consumer),
      serves_streams_(options.groups.streams.enabled),
      shards_({parts.runtime, parts.partitions, parts.self, std::string(kOffsetsTopic),
               "After the restart most groups map to another partition and lose their committed offsets: "
               "save the offsets first, and restart all brokers together",
               static_cast<const ShardOptions&>(options)},
              [parts, options](const ShardIdentity& identity) {
                const HostedGroups::ShareParts share{options.shares, *parts.runtime.lanes()[identity.lane],
                                                     parts.share_state};
                return std::make_unique<HostedGroups>(identity, options.groups, share,
                                                      parts.runtime.logger());
              }),
      share_offsets_({shards_,
                      parts.share_state,
                      {runtime_.control_lane(), parts.partitions, parts.peers, parts.self, parts.listener},
                      image_}) {}

GroupCoordinator::~GroupCoordinator() = default;

PartitionId GroupCoordinator::partition_for(const io::Lane& lane, const TopicImage& offsets_topic,
                                            std::string_view group) const {
  return shards_.partition_for(lane, offsets_topic, group);
}

void GroupCoordinator::apply(ImageChange change, io::Task done) {
  image_ = change.image;
  shards_.apply(change);
  done();
}

void GroupCoordinator::execute(Command command) {
  using namespace protocol;
  const MessageInfo* type = &command.request.message.info();
  if (type == &DescribeShareGroupOffsetsRequest::kInfo) return share_offsets_.describe(std::move(command));
  if (type == &AlterShareGroupOffsetsRequest::kInfo) return share_offsets_.alter(std::move(command));
  if (type == &DeleteShareGroupOffsetsRequest::kInfo) return share_offsets_.remove(std::move(command));
  dispatch<HeartbeatRequest, ConsumerGroupHeartbeatRequest, OffsetCommitRequest, OffsetFetchRequest,
           JoinGroupRequest, SyncGroupRequest, LeaveGroupRequest, OffsetDeleteRequest, DescribeGroupsRequest,
           ConsumerGroupDescribeRequest, ShareGroupHeartbeatRequest, ShareGroupDescribeRequest,
           DeleteGroupsRequest, ListGroupsRequest, StreamsGroupHeartbeatRequest, StreamsGroupDescribeRequest,
           StreamsGroupTopologyDescriptionUpdateRequest>(command);
}

template <class Request, class... Others>
void GroupCoordinator::dispatch(Command& command) {
  if constexpr (sizeof...(Others) > 0)
    if (&command.request.message.info() != &Request::kInfo) return dispatch<Others...>(command);
  const Request& request = command.request.message.as<Request>();
  serve(request, std::move(command));
}

// ---- requests about one group

// plan(groups, client, callback, moment) parks the callback and returns Effects.
template <class Plan>
void GroupCoordinator::park(std::string_view group, Command command, Plan plan) {
  io::Lane& from = *command.context.lane;
  shards_.start(
      from, shards_.place_of(from, group),
      [caller = std::move(command.context), request = std::move(command.request), plan](
          HostedGroups& groups, ShardOperation& operation, HostedGroups::Callback reply) {
        (void)groups.perform(operation, plan(groups, client_of(caller), std::move(reply), operation.now()));
      },
      std::move(command.answer));
}

void GroupCoordinator::serve(const protocol::JoinGroupRequest& request, Command command) {
  const std::string principal = principal_of(command.context);
  park(request.group_id, std::move(command),
       [&, principal](auto& groups, const auto& client, auto reply, Moment now) {
         const CallId call = groups.park_join(std::move(reply), {std::string(request.group_id), principal});
         return groups.shard().join(request, client, call, runtime_.random().uuid(), now);
       });
}

void GroupCoordinator::serve(const protocol::SyncGroupRequest& request, Command command) {
  park(request.group_id, std::move(command), [&](auto& groups, const auto&, auto reply, Moment now) {
    return groups.shard().sync(request, groups.park_sync(std::move(reply)), now);
  });
}

// plan(groups, client, moment) returns an Outcome, or a Result of one.
template <class Plan>
void GroupCoordinator::operate(std::string_view group, Command command, Plan plan) {
  io::Lane& from = *command.context.lane;
  const ShardPlace place = shards_.place_of(from, group);
  // One type for all plans, so that the runtime's templates are compiled once.
  std::move_only_function<Result<ports::KeptAny>(HostedGroups&, ShardOperation&)> run =
      [caller = std::move(command.context), request = std::move(command.request),
       transactional = command.writer.has_value(),
       plan](HostedGroups& groups, ShardOperation& operation) -> Result<ports::KeptAny> {
    return perform_outcome(groups, operation,
                           plan(groups, client_of(caller, transactional), operation.now()));
  };
  if (!command.writer) return shards_.run(from, place, std::move(run), std::move(command.answer));
  shards_.run_in_transaction(from, place, std::move(*command.writer), std::move(run),
                             std::move(command.answer));
}

void GroupCoordinator::serve(const protocol::HeartbeatRequest& request, Command command) {
  const std::string principal = principal_of(command.context);
  operate(request.group_id, std::move(command),
          [&, principal](HostedGroups& groups, const auto&, Moment now) {
            const ErrorCode error = groups.shard().heartbeat(request, now);
            if (error == ErrorCode::kNone)
              groups.users().note(request.group_id, request.member_id, principal, now.now);
            return Outcome<protocol::HeartbeatResponse>{{.error_code = code(error)}};
          });
}

void GroupCoordinator::serve(const protocol::LeaveGroupRequest& request, Command command) {
  operate(request.group_id, std::move(command),
          [&](HostedGroups& groups, const auto&, Moment now) { return groups.shard().leave(request, now); });
}

void GroupCoordinator::serve(const protocol::ConsumerGroupHeartbeatRequest& request, Command command) {
  if (!consumer_options_.enabled) return command.answer(fail(ErrorCode::kUnsupportedVersion));
  const Status valid = consumer::check_heartbeat(request, command.context.version, consumer_options_);
  if (!valid) return command.answer(std::unexpected(valid.error()));
  const std::string principal = principal_of(command.context);
  operate(request.group_id, std::move(command),
          [&, principal](HostedGroups& groups, const auto& client, Moment now) {
            const Uuid fresh = request.member_id.empty() ? runtime_.random().uuid() : Uuid();
            auto outcome = groups.shard().consumers().heartbeat(request, client, fresh, now);
            note_user(groups, request, outcome, principal, now);
            return outcome;
          });
}

void GroupCoordinator::serve(const protocol::ShareGroupHeartbeatRequest& request, Command command) {
  if (const Status valid = share_group::check_heartbeat(request); !valid)
    return command.answer(std::unexpected(valid.error()));
  const std::string principal = principal_of(command.context);
  operate(request.group_id, std::move(command),
          [&, principal](HostedGroups& groups, const auto& client, Moment now) {
            auto outcome = groups.shares().heartbeat(request, client, now);
            note_user(groups, request, outcome, principal, now);
            return outcome;
          });
}

void GroupCoordinator::serve(const protocol::OffsetCommitRequest& request, Command command) {
  auto ends = std::move(command.copied_ends);
  operate(request.group_id, std::move(command),
          [&, ends = std::move(ends)](HostedGroups& groups, const auto& client, Moment now) {
            if (ends) return groups.shard().offset_manager().copy(request, *ends, now.wall_ms);
            groups.note_commit(request);
            return groups.shard().commit(request, client, now, groups.deleted_topics());
          });
}

void GroupCoordinator::serve(const protocol::OffsetDeleteRequest& request, Command command) {
  operate(request.group_id, std::move(command), [&](HostedGroups& groups, const auto& client, Moment) {
    return groups.shard().offset_manager().delete_offsets(request, client);
  });
}

// ---- requests about several groups

// plan(hosted, index, arena, effects) returns the piece of the response for one group. `finish` makes the response from the pieces,
// which are in the order of `groups`. A group whose shard has failed gets a piece with its id and the error.
template <class Plan, class Finish>
void GroupCoordinator::each_group(const std::vector<std::string_view>& groups, Command command, Plan plan,
                                  Finish finish) {
  using Piece = std::invoke_result_t<Plan, HostedGroups&, size_t, Arena&, Effects&>;
  using Planned = Outcome<std::vector<Piece>>;
  io::Lane& from = *command.context.lane;
  shards_.run_for_keys<Planned>(
      from, groups,
      [plan = std::move(plan)](HostedGroups& hosted, ShardOperation& operation,
                               std::span<const size_t> indexes) -> Result<Planned> {
        Planned out;
        out.response.reserve(indexes.size());
        for (const size_t i : indexes) out.response.push_back(plan(hosted, i, out.arena, out.effects));
        TRY(hosted.perform(operation, std::exchange(out.effects, {})));
        return out;
      },
      [groups, command = std::move(command), finish](auto results) mutable {
        std::vector<Piece> pieces(groups.size());
        for (auto& [indexes, result] : results) {
          for (size_t i = 0; i < indexes.size(); ++i) {
            Piece& piece = pieces[indexes[i]];
            if (result) {
              piece = std::move(result->response[i]);
            } else {
              piece.group_id = groups[indexes[i]];
              piece.error_code = code(result.error().code);
            }
          }
        }
        command.answer(kept_response(finish(std::move(pieces))));
      });
}

void GroupCoordinator::serve(const protocol::OffsetFetchRequest& request, Command command) {
  std::vector<std::string_view> groups;
  for (const auto& group : request.groups) groups.push_back(group.group_id);
  const auto plan = [&](HostedGroups& hosted, size_t i, Arena& arena, Effects&) {
    return hosted.shard().offset_manager().fetch(request.groups[i], request.require_stable, arena);
  };
  each_group(groups, std::move(command), plan, [](auto pieces) {
    // Older consumers know no other code that makes them look for the coordinator again.
    for (auto& piece : pieces)
      if (piece.error_code == code(ErrorCode::kCoordinatorNotAvailable))
        piece.error_code = code(ErrorCode::kNotCoordinator);
    return protocol::OffsetFetchResponse{.groups = std::move(pieces)};
  });
}

void GroupCoordinator::serve(const protocol::DescribeGroupsRequest& request, Command command) {
  const auto plan = [&, version = command.context.version](auto& hosted, size_t i, Arena& arena, Effects&) {
    if (request.report_users) return hosted.describe_users(request.groups[i], arena);
    return request.report_rebalances ? hosted.describe_rebalances(request.groups[i], arena)
                                     : hosted.shard().classic().describe(request.groups[i], version, arena);
  };
  each_group(request.groups, std::move(command), plan,
             [](auto pieces) { return protocol::DescribeGroupsResponse{.groups = std::move(pieces)}; });
}

void GroupCoordinator::serve(const protocol::ConsumerGroupDescribeRequest& request, Command command) {
  if (!consumer_options_.enabled) return command.answer(fail(ErrorCode::kUnsupportedVersion));
  const auto plan = [&](HostedGroups& hosted, size_t i, Arena& arena, Effects&) {
    return hosted.shard().consumers().describe(request.group_ids[i], arena);
  };
  each_group(request.group_ids, std::move(command), plan,
             described_groups<protocol::ConsumerGroupDescribeResponse>);
}

void GroupCoordinator::serve(const protocol::ShareGroupDescribeRequest& request, Command command) {
  const auto plan = [&](HostedGroups& hosted, size_t i, Arena& arena, Effects&) {
    return hosted.shares().describe(request.group_ids[i], arena);
  };
  each_group(request.group_ids, std::move(command), plan,
             described_groups<protocol::ShareGroupDescribeResponse>);
}

void GroupCoordinator::serve(const protocol::DeleteGroupsRequest& request, Command command) {
  const auto plan = [&, caller = command.context](HostedGroups& hosted, size_t i, Arena&, Effects& effects) {
    return hosted.shard().remove_group(request.groups_names[i], effects, client_of(caller));
  };
  io::Lane& from = *command.context.lane;
  share_offsets_.delete_state(
      from, request.groups_names, [this, &request, plan, command = std::move(command)]() mutable {
        each_group(request.groups_names, std::move(command), plan,
                   [](auto pieces) { return protocol::DeleteGroupsResponse{.results = std::move(pieces)}; });
      });
}

void GroupCoordinator::serve(const protocol::ListGroupsRequest& request, Command command) {
  using Listed = GroupShard::Listed;
  shards_.run_at_each<Listed>(
      *command.context.lane, shards_.led_places(*command.context.lane),
      [states = list_filter(request.states_filter | std::views::transform(without_blanks)),
       types = list_filter(request.types_filter)](HostedGroups& groups, ShardOperation&, size_t) {
        return groups.shard().list(states, types);
      },
      [answer = std::move(command.answer)](const std::vector<Result<Listed>>& shards) mutable {
        protocol::ListGroupsResponse response;
        for (const Result<Listed>& shard : shards) {
          if (shard)
            response.groups.insert(response.groups.end(), shard->response.begin(), shard->response.end());
          else if (shard.error().code != ErrorCode::kNotCoordinator)  // the next coordinator lists its groups
            return answer(fail(shard.error().code));
        }
        answer(kept_response(std::move(response)));
      });
}

// ---- streams groups

void GroupCoordinator::serve(const protocol::StreamsGroupHeartbeatRequest& request, Command command) {
  if (!serves_streams_) return command.answer(fail(ErrorCode::kUnsupportedVersion));
  if (const Status valid = streams::check_heartbeat(request); !valid)
    return command.answer(std::unexpected(valid.error()));
  const auto plan = [&request, missing = command.missing_topics, principal = principal_of(command.context)](
                        HostedGroups& groups, const GroupClient& client,
                        Moment now) -> Result<Outcome<streams::HeartbeatResponse>> {
    auto outcome = groups.shard().streams_groups().heartbeat(request, client, now);
    note_user(groups, request, outcome, principal, now);
    if (outcome && missing && !outcome->missing_topics.topics.empty())
      *missing = ports::self_contained(std::move(outcome->missing_topics));
    return outcome;
  };
  operate(request.group_id, std::move(command), plan);
}

void GroupCoordinator::serve(const protocol::StreamsGroupDescribeRequest& request, Command command) {
  if (!serves_streams_) return command.answer(fail(ErrorCode::kUnsupportedVersion));
  const auto plan = [&](HostedGroups& hosted, size_t i, Arena& arena, Effects&) {
    return hosted.shard().streams_groups().describe(request.group_ids[i],
                                                    request.include_topology_description, arena);
  };
  each_group(request.group_ids, std::move(command), plan,
             described_groups<protocol::StreamsGroupDescribeResponse>);
}

void GroupCoordinator::serve(const protocol::StreamsGroupTopologyDescriptionUpdateRequest& request,
                             Command command) {
  if (!serves_streams_) return command.answer(fail(ErrorCode::kUnsupportedVersion));
  if (const Status valid = streams::check_ids(request.group_id, request.member_id); !valid)
    return command.answer(std::unexpected(valid.error()));
  using Updated = Result<Outcome<streams::DescriptionUpdate::Response>>;
  operate(request.group_id, std::move(command), [&](HostedGroups& groups, const auto&, Moment) -> Updated {
    TRY(groups.shard().streams_groups().update_description(request));
    return {};
  });
}

// ---- metrics

struct GroupCoordinator::Sampling {
  TakeSamples take;
  io::Task done;
  size_t missing;  // shards
};

void GroupCoordinator::sample(TakeSamples take, io::Task done) {
  const std::vector<ShardPlace> places = shards_.led_places(runtime_.control_lane());
  if (places.empty()) return done();
  const auto sampling = std::make_shared<Sampling>(std::move(take), std::move(done), places.size());
  for (const ShardPlace& place : places) sample_from(sampling, place, {});
}

// Each slice is a task of its own, also if the control lane is the shard's lane.
void GroupCoordinator::sample_from(const std::shared_ptr<Sampling>& sampling, ShardPlace place,
                                   std::string from) {
  runtime_.control_lane().post([this, sampling, place, from = std::move(from)] {
    shards_.run<GroupSamples>(
        runtime_.control_lane(), place,
        [from](HostedGroups& groups, ShardOperation&) { return groups.sample(from, kItemsPerSample); },
        [this, sampling, place](Result<GroupSamples> slice) {
          if (slice) sampling->take(std::move(slice->groups));
          if (slice && slice->next) return sample_from(sampling, place, std::move(*slice->next));
          if (--sampling->missing == 0) sampling->done();
        });
  });
}

}  // namespace moldau
