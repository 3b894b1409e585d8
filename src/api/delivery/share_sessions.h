// ShareSessions: a broker's share sessions (KIP-932). A session belongs to one member of one group. It has an epoch and the
// partitions that the member fetches, and it ends with the connection that opened it.
//
// Any lane may call, because a client may use its session on several connections. A short lock costs less than moving each
// request to another lane.
#pragma once
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <tuple>
#include <vector>

#include "ports/shares.h"

namespace moldau::api {

inline constexpr int32_t kOpenShareSession = 0, kCloseShareSession = -1;  // epochs

class ShareSessions {
 public:
  using Connection = const void*;                  // only compared
  using Partitions = std::vector<TopicPartition>;  // ascending

  struct View {
    std::shared_ptr<const Partitions> partitions;
    size_t first = 0;  // the index of the partition whose turn it is
  };
  struct Change {
    std::span<const TopicPartition> added;      // ascending
    std::span<const TopicPartition> forgotten;  // ascending
    size_t max_partitions = 0;                  // the session may not grow beyond this
  };

  explicit ShareSessions(size_t max_sessions) : max_sessions_(max_sessions) {}

  // An error leaves the session as it was. open() replaces the member's session; the member keeps its records.
  Result<View> open(const ports::ShareMember& member, Connection connection, Partitions partitions);
  Result<View> advance(const ports::ShareMember& member, int32_t epoch, const Change& change);
  Status close(const ports::ShareMember& member);
  std::vector<ports::ShareMember> close_all_of(Connection connection);

  // A fetch got records, first from this partition. Two cursors alternate in choosing where the next one starts. One moves past
  // the partition that was served, so busy partitions take turns however many idle ones lie between them. The other moves by
  // one, so each partition comes first at some time: SharesPort keeps the order of the rest only within a lane.
  void rotate_past(const ports::ShareMember& member, const TopicPartition& partition);
  size_t size() const;

 private:
  struct Session {
    Connection connection = nullptr;
    int32_t next_epoch = 1;
    std::shared_ptr<const Partitions> partitions;
    size_t deliveries = 0;  // fetches that got records
    std::optional<TopicPartition> last_served;

    View view() const;
  };
  struct ByMember {
    bool operator()(const ports::ShareMember& a, const ports::ShareMember& b) const {
      return std::tie(a.id, a.group) < std::tie(b.id, b.group);
    }
  };

  const size_t max_sessions_;
  mutable std::mutex mutex_;
  std::map<ports::ShareMember, Session, ByMember> sessions_;
};

}  // namespace moldau::api
