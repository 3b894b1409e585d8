// Fetch sessions (KIP-227): the broker remembers what a client fetches, so that a request names only what
// changed and an answer only what is new.
//
// Owner: one lane; a session lives on the lane whose index its id tells.
// Invariants
//
//   F1  at most `slots` sessions; a new one replaces the session that has been idle longest, if that is more than
//       kEvictIdle. Otherwise it replaces the least valuable session, if it is more valuable itself: a follower's is worth
//       more than a consumer's, then a larger one more than a smaller one. A session that was no older than kEvictIdle at its
//       last use is replaced only if it is a consumer's and the new one is a follower's
//
//   F2  a session's epoch is the number of the request that it expects next; 0 never comes again
#pragma once
#include <absl/container/btree_map.h>
#include <absl/container/node_hash_map.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/data/last_fetches.h"
#include "base/ids.h"
#include "base/time.h"
#include "ports/partitions.h"

namespace moldau::api {

// A topic's name as a request gave it. Copies share the text and its hash: a name may have 32 KB, and a request may list a
// million partitions under it.
class FetchTopicName {
 public:
  FetchTopicName() = default;
  explicit FetchTopicName(std::string_view name);

  std::string_view text() const { return text_ ? std::string_view(*text_) : std::string_view(); }
  bool operator==(const FetchTopicName& other) const {
    return text_ == other.text_ || (hash_ == other.hash_ && text() == other.text());
  }
  template <class H>
  friend H AbslHashValue(H h, const FetchTopicName& name) {
    return H::combine(std::move(h), name.hash_);
  }

 private:
  std::shared_ptr<const std::string> text_;  // null: empty
  size_t hash_ = 0;
};

struct FetchKey {  // by name up to version 12, by id from 13; the other is empty
  FetchTopicName topic;
  Uuid topic_id;
  int32_t partition = 0;
  bool operator==(const FetchKey&) const = default;
  template <class H>
  friend H AbslHashValue(H h, const FetchKey& k) {
    return H::combine(std::move(h), k.topic, k.topic_id, k.partition);
  }
};

struct FetchPosition : ports::FetchCursor {  // what the client wants of one partition
  const FetchKey* key = nullptr;
  std::string known_as;  // the topic's name, of a position by id, once there was such a topic
  bool subscribed = false;
  ErrorCode refusal = ErrorCode::kNone;  // why it isn't subscribed
  // What it was told last: an incremental answer repeats only what differs.
  int64_t told_high_watermark = -1;
  int64_t told_log_start = -1;
  int64_t told_last_stable_offset = -1;
  int64_t told_removal_bound = -1;
};

class FetchSession {
 public:
  struct Topic {
    uint64_t partitions = 0;  // subscribed
    uint64_t reads = 0;       // since `uncounted_fetches` was 0
  };

  // Adds at the end, or changes in place. `wanted.partition` is ignored.
  void put(const FetchKey& key, ports::FetchPart wanted);
  void forget(const FetchKey& key);
  // A full fetch puts its partitions between these calls. They take its order, and all others are forgotten.
  void begin_list();
  void end_list();
  const std::vector<FetchPosition*>& listed() const { return listed_; }  // until the next forget()
  // Served with data: others come first next time.
  void rotate(FetchPosition& position) { position.turn = ++turns_; }
  size_t size() const { return positions_.size(); }

  // New positions and refused ones, by turn.
  const absl::btree_map<uint64_t, FetchPosition*>& unsubscribed() const { return unsubscribed_; }
  void subscribe(FetchPosition& position, const Uuid& topic);
  void unsubscribe(FetchPosition& position);
  void unsubscribe_all();
  absl::btree_map<Uuid, Topic>& topics() { return topics_; }

  std::unique_ptr<ports::FetchSubscription> subscription;
  int32_t id = 0;
  int32_t epoch = 1;
  bool by_topic_id = false;
  bool of_follower = false;
  Instant created{};
  Instant last_used{};
  bool in_use = false;             // by a request that waits; a second one meanwhile is refused by its epoch
  Offset checked_image{-1};        // all subscribed topics exist in the image with this offset
  uint64_t uncounted_fetches = 0;  // in the metrics of the partitions that they didn't read
  Instant counted{};

 private:
  void drop(FetchPosition& position);

  absl::node_hash_map<FetchKey, FetchPosition> positions_;
  absl::btree_map<uint64_t, FetchPosition*> unsubscribed_;
  absl::btree_map<Uuid, Topic> topics_;
  std::vector<FetchPosition*> listed_;
  uint64_t turns_ = 0;
  uint64_t list_begins_ = 0;  // while listing, the first turn of the list; otherwise 0
};

class FetchSessions {
 public:
  static constexpr Duration kEvictIdle = std::chrono::minutes(2);

  FetchSessions(size_t slots, int lane, int lanes)
      : slots_(slots),
        lane_(lane),
        lanes_(lanes),
        last_fetches_(LastFetches::kNodeLimit / static_cast<size_t>(lanes)) {}

  // Which lane has the session of that id.
  static int lane_of(int32_t id, int lanes) { return id % lanes; }
  std::shared_ptr<FetchSession> find(int32_t id) const;
  void remove(int32_t id) { sessions_.erase(id); }
  // Keeps the session under a new id, drawn with `random`. False: there is no room, the client goes on
  // without one.
  bool add(const std::shared_ptr<FetchSession>& session, Instant now, uint64_t random);
  size_t size() const { return sessions_.size(); }
  LastFetches& last_fetches() { return last_fetches_; }

 private:
  bool make_room(const FetchSession& added, Instant now);

  size_t slots_;
  int lane_, lanes_;
  absl::btree_map<int32_t, std::shared_ptr<FetchSession>> sessions_;  // in an order that a seed replays
  LastFetches last_fetches_;
};

// The epoch after `epoch`: 2^31-1 is followed by 1.
constexpr int32_t next_session_epoch(int32_t epoch) {
  return epoch == 2147483647 ? 1 : epoch + 1;
}

}  // namespace moldau::api
