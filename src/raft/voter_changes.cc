#include "raft/voter_changes.h"

namespace moldau {
namespace {

std::string text_of(const ReplicaKey& key) {
  return "ReplicaKey(id=" + std::to_string(key.id.value) + ", directoryId=" + key.directory_id.text() + ")";
}

std::string text_of(const VoterSet& voters) {
  std::string out;
  for (const auto& [id, node] : voters.nodes()) out += (out.empty() ? "" : ", ") + text_of(node.key);
  return "[" + out + "]";
}

std::unexpected<Error> wait(std::string why) {
  return fail(ErrorCode::kRequestTimedOut, "Request timed out waiting for " + std::move(why));
}

// Whether any change may begin. `what`: "adding" or "removing".
Status check_ready(const VoterChangeView& view, std::string_view what) {
  if (view.pending) return wait("leader to handle previous voter change request");
  if (!view.high_watermark) return wait("leader to establish HWM and fence previous voter changes");
  if (!view.history.is_dynamic())
    return fail(ErrorCode::kUnsupportedVersion, "Cluster doesn't support " + std::string(what) +
                                                    " voter because the kraft.version feature is " +
                                                    std::to_string(view.history.kraft_version()));
  const auto at = view.history.voters_offset();
  if (!at || *at >= *view.high_watermark)
    return wait("voters to commit the latest voter change at " + (at ? std::to_string(at->value) : "none") +
                " with HWM " + std::to_string(view.high_watermark->value));
  return {};
}

bool can_follow(const VoterNode& voter, int16_t version) {
  return voter.least_kraft_version <= version && version <= voter.greatest_kraft_version;
}

}  // namespace

VoterSet with_voter(const VoterSet& voters, const VoterNode& voter) {
  std::vector<VoterNode> out{voter};
  for (const auto& [id, node] : voters.nodes())
    if (id != voter.key.id) out.push_back(node);
  return VoterSet(std::move(out));
}

Status check_add_voter(const VoterChangeView& view, const ReplicaKey& voter) {
  TRY(check_ready(view, "adding"));
  if (view.history.voters().find(voter.id))
    return fail(ErrorCode::kDuplicateVoter, "The voter id for " + text_of(voter) +
                                                " is already part of the set of voters " +
                                                text_of(view.history.voters()) + ".");
  return {};
}

Result<VoterSet> plan_add_voter(const VoterHistory& history, const VoterNode& voter) {
  if (!can_follow(voter, history.kraft_version()))
    return fail(ErrorCode::kInvalidRequest,
                "Aborted add voter operation for " + text_of(voter.key) +
                    " since the kraft.version range (min: " + std::to_string(voter.least_kraft_version) +
                    ", max: " + std::to_string(voter.greatest_kraft_version) +
                    ") doesn't support the finalized version " + std::to_string(history.kraft_version()));
  return with_voter(history.voters(), voter);
}

Result<VoterSet> plan_remove_voter(const VoterChangeView& view, const ReplicaKey& voter) {
  TRY(check_ready(view, "removing"));
  const VoterSet& voters = view.history.voters();
  const VoterNode* known = voters.find(voter.id);
  if (!known || known->key != voter || voters.size() == 1)
    return fail(ErrorCode::kVoterNotFound,
                "Cannot remove voter " + text_of(voter) + " from the set of voters " + text_of(voters));
  std::vector<VoterNode> left;
  for (const auto& [id, node] : voters.nodes())
    if (id != voter.id) left.push_back(node);
  return VoterSet(std::move(left));
}

Result<VoterSet> plan_update_voter(const VoterChangeView& view, const VoterNode& voter) {
  const bool dynamic = view.history.is_dynamic();
  const VoterSet& voters = view.history.voters();
  if (dynamic)
    TRY(check_ready(view, "updating"));
  else if (!view.high_watermark)
    return wait("leader to establish HWM and fence previous voter changes");
  if (!can_follow(voter, view.history.kraft_version()))
    return fail(ErrorCode::kInvalidRequest, "the voter doesn't support the cluster's kraft.version");
  if (dynamic ? !voters.contains(voter.key) : !voters.find(voter.key.id))
    return fail(ErrorCode::kVoterNotFound, text_of(voter.key) + " is not a voter");
  return with_voter(voters, voter);
}

Result<std::optional<VoterSet>> plan_kraft_version(const VoterHistory& history, const VoterSet& told,
                                                   int16_t version) {
  const int16_t now = history.kraft_version();
  if (version == now) return std::nullopt;
  const std::string what = "Invalid upgrade of kraft.version from version " + std::to_string(now) + " to " +
                           std::to_string(version);
  if (version < now)
    return fail(ErrorCode::kInvalidUpdateVersion, what + " because the new version is a downgrade");
  for (const auto& [id, voter] : told.nodes())
    if (voter.key.directory_id == Uuid() || !can_follow(voter, version))
      return fail(ErrorCode::kInvalidUpdateVersion,
                  what + " because not all of the voters support it: voter " + std::to_string(id.value) +
                      " hasn't reported support for it");
  return told;
}

}  // namespace moldau
