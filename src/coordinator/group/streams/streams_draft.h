// StreamsDraft: a streams group as it will be once a plan's records are replayed. A plan that fails drops its draft.
// Each write invalidates pointers into group().
#pragma once
#include "coordinator/group/common/effects.h"
#include "coordinator/group/streams/streams_records.h"

namespace moldau::streams {

class StreamsDraft {
 public:
  explicit StreamsDraft(const StreamsGroup& group) : before_(group), group_(group) {}

  const StreamsGroup& group() const { return group_; }

  void write(CoordinatorRecord record);
  // Stores `metadata` with the next group epoch. The cause is for the log.
  void start_rebalance(GroupMetadata metadata, std::string cause);
  // Writes the member's tombstones.
  void erase_member(const std::string& id);
  // Also starts a rebalance. `action` is what the member did.
  void remove_member(const std::string& id, std::string_view action);

  // Appends the records and the log lines to `out`.
  void finish(Effects& out);

 private:
  const StreamsGroup before_;
  StreamsGroup group_;
  std::vector<CoordinatorRecord> records_;
  std::optional<std::string> cause_;
};

}  // namespace moldau::streams
