#include "coordinator/group/driver/group_coordinator.h"

#include <algorithm>
#include <set>
#include <utility>

#include "ports/self_contained.h"

namespace moldau {
namespace {

constexpr std::string_view kOffsetsTopic = "__consumer_offsets";
constexpr size_t kItemsPerSample = 8192;  // groups and offsets; well under a millisecond

int16_t code(ErrorCode error) {
  return static_cast<int16_t>(error);
}

std::string lower_case(std::string_view name) {
  std::string text(name);
  std::ranges::transform(text, text.begin(),
                         [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; });
  return text;
}

bool is_state_name(std::string_view lower) {
  constexpr GroupState kStates[] = {GroupState::kEmpty, GroupState::kPreparingRebalance,
                                    GroupState::kCompletingRebalance, GroupState::kStable};
  constexpr consumer::State kConsumerStates[] = {consumer::State::kAssigning, consumer::State::kReconciling};
  const auto has_name = [&](auto state) { return lower_case(name_of(state)) == lower; };
  return std::ranges::any_of(kStates, has_name) || std::ranges::any_of(kConsumerStates, has_name);
}

// The states of a ListGroups filter in lower case, each once. All names that are no state become "", which matches no group.
std::vector<std::string> wanted_states(const std::vector<std::string_view>& names) {
  std::set<std::string> out;
  for (std::string_view name : names) {
    while (!name.empty() && static_cast<unsigned char>(name.front()) <= ' ') name.remove_prefix(1);
    while (!name.empty() && static_cast<unsigned char>(name.back()) <= ' ') name.remove_suffix(1);
    std::string text = lower_case(name);
    out.insert(is_state_name(text) ? std::move(text) : "");
  }
  return {out.begin(), out.end()};
}

GroupTypes wanted_types(const std::vector<std::string_view>& names) {
  const auto wants = [&](std::string_view type) {
    return names.empty() ||
           std::ranges::any_of(names, [&](std::string_view name) { return lower_case(name) == type; });
  };
  return {wants("classic"), wants("consumer")};
}

GroupClient client_of(const ports::RequestContext& caller) {
  return {caller.client_id, caller.client_host(), caller.version, false, caller.topic_access};
}

}  // namespace

GroupCoordinator::GroupCoordinator(io::Runtime& runtime, Partitions& partitions, BrokerId self,
                                   const CoordinatorOptions& options)
    : runtime_(runtime),
      consumer_options_(options.groups.consumer),
      shards_({runtime, partitions, self, std::string(kOffsetsTopic),
               "After the restart most groups map to another partition and lose their committed offsets: "
               "save the offsets first, and restart all brokers together",
               static_cast<const ShardOptions&>(options)},
              [groups = options.groups, &logger = runtime.logger()](const ShardIdentity& identity) {
                return std::make_unique<HostedGroups>(identity, groups, logger);
              }) {}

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

// ---- requests about one group

void GroupCoordinator::join(ports::RequestContext caller, ports::Kept<protocol::JoinGroupRequest> request,
                            ports::Answer<protocol::JoinGroupResponse> answer) {
  io::Lane& from = *caller.lane;
  const ShardPlace place = shards_.place_of(from, request.message.group_id);
  shards_.start(
      from, place,
      [this, caller = std::move(caller), request = std::move(request)](
          HostedGroups& groups, ShardOperation& operation, HostedGroups::JoinCallback reply) {
        const CallId call = groups.park(std::move(reply));
        (void)groups.perform(operation, groups.shard().join(request.message, client_of(caller), call,
                                                            runtime_.random().uuid(), operation.now()));
      },
      std::move(answer));
}

void GroupCoordinator::sync(ports::RequestContext caller, ports::Kept<protocol::SyncGroupRequest> request,
                            ports::Answer<protocol::SyncGroupResponse> answer) {
  const ShardPlace place = shards_.place_of(*caller.lane, request.message.group_id);
  shards_.start(
      *caller.lane, place,
      [request = std::move(request)](HostedGroups& groups, ShardOperation& operation,
                                     HostedGroups::SyncCallback reply) {
        (void)groups.perform(
            operation, groups.shard().sync(request.message, groups.park(std::move(reply)), operation.now()));
      },
      std::move(answer));
}

// plan(groups, request, client, moment) -> Outcome<Response>
template <class Request, class Plan>
void GroupCoordinator::operate(ports::RequestContext caller, ports::Kept<Request> request,
                               ports::Answer<typename Request::Response> answer, Plan plan) {
  io::Lane& from = *caller.lane;
  const ShardPlace place = shards_.place_of(from, request.message.group_id);
  shards_.run(
      from, place,
      [caller = std::move(caller), request = std::move(request), plan](
          HostedGroups& groups,
          ShardOperation& operation) -> Result<ports::Kept<typename Request::Response>> {
        auto outcome = plan(groups, request.message, client_of(caller), operation.now());
        TRY(groups.perform(operation, std::move(outcome.effects)));
        return ports::self_contained(std::move(outcome.response));
      },
      std::move(answer));
}

void GroupCoordinator::heartbeat(ports::RequestContext caller,
                                 ports::Kept<protocol::HeartbeatRequest> request,
                                 ports::Answer<protocol::HeartbeatResponse> answer) {
  operate(std::move(caller), std::move(request), std::move(answer),
          [](HostedGroups& groups, const auto& message, const GroupClient&, Moment now) {
            Outcome<protocol::HeartbeatResponse> out;
            out.response.error_code = code(groups.shard().heartbeat(message, now));
            return out;
          });
}

void GroupCoordinator::leave(ports::RequestContext caller, ports::Kept<protocol::LeaveGroupRequest> request,
                             ports::Answer<protocol::LeaveGroupResponse> answer) {
  operate(std::move(caller), std::move(request), std::move(answer),
          [](HostedGroups& groups, const auto& message, const GroupClient&, Moment now) {
            return groups.shard().leave(message, now);
          });
}

void GroupCoordinator::consumer_heartbeat(ports::RequestContext caller,
                                          ports::Kept<protocol::ConsumerGroupHeartbeatRequest> request,
                                          ports::Answer<protocol::ConsumerGroupHeartbeatResponse> answer) {
  if (!consumer_options_.enabled) return answer(fail(ErrorCode::kUnsupportedVersion));
  if (const Status valid = consumer::check_heartbeat(request.message, caller.version, consumer_options_);
      !valid)
    return answer(std::unexpected(valid.error()));
  io::Lane& from = *caller.lane;
  const ShardPlace place = shards_.place_of(from, request.message.group_id);
  shards_.run(
      from, place,
      [this, caller = std::move(caller), request = std::move(request)](
          HostedGroups& groups,
          ShardOperation& operation) -> Result<ports::Kept<protocol::ConsumerGroupHeartbeatResponse>> {
        const Uuid fresh = request.message.member_id.empty() ? runtime_.random().uuid() : Uuid();
        TRY_ASSIGN(auto outcome, groups.shard().consumer_heartbeat(request.message, client_of(caller), fresh,
                                                                   operation.now()));
        TRY(groups.perform(operation, std::move(outcome.effects)));
        return ports::self_contained(std::move(outcome.response));
      },
      std::move(answer));
}

void GroupCoordinator::commit(ports::RequestContext caller,
                              ports::Kept<protocol::OffsetCommitRequest> request,
                              ports::Answer<protocol::OffsetCommitResponse> answer) {
  operate(std::move(caller), std::move(request), std::move(answer),
          [](HostedGroups& groups, const auto& message, const GroupClient& client, Moment now) {
            return groups.shard().commit(message, client, now, groups.deleted_topics());
          });
}

void GroupCoordinator::commit_in_transaction(ports::RequestContext caller, TransactionalWriter writer,
                                             ports::Kept<protocol::OffsetCommitRequest> request,
                                             ports::Answer<protocol::OffsetCommitResponse> answer) {
  io::Lane& from = *caller.lane;
  const ShardPlace place = shards_.place_of(from, request.message.group_id);
  shards_.run_in_transaction(
      from, place, std::move(writer),
      [caller = std::move(caller), request = std::move(request)](
          HostedGroups& groups,
          ShardOperation& operation) -> Result<ports::Kept<protocol::OffsetCommitResponse>> {
        GroupClient client = client_of(caller);
        client.transactional = true;
        auto outcome =
            groups.shard().commit(request.message, client, operation.now(), groups.deleted_topics());
        TRY(groups.perform(operation, std::move(outcome.effects)));
        return ports::self_contained(std::move(outcome.response));
      },
      std::move(answer));
}

void GroupCoordinator::delete_offsets(ports::RequestContext caller,
                                      ports::Kept<protocol::OffsetDeleteRequest> request,
                                      ports::Answer<protocol::OffsetDeleteResponse> answer) {
  operate(std::move(caller), std::move(request), std::move(answer),
          [](HostedGroups& groups, const auto& message, const GroupClient& client, Moment) {
            return groups.shard().delete_offsets(message, client);
          });
}

// ---- requests about several groups

// plan(hosted, index, arena, effects) returns the Piece of the response for one group. `done` gets the pieces in the order of
// `groups`; their views are valid during that call. A group whose shard has failed gets a piece with its id and the error.
template <class Piece, class Plan, class Done>
void GroupCoordinator::each_group(io::Lane& from, const std::vector<std::string_view>& groups, Plan plan,
                                  Done done) {
  using Planned = Outcome<std::vector<Piece>>;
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
      [groups, done = std::move(done)](auto results) mutable {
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
        done(std::move(pieces));
      });
}

// In the next four, `done` keeps the request alive for the plan.
void GroupCoordinator::fetch(ports::RequestContext caller, ports::Kept<protocol::OffsetFetchRequest> request,
                             ports::Answer<protocol::OffsetFetchResponse> answer) {
  using Piece = protocol::OffsetFetchResponse::OffsetFetchResponseGroup;
  auto kept = std::make_unique<decltype(request)>(std::move(request));
  const auto& message = kept->message;
  std::vector<std::string_view> groups;
  for (const auto& group : message.groups) groups.push_back(group.group_id);
  each_group<Piece>(
      *caller.lane, groups,
      [&message](HostedGroups& hosted, size_t i, Arena& arena, Effects&) {
        return hosted.shard().fetch(message.groups[i], message.require_stable, arena);
      },
      [kept = std::move(kept), answer = std::move(answer)](std::vector<Piece> pieces) mutable {
        // Older consumers know no other code that makes them look for the coordinator again.
        for (Piece& piece : pieces)
          if (piece.error_code == code(ErrorCode::kCoordinatorNotAvailable))
            piece.error_code = code(ErrorCode::kNotCoordinator);
        answer(ports::self_contained(protocol::OffsetFetchResponse{.groups = std::move(pieces)}));
      });
}

void GroupCoordinator::describe(ports::RequestContext caller,
                                ports::Kept<protocol::DescribeGroupsRequest> request,
                                ports::Answer<protocol::DescribeGroupsResponse> answer) {
  using Piece = protocol::DescribeGroupsResponse::DescribedGroup;
  auto kept = std::make_unique<decltype(request)>(std::move(request));
  const auto& groups = kept->message.groups;
  const bool rebalances = kept->message.report_rebalances;
  each_group<Piece>(
      *caller.lane, groups,
      [&groups, version = caller.version, rebalances](HostedGroups& hosted, size_t i, Arena& arena,
                                                      Effects&) {
        return rebalances ? hosted.describe_rebalances(groups[i], arena)
                          : hosted.shard().describe(groups[i], version, arena);
      },
      [kept = std::move(kept), answer = std::move(answer)](std::vector<Piece> pieces) mutable {
        answer(ports::self_contained(protocol::DescribeGroupsResponse{.groups = std::move(pieces)}));
      });
}

void GroupCoordinator::describe_consumers(ports::RequestContext caller,
                                          ports::Kept<protocol::ConsumerGroupDescribeRequest> request,
                                          ports::Answer<protocol::ConsumerGroupDescribeResponse> answer) {
  if (!consumer_options_.enabled) return answer(fail(ErrorCode::kUnsupportedVersion));
  using Piece = consumer::DescribedGroup;
  auto kept = std::make_unique<decltype(request)>(std::move(request));
  const auto& groups = kept->message.group_ids;
  each_group<Piece>(
      *caller.lane, groups,
      [&groups](HostedGroups& hosted, size_t i, Arena& arena, Effects&) {
        return hosted.shard().describe_consumers(groups[i], arena);
      },
      [kept = std::move(kept), answer = std::move(answer)](std::vector<Piece> pieces) mutable {
        // As in Kafka, whichever broker gets the request refuses the empty id, and lists it first.
        for (Piece& piece : pieces)
          if (piece.group_id.empty()) piece = {.error_code = code(ErrorCode::kInvalidGroupId)};
        std::ranges::stable_partition(pieces, [](const Piece& piece) { return piece.group_id.empty(); });
        answer(ports::self_contained(protocol::ConsumerGroupDescribeResponse{.groups = std::move(pieces)}));
      });
}

void GroupCoordinator::remove(ports::RequestContext caller,
                              ports::Kept<protocol::DeleteGroupsRequest> request,
                              ports::Answer<protocol::DeleteGroupsResponse> answer) {
  using Piece = protocol::DeleteGroupsResponse::DeletableGroupResult;
  auto kept = std::make_unique<decltype(request)>(std::move(request));
  const auto& groups = kept->message.groups_names;
  each_group<Piece>(
      *caller.lane, groups,
      [&groups, caller](HostedGroups& hosted, size_t i, Arena&, Effects& effects) {
        return hosted.shard().remove_group(groups[i], effects, client_of(caller));
      },
      [kept = std::move(kept), answer = std::move(answer)](std::vector<Piece> pieces) mutable {
        answer(ports::self_contained(protocol::DeleteGroupsResponse{.results = std::move(pieces)}));
      });
}

void GroupCoordinator::list(ports::RequestContext caller, ports::Kept<protocol::ListGroupsRequest> request,
                            ports::Answer<protocol::ListGroupsResponse> answer) {
  using Listed = Outcome<std::vector<protocol::ListGroupsResponse::ListedGroup>>;
  shards_.run_at_each<Listed>(
      *caller.lane, shards_.led_places(*caller.lane),
      [states = wanted_states(request.message.states_filter),
       types = wanted_types(request.message.types_filter)](HostedGroups& groups, ShardOperation&, size_t) {
        return groups.shard().list(states, types);
      },
      [answer = std::move(answer)](const std::vector<Result<Listed>>& shards) mutable {
        protocol::ListGroupsResponse response;
        for (const Result<Listed>& shard : shards) {
          if (shard)
            response.groups.insert(response.groups.end(), shard->response.begin(), shard->response.end());
          else if (shard.error().code != ErrorCode::kNotCoordinator)  // the next coordinator lists its groups
            return answer(fail(shard.error().code));
        }
        answer(ports::self_contained(std::move(response)));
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
