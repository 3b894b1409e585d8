// GroupKind: one kind of group in one shard. It keeps its groups in the shard's GroupMap, replays their records and has their
// deadlines. A subclass also plans the kind's own requests. Owner: the GroupShard.
#pragma once
#include "coordinator/group/common/effects.h"
#include "coordinator/group/common/group_map.h"
#include "metadata/cluster_delta.h"

namespace moldau {

class GroupKind {
 public:
  virtual ~GroupKind() = default;

  // The records that replay() gets.
  virtual std::vector<protocol::GroupRecordType> record_types() const = 0;
  virtual Status replay(protocol::GroupRecordType type, Bytes key, std::optional<Bytes> value) = 0;
  // Before loaded(), and for each later image.
  virtual void on_image(const std::shared_ptr<const ClusterImage>& /*image*/, const ClusterDelta& /*delta*/) {
  }
  virtual void loaded(Moment now, Effects& out) = 0;

  virtual std::optional<Instant> next_deadline() const = 0;
  // Handles one deadline that has passed.
  virtual Effects expire(Moment now) = 0;
};

}  // namespace moldau
