// ListedSegments: compares the segments that a start has found with those that the manifest lists. What is listed and absent is lost.
// Without a current manifest, only its mark and the indexes can show a loss. Blocking.
#pragma once
#include <set>
#include <string>

#include "log/load/log_open.h"
#include "log/manifest/load_plan.h"
#include "log/parts/log_parts.h"

namespace moldau {

class ListedSegments {
 public:
  // `names` are the directory's files.
  ListedSegments(LogParts& log, const LogOpen& how, const LoadPlan& plan, std::set<std::string>& names)
      : log_(log), how_(how), plan_(plan), names_(names) {}

  bool is_current() const { return !manifest_.segments.empty(); }
  const LogManifest& manifest() const { return manifest_; }
  const ListedSegment* closed(Offset base) const;  // null unless its final size is listed
  bool lacks_listed_tail() const;

  // Before the segments are loaded: a file between two listed segments was merged into the first.
  io::IoStatus set_aside_unlisted(RemovedBatches& removed);
  // Gives each lost segment an empty file and a damaged range. A lost end of the log is left to recovery.
  io::IoStatus restore_lost(Offset durable_end);
  // If the manifest is lost, its mark tells how many segments are. Call the first before any file changes.
  void count_absent(const ManifestMark& mark);
  io::IoStatus restore_absent(const ManifestMark& mark);
  // Without a mark: offsets between the stored log start offset and the first segment are presumed lost.
  io::IoStatus presume_lost_head();
  // Examines the closed segments that had damage, or whose size has changed.
  io::IoStatus check_closed(RemovedBatches& removed);
  // Lists the log as it was loaded.
  io::IoStatus relist(const ReplayedMark& replayed);

 private:
  io::IoResult<std::vector<Offset>> indexes_without_segment(Offset durable_end) const;
  io::IoResult<bool> ends_before(size_t index, std::optional<Offset> offset) const;
  io::IoStatus add_empty_file(Offset base);
  io::IoStatus add_unlisted_loss(Offset base);
  io::IoStatus restore_head(Offset first);
  io::IoStatus restore_gaps(const ManifestMark& mark);
  io::IoStatus examine(size_t index, RemovedBatches& removed);
  void record_lost(size_t index, std::string reason);

  LogParts& log_;
  const LogOpen& how_;
  const LoadPlan& plan_;
  std::set<std::string>& names_;
  const LogManifest& manifest_ = log_.manifest->content();
  bool is_overlaid_ = false;  // an old copy has brought its mark, and may have shortened a segment
  int64_t absent_ = 0;        // segments that the mark counts, and that have no file yet
};

}  // namespace moldau
