// LogLoader: opens a log's directory. Blocking; one use. docs/internals/storage.md tells the same for the person who looks at
// the files.
//
//   tidy        removes what earlier processes meant to remove, completes or drops an interrupted compaction or restart
//   read, plan  finds the segments and their sizes; plan_load() compares them with the manifest, which shows what is lost
//   clean stop  trusts the files; looks only at the active segment's tail
//   otherwise   scans from the segment of the recovery point on, cuts at the first invalid batch that wasn't durable, and rebuilds
//               what follows from the batches: indexes, epochs, producers' state
#pragma once
#include <set>
#include <string>
#include <vector>

#include "log/load/format3_files.h"
#include "log/load/listed_segments.h"
#include "log/load/log_open.h"
#include "log/parts/log_examiner.h"
#include "log/removed/removed_batches.h"
#include "log/segment/segment.h"
#include "log/segment/segment_scan.h"
#include "log/walk/index_build.h"
#include "log/write/log_truncator.h"

namespace moldau {

class LogLoader {
 public:
  LogLoader(LogParts& log, const LogOpen& how) : files_(log.files.disk()), how_(how), log_(log) {}
  Status load(LogTruncator& truncator);

 private:
  io::IoStatus load_files();
  io::IoStatus make_directory();
  io::IoStatus list();
  io::IoStatus tidy();
  io::IoStatus remove_names(const std::vector<std::string>& names);
  io::IoStatus complete_swap(const std::vector<std::string>& swaps);
  io::IoStatus remove_replaced(const std::string& swap);
  io::IoStatus find_segments();
  io::IoStatus remove_orphans();
  io::IoStatus complete_restart();
  io::IoResult<ImportedClues> read_clues(const Format3Files& older, Offset deleted_below);
  io::IoStatus apply_plan(const LogManifest& manifest, const ManifestMark& mark);
  io::IoStatus adopt_listed_epochs();
  io::IoStatus read_epochs();
  io::IoStatus rebuild_unread_epochs();

  io::IoStatus load_clean();
  io::IoStatus recover();
  io::IoResult<ScanEnd> recover_segment(size_t index, Offset next, LeaderEpoch epoch);
  io::IoResult<ScanEnd> recover_durable(size_t index, const io::File& file, const ScanRules& rules,
                                        const std::function<void(const ScannedBatch&)>& visit);
  JudgeRules recovery_rules(size_t index, LeaderEpoch epoch_before) const;
  bool ends_at_witness() const;
  io::IoStatus keep_damage(size_t index, IndexBuild& indexes);
  io::IoStatus cut_after(size_t index, int64_t valid_bytes);
  io::IoResult<bool> hole_after(size_t index, Offset next);
  io::IoStatus remove_damage(size_t index, const ScanEnd& end);
  io::IoResult<int64_t> tail_position(std::shared_ptr<const io::File> records, bool& indexes_fit);
  io::IoStatus rebuild_indexes(size_t index);
  io::IoStatus check_txn_index(size_t index);
  void take_epoch(const BatchFrame& frame);
  io::IoStatus write_indexes(Segment& segment, IndexBuild& indexes);
  void keep_indexes_in_memory(Segment& segment, const IndexBuild& indexes);
  void make_active_grow();
  io::IoStatus rebuild_epochs(size_t segments);
  io::IoStatus complete_epochs();
  io::IoStatus check_last_epochs();
  io::IoStatus remove_stray_snapshots();
  io::IoStatus start_empty(Offset at);
  io::IoStatus finish();

  std::string path(std::string_view name) const { return how_.directory + "/" + std::string(name); }
  bool has(const Segment& segment, std::string_view suffix) const {
    return names_.contains(offset_file_name(segment.base, suffix));
  }
  bool report(int64_t bytes);
  void warn(const std::string& line) { log_.files.warn(line); }

  io::FileSystem& files_;
  const LogOpen& how_;
  LoadPlan plan_;
  LogParts& log_;
  RemovedBatches removed_{files_, log_.files.logger(), how_.directory, how_.now_ms};
  std::set<std::string> names_;  // of the files in the directory
  ReplayedMark replayed_;
  std::string epochs_problem_;  // with Kafka's file, which is then rebuilt
  bool has_epochs_file_ = false;
  LeaderEpochs stored_epochs_;
  int64_t lone_epochs_ = 0;  // so many of the last batches each began an epoch
  ListedSegments listed_{log_, how_, plan_, names_};
  RecoveryProgress progress_;
  Offset contiguous_from_{std::numeric_limits<int64_t>::max()};  // see ScanRules
  bool manifest_lost_ = false;
};

}  // namespace moldau
