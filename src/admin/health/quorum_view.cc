#include "admin/health/quorum_view.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/messages/describe_quorum.h"

namespace moldau::health {

const QuorumMember* QuorumView::voter(int32_t id) const {
  const auto at =
      std::ranges::find_if(members, [id](const QuorumMember& m) { return m.is_voter && m.id == id; });
  return at == members.end() ? nullptr : &*at;
}

bool QuorumView::is_caught_up(int32_t id) const {
  return std::ranges::any_of(members, [id](const QuorumMember& m) { return m.id == id && m.caught_up; });
}

int64_t QuorumView::voter_count() const {
  return std::ranges::count_if(members, &QuorumMember::is_voter);
}

int64_t QuorumView::caught_up_voter_count() const {
  return std::ranges::count_if(members, [](const QuorumMember& m) { return m.is_voter && m.caught_up; });
}

bool QuorumView::is_confirmed() const {
  return caught_up_voter_count() >= majority_of(voter_count());
}

std::unexpected<Error> no_controller(std::string_view why) {
  return fail(ErrorCode::kNotController,
              fmt::format("no active controller is confirmed: {}. A majority of the voters must run, reach "
                          "each other and have their metadata logs; a voter with a new disk does not count",
                          why));
}

std::optional<QuorumView> read_quorum(const protocol::DescribeQuorumResponse& response) {
  if (response.error_code != 0 || response.topics.empty() || response.topics[0].partitions.empty())
    return std::nullopt;
  const auto& partition = response.topics[0].partitions[0];
  if (partition.error_code != 0) return std::nullopt;
  QuorumView view{partition.leader_id, partition.leader_epoch, partition.high_watermark, {}};
  for (const auto* list : {&partition.current_voters, &partition.observers})
    for (const auto& m : *list)
      view.members.push_back({m.replica_id, m.replica_directory_id, list == &partition.current_voters,
                              m.log_end_offset, m.last_fetch_timestamp});
  return view;
}

QuorumView mark_caught_up(const QuorumView& earlier, QuorumView later) {
  // A new leader has no high watermark until it has committed a record of its own epoch.
  const bool comparable = earlier.epoch == later.epoch && earlier.high_watermark >= 0;
  for (QuorumMember& member : later.members) {
    const auto before = std::ranges::find_if(earlier.members, [&](const QuorumMember& m) {
      return m.id == member.id && m.directory_id == member.directory_id;
    });
    const WallMs fetched_before = before == earlier.members.end() ? -1 : before->last_fetch_ms;
    const bool leads = member.is_voter && member.id == later.leader;
    member.has_fetched = member.last_fetch_ms > fetched_before;
    member.caught_up =
        comparable && (leads || (member.has_fetched && member.log_end >= earlier.high_watermark));
  }
  return later;
}

bool expects_more_fetches(const QuorumView& view, Duration window) {
  const QuorumMember* leader = view.voter(view.leader);  // its last fetch is the time of the response
  if (!leader || !view.is_confirmed()) return true;
  return std::ranges::any_of(view.members, [&](const QuorumMember& m) {
    return !m.caught_up && ms_between(m.last_fetch_ms, leader->last_fetch_ms) < to_ms(window);
  });
}

std::optional<Result<QuorumView>> QuorumConfirmation::add(QuorumView look, Instant now) {
  QuorumView view = mark_caught_up(first_, std::move(look));
  if (view.epoch != first_.epoch || first_.high_watermark < 0) first_ = view;
  if (expects_more_fetches(view, window_) && now < until_) return std::nullopt;
  if (view.is_confirmed()) return view;
  return no_controller(fmt::format("only {} of {} voters follow controller {}", view.caught_up_voter_count(),
                                   view.voter_count(), view.leader));
}

}  // namespace moldau::health
