#include "api/data/fetch_session.h"

#include <absl/hash/hash.h>

namespace moldau::api {

FetchTopicName::FetchTopicName(std::string_view name) {
  if (name.empty()) return;
  text_ = std::make_shared<const std::string>(name);
  hash_ = absl::HashOf(name);
}

void FetchSession::put(const FetchKey& key, ports::FetchPart wanted) {
  const auto [at, is_new] = positions_.try_emplace(key);
  FetchPosition& position = at->second;
  position.key = &at->first;
  if (is_new || position.turn < list_begins_) {
    position.turn = ++turns_;
    if (list_begins_ > 0) listed_.push_back(&position);
    if (!position.subscribed) unsubscribed_.emplace_hint(unsubscribed_.end(), position.turn, &position);
  }
  wanted.partition = position.part.partition;
  if (wanted == position.part) return;
  position.part = wanted;
  if (position.subscribed) subscription->put(position);
}

void FetchSession::forget(const FetchKey& key) {
  const auto at = positions_.find(key);
  if (at == positions_.end()) return;
  listed_.clear();
  drop(at->second);
  positions_.erase(at);
}

void FetchSession::drop(FetchPosition& position) {
  unsubscribe(position);
  unsubscribed_.erase(position.turn);
}

void FetchSession::begin_list() {
  list_begins_ = turns_ + 1;
  listed_.clear();
  unsubscribed_.clear();
}

void FetchSession::end_list() {
  const uint64_t begin = std::exchange(list_begins_, 0);
  if (listed_.size() == positions_.size()) return;
  for (auto at = positions_.begin(); at != positions_.end();) {
    const auto each = at++;
    if (each->second.turn >= begin) continue;
    drop(each->second);
    positions_.erase(each);
  }
}

void FetchSession::subscribe(FetchPosition& position, const Uuid& topic) {
  unsubscribed_.erase(position.turn);
  position.subscribed = true;
  position.part.partition = {topic, PartitionId(position.key->partition)};
  ++topics_[topic].partitions;
  subscription->put(position);
}

void FetchSession::unsubscribe(FetchPosition& position) {
  if (!std::exchange(position.subscribed, false)) return;
  subscription->remove(position);
  unsubscribed_.emplace(position.turn, &position);
  const auto topic = topics_.find(position.part.partition.topic_id);
  if (--topic->second.partitions == 0) topics_.erase(topic);
}

void FetchSession::unsubscribe_all() {
  for (auto& [key, position] : positions_) unsubscribe(position);
}

std::shared_ptr<FetchSession> FetchSessions::find(int32_t id) const {
  const auto at = sessions_.find(id);
  return at == sessions_.end() ? nullptr : at->second;
}

bool FetchSessions::make_room(const FetchSession& added, Instant now) {
  if (sessions_.size() < slots_) return true;
  const auto value = [](const FetchSession& session) {
    return std::pair(session.of_follower, session.size());
  };
  int32_t idle = 0, cheapest = 0;
  Instant idle_since = now - kEvictIdle;
  auto least = value(added);
  for (const auto& [id, session] : sessions_) {
    if (session->last_used < idle_since) idle = id, idle_since = session->last_used;
    const bool old = session->last_used - session->created > kEvictIdle;
    const bool outranked = added.of_follower && !session->of_follower;
    if ((old || outranked) && value(*session) < least) cheapest = id, least = value(*session);
  }
  return sessions_.erase(idle != 0 ? idle : cheapest) == 1;
}

bool FetchSessions::add(const std::shared_ptr<FetchSession>& session, Instant now, uint64_t random) {
  if (!make_room(*session, now)) return false;
  // A positive id that tells the lane and isn't taken.
  do {
    const auto free_bits = static_cast<int32_t>(random % (2147483647 / lanes_ - 1)) + 1;
    session->id = free_bits * lanes_ + lane_;
    random = random * 6364136223846793005u + 1442695040888963407u;
  } while (sessions_.contains(session->id));
  session->created = session->last_used = now;
  sessions_.emplace(session->id, session);
  return true;
}

}  // namespace moldau::api
