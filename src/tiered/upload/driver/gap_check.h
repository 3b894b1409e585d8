// GapCheck: the catalog lists no segment for some offsets at the start of a log. Either an earlier leader has deleted them, or the
// catalog has lost records. Only in the second case does the store still have their manifests. Owner: the tier lane.
#pragma once
#include <set>

#include "tiered/upload/driver/upload_context.h"
#include "tiered/upload/leader_view.h"

namespace moldau::tiered {

class GapCheck {
 public:
  // `done` succeeds if the offsets were deleted. It runs in a later task, and may destroy the check.
  GapCheck(UploadContext& context, const NamedPartition& partition, const SegmentTable& table,
           const LeaderView& view, Offset end, Catalog::Done done);

 private:
  void list(std::string token);
  void on_page(const ports::ObjectStore::Page& page);
  void finish(const Status& status);

  UploadContext& context_;
  const std::string folder_;
  const Offset start_;
  const Offset end_;
  Catalog::Done done_;
  std::set<Uuid> unwanted_;  // below the log start, discarded, or being deleted
  TransferSlots::Ticket slot_;
  ports::ObjectStore::Call call_;
};

}  // namespace moldau::tiered
