#include "raft/election_state.h"

#include "protocol/data/quorum_state_data.h"
#include "protocol/json.h"

namespace moldau {
namespace {

std::unexpected<Error> damaged(std::string why) {
  return fail(ErrorCode::kKafkaStorageError, "quorum-state is damaged: " + std::move(why));
}

Result<int32_t> number(const json::Value& object, std::string_view name) {
  const json::Value* value = json::find(&object, name);
  if (!value || !value->is_number()) return damaged("it has no " + std::string(name));
  if (const auto n = json::as_integer<int32_t>(value)) return *n;
  return damaged(std::string(name) + " is " + json::serialize(*value));
}

Result<std::vector<BrokerId>> voters_of(const json::Value& object) {
  std::vector<BrokerId> voters;
  for (const json::Value& voter : json::elements(json::find(&object, "currentVoters"))) {
    TRY_ASSIGN(const int32_t id, number(voter, "voterId"));
    voters.push_back(BrokerId(id));
  }
  return voters;
}

}  // namespace

Result<ElectionState> parse_election_state(std::string_view text) {
  const auto object = json::parse(text);
  if (!object || !object->is_object()) return damaged("it isn't a JSON object");
  TRY_ASSIGN(const int32_t version, number(*object, "data_version"));
  if (version < 0 || version > 1)
    return fail(ErrorCode::kUnsupportedVersion,
                "quorum-state has version " + std::to_string(version) + ", this release supports 0 and 1");
  ElectionState state;
  state.version = static_cast<int16_t>(version);
  TRY_ASSIGN(const int32_t leader, number(*object, "leaderId"));
  TRY_ASSIGN(const int32_t epoch, number(*object, "leaderEpoch"));
  TRY_ASSIGN(const int32_t voted, number(*object, "votedId"));
  state.leader = BrokerId(leader);
  state.epoch = LeaderEpoch(epoch);
  state.voted_for = BrokerId(voted);
  if (version == 0) {
    TRY_ASSIGN(state.voters, voters_of(*object));
  } else if (const json::Value* directory = json::find(&*object, "votedDirectoryId")) {
    const auto id = Uuid::parse(json::as_string(directory).value_or(""));
    if (!id) return damaged("votedDirectoryId is " + json::serialize(*directory));
    state.voted_directory = *id;
  }
  return state;
}

std::string format_election_state(const ElectionState& state) {
  protocol::QuorumStateData data;
  data.leader_id = state.leader.value;
  data.leader_epoch = state.epoch.value;
  data.voted_id = state.voted_for.value;
  data.voted_directory_id = state.voted_directory;
  data.current_voters.emplace();
  for (BrokerId voter : state.voters) data.current_voters->push_back({.voter_id = voter.value});
  json::Value file = protocol::to_json_value(protocol::QuorumStateData::kInfo, &data, state.version);
  file.get_object()["data_version"] = state.version;
  return json::serialize(file);
}

}  // namespace moldau
