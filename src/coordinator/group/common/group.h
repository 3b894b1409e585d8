// Group: what the shard and the offsets need from a group of any kind.
#pragma once
#include <functional>
#include <memory>

#include "base/ids.h"
#include "coordinator/common/shard_write.h"
#include "metadata/topic_access.h"

namespace moldau {

struct GroupClient {
  std::string_view id;                              // client.id
  std::string host;                                 // as Java writes an address: /127.0.0.1
  int16_t version = 0;                              // of the request
  bool transactional = false;                       // it commits offsets with TxnOffsetCommit
  std::shared_ptr<const TopicAccess> topic_access;  // of a ConsumerGroupHeartbeat; null: all topics
};

// The sender of an offset commit.
struct Committer {
  std::string_view member_id;
  std::optional<std::string_view> instance_id;
  int32_t epoch = -1;   // the generation or the member epoch
  int16_t version = 0;  // of OffsetCommit
  bool transactional = false;
};

// Checks each partition of a commit; an error fails the whole request. Empty: all are allowed. Valid until the group changes.
using CommitPermit = std::function<ErrorCode(std::string_view topic, const TopicPartition&)>;

class Group {
 public:
  // As ListGroups shows them. The type and the state are string literals.
  struct Listing {
    std::string_view type, state, protocol_type;
  };

  virtual ~Group() = default;

  virtual const std::string& id() const = 0;
  virtual Listing listing() const = 0;
  virtual size_t size() const = 0;  // members
  // Only an empty group is deleted.
  virtual bool is_empty() const { return size() == 0; }
  // Whether it is removed once it has neither members nor offsets.
  virtual bool expires() const { return true; }
  // Whether other coordinators have state of it. It is not deleted before that state is.
  virtual bool has_remote_state() const { return false; }
  // Adds the records that remove the group, without its offsets.
  virtual void add_tombstones(std::vector<CoordinatorRecord>& records) const = 0;

  virtual Result<CommitPermit> permit_commit(const Committer& committer) const = 0;
  virtual ErrorCode check_offset_fetch(std::optional<std::string_view> /*member*/, int32_t /*epoch*/) const {
    return ErrorCode::kNone;
  }
  virtual ErrorCode check_offset_delete() const { return ErrorCode::kNone; }
  // The offsets of such a topic neither expire nor can be deleted.
  virtual bool is_subscribed_to(std::string_view topic) const = 0;
  virtual std::vector<std::string> list_subscriptions() const { return {}; }  // as far as they are known
  // Since when the subscriptions have not changed. Nullopt if they are unknown: then no offset expires.
  virtual std::optional<WallMs> unchanged_since(WallMs now) const = 0;
  // For a group that lacks that time: a record that stores `now`. The check of the retention writes it.
  virtual std::optional<CoordinatorRecord> unchanged_since_record(WallMs /*now*/) const { return {}; }
};

}  // namespace moldau
