// DeletionCheck: the catalog lists no finished segment for some offsets at the start of a log. Either a leader has deleted
// them, or the catalog has lost records. Only in the second case does the store still have their manifests.
// Owner: the tier lane.
#pragma once
#include <functional>
#include <set>
#include <string>

#include "ports/object_store.h"
#include "tiered/segment_table.h"

namespace moldau::tiered {

class DeletionCheck {
 public:
  struct Gap {
    NamedPartition partition;
    Offset first, last;  // both inclusive
    // False for an upload of records that the log has truncated since.
    std::function<bool(const RemoteSegment&)> is_of_log = [](const RemoteSegment&) { return true; };
  };
  using Done = std::move_only_function<void(const Status&)>;

  DeletionCheck(ports::ObjectStore& store, std::string key_prefix, const SegmentTable& table, const Gap& gap);
  // `done` succeeds if the offsets were deleted. It runs in a later task, and may destroy the check.
  void start(Done done);

 private:
  void list(std::string token);
  void on_page(const ports::ObjectStore::Page& page);
  void finish(const Status& status);

  ports::ObjectStore& store_;
  const std::string key_prefix_, folder_;
  const Offset first_, last_;
  std::set<Uuid> explained_;  // segments whose manifests prove no loss
  Done done_;
  ports::ObjectStore::Call call_;
};

}  // namespace moldau::tiered
