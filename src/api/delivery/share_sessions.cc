#include "api/delivery/share_sessions.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace moldau::api {

ShareSessions::View ShareSessions::Session::view() const {
  if (!last_served || partitions->empty()) return {partitions};
  if (deliveries % 2 == 1) return {partitions, (deliveries / 2 + 1) % partitions->size()};
  const auto next = std::ranges::upper_bound(*partitions, *last_served);
  return {partitions, next == partitions->end() ? 0 : static_cast<size_t>(next - partitions->begin())};
}

Result<ShareSessions::View> ShareSessions::open(const ports::ShareMember& member, Connection connection,
                                                Partitions partitions) {
  const std::lock_guard lock(mutex_);
  if (sessions_.size() >= max_sessions_ && !sessions_.contains(member))
    return fail(ErrorCode::kShareSessionLimitReached);
  Session& session = sessions_[member];
  session.connection = connection;
  session.next_epoch = 1;
  session.partitions = std::make_shared<Partitions>(std::move(partitions));
  return session.view();
}

Result<ShareSessions::View> ShareSessions::advance(const ports::ShareMember& member, int32_t epoch,
                                                   const Change& change) {
  const std::lock_guard lock(mutex_);
  const auto found = sessions_.find(member);
  if (found == sessions_.end()) return fail(ErrorCode::kShareSessionNotFound);
  Session& session = found->second;
  if (epoch != session.next_epoch) return fail(ErrorCode::kInvalidShareSessionEpoch);
  const Partitions& current = *session.partitions;
  const auto is_known = [&](const TopicPartition& id) { return std::ranges::binary_search(current, id); };
  if (!change.forgotten.empty() || !std::ranges::all_of(change.added, is_known)) {
    Partitions next;
    std::ranges::set_union(current, change.added, std::back_inserter(next));
    std::erase_if(next,
                  [&](const TopicPartition& id) { return std::ranges::binary_search(change.forgotten, id); });
    if (next.size() > std::max(current.size(), change.max_partitions))
      return invalid_request("The share session would have more partitions than the cluster.");
    session.partitions = std::make_shared<Partitions>(std::move(next));
  }
  session.next_epoch = epoch == std::numeric_limits<int32_t>::max() ? 1 : epoch + 1;
  return session.view();
}

Status ShareSessions::close(const ports::ShareMember& member) {
  const std::lock_guard lock(mutex_);
  if (sessions_.erase(member) == 0) return fail(ErrorCode::kShareSessionNotFound);
  return {};
}

std::vector<ports::ShareMember> ShareSessions::close_all_of(Connection connection) {
  const std::lock_guard lock(mutex_);
  std::vector<ports::ShareMember> closed;
  for (const auto& [member, session] : sessions_)
    if (session.connection == connection) closed.push_back(member);
  for (const ports::ShareMember& member : closed) sessions_.erase(member);
  return closed;
}

void ShareSessions::rotate_past(const ports::ShareMember& member, const TopicPartition& partition) {
  const std::lock_guard lock(mutex_);
  const auto found = sessions_.find(member);
  if (found != sessions_.end() && found->second.deliveries++ % 2 == 0) found->second.last_served = partition;
}

size_t ShareSessions::size() const {
  const std::lock_guard lock(mutex_);
  return sessions_.size();
}

}  // namespace moldau::api
