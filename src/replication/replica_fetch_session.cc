#include "replication/replica_fetch_session.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace moldau {

void ReplicaFetchSession::change(const TopicPartition& id, Entry& entry) {
  if (std::exchange(entry.changed, true)) return;
  changed_.push_back(id);
}

void ReplicaFetchSession::want(const TopicPartition& id, const FetchPoint& from) {
  const auto [at, is_new] = partitions_.try_emplace(id);
  Entry& entry = at->second;
  if (is_new) {
    entry.turn = ++turns_;
    changed_.push_back(id);
  } else if (!entry.wanted || entry.point != from) {
    entry.turn = ++turns_;
    change(id, entry);
  }
  entry.point = from;
  entry.wanted = true;
}

void ReplicaFetchSession::leave(const TopicPartition& id) {
  const auto at = partitions_.find(id);
  if (at == partitions_.end() || !at->second.wanted) return;
  at->second.wanted = false;
  change(id, at->second);
}

ReplicaFetchSession::Request ReplicaFetchSession::next() {
  if (epoch_ == 0) return full();
  Request request{id_, epoch_, {}, {}};
  request.fetch.reserve(changed_.size());
  for (const TopicPartition& id : changed_) {
    const auto at = partitions_.find(id);
    Entry& entry = at->second;
    entry.changed = false;
    if (!entry.wanted) {
      if (entry.in_session) request.forget.push_back(id);
      partitions_.erase(at);
    } else if (!entry.in_session || entry.sent != entry.point) {
      entry.in_session = true;
      entry.sent = entry.point;
      request.fetch.emplace_back(id, entry.point);
    }
  }
  changed_.clear();
  return request;
}

ReplicaFetchSession::Request ReplicaFetchSession::full() {
  Request request{id_, 0, {}, {}};
  changed_.clear();
  absl::erase_if(partitions_, [](const auto& item) { return !item.second.wanted; });
  std::vector<std::pair<uint64_t, TopicPartition>> order;
  for (const auto& [id, entry] : partitions_) order.emplace_back(entry.turn, id);
  std::ranges::sort(order);
  for (const auto& [turn, id] : order) {
    Entry& entry = partitions_.at(id);
    entry.changed = false;
    entry.in_session = true;
    entry.sent = entry.point;
    request.fetch.emplace_back(id, entry.point);
  }
  return request;
}

const FetchPoint* ReplicaFetchSession::asked(const TopicPartition& id) const {
  const auto at = partitions_.find(id);
  return at == partitions_.end() || !at->second.in_session ? nullptr : &at->second.sent;
}

bool ReplicaFetchSession::on_answer(ErrorCode error, int32_t session_id,
                                    std::span<const TopicPartition> answered) {
  if (error != ErrorCode::kNone) {
    restart(error == ErrorCode::kFetchSessionIdNotFound ? 0 : id_);
    return false;
  }
  const bool was_full = epoch_ == 0;
  size_t known = 0;
  for (const TopicPartition& id : answered) known += asked(id) ? 1 : 0;
  const auto in_session =
      was_full ? std::ranges::count_if(partitions_, [](const auto& p) { return p.second.in_session; }) : 0;
  // Everything that a full request named is answered, and nothing that wasn't asked. An empty answer to it is how a broker
  // slows its clients down (KIP-219).
  if (known != answered.size() || (was_full && known != static_cast<size_t>(in_session))) {
    restart(was_full ? 0 : id_);
    return false;
  }
  if (session_id == 0)
    restart(0);
  else if (was_full)
    id_ = session_id, epoch_ = 1;
  else
    epoch_ = epoch_ == std::numeric_limits<int32_t>::max() ? 1 : epoch_ + 1;
  return true;
}

void ReplicaFetchSession::on_lost() {
  restart(id_);
}

// A full request under the old id closes that session at the other end.
void ReplicaFetchSession::restart(int32_t session_id) {
  id_ = session_id;
  epoch_ = 0;
}

}  // namespace moldau
