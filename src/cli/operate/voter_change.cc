#include "cli/operate/voter_change.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::cli {
namespace {

Status check_dynamic(const health::QuorumView& view) {
  if (std::ranges::none_of(
          view.members, [](const health::QuorumMember& m) { return m.is_voter && m.directory_id.is_zero(); }))
    return {};
  return fail(
      ErrorCode::kUnsupportedVersion,
      "the quorum is static (controller.quorum.voters). Make it dynamic first: moldau features upgrade "
      "--feature kraft.version=1");
}

}  // namespace

Result<Uuid> choose_new_voter(const health::QuorumView& view, int32_t id,
                              const std::optional<Uuid>& directory_id) {
  TRY(check_dynamic(view));
  if (const health::QuorumMember* voter = view.voter(id))
    return fail(
        ErrorCode::kDuplicateVoter,
        fmt::format("node {} is already a voter, with directory id {}. If it has a new disk, remove it first",
                    id, voter->directory_id.text()));
  std::vector<Uuid> found;
  for (const health::QuorumMember& m : view.members)
    if (m.id == id && m.caught_up && directory_id.value_or(m.directory_id) == m.directory_id)
      found.push_back(m.directory_id);
  if (found.size() == 1) return found.front();
  if (found.size() > 1)
    return fail(ErrorCode::kDuplicateVoter,
                fmt::format("{} running nodes have the id {}; stop the wrong ones, or give --directory-id",
                            found.size(), id));
  return fail(ErrorCode::kVoterNotFound,
              fmt::format("node {}{} is not a caught-up observer. Start it as a controller with "
                          "controller.quorum.bootstrap.servers; `moldau quorum describe` shows its progress",
                          id, directory_id ? " with directory id " + directory_id->text() : ""));
}

Result<Uuid> choose_leaving_voter(const health::QuorumView& view, int32_t id,
                                  const std::optional<Uuid>& directory_id) {
  TRY(check_dynamic(view));
  const health::QuorumMember* voter = view.voter(id);
  if (!voter || directory_id.value_or(voter->directory_id) != voter->directory_id)
    return fail(ErrorCode::kVoterNotFound,
                fmt::format("node {}{} is not a voter; `moldau quorum describe` lists them", id,
                            directory_id ? " with directory id " + directory_id->text() : ""));
  const int64_t voters = view.voter_count() - 1;
  const int64_t caught_up = view.caught_up_voter_count() - (voter->caught_up ? 1 : 0);
  if (voters == 0) return fail(ErrorCode::kPolicyViolation, fmt::format("node {} is the only voter", id));
  if (caught_up < health::majority_of(voters))
    return fail(
        ErrorCode::kPolicyViolation,
        fmt::format("without node {}, the quorum would need {} of {} voters and have {}. Start or remove the "
                    "lagging voters first",
                    id, health::majority_of(voters), voters, caught_up));
  return voter->directory_id;
}

}  // namespace moldau::cli
