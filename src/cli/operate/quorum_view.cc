#include "cli/operate/quorum_view.h"

#include <algorithm>

namespace moldau::cli {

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

QuorumView mark_caught_up(const QuorumView& earlier, QuorumView later) {
  // A new leader has no high watermark until it has committed a record of its own epoch.
  const bool comparable = earlier.epoch == later.epoch && earlier.high_watermark >= 0;
  for (QuorumMember& member : later.members) {
    const auto before = std::ranges::find_if(earlier.members, [&](const QuorumMember& m) {
      return m.id == member.id && m.directory_id == member.directory_id;
    });
    const WallMs fetched_before = before == earlier.members.end() ? -1 : before->last_fetch_ms;
    const bool leads = member.is_voter && member.id == later.leader;
    member.caught_up =
        comparable &&
        (leads || (member.last_fetch_ms > fetched_before && member.log_end >= earlier.high_watermark));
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

}  // namespace moldau::cli
