// LogFlusher: makes a log's records durable, with its indexes, snapshots, epochs and manifest. log/log.h describes the calls.
#pragma once
#include <memory>

#include "io/grouped_work.h"
#include "log/write/segment_sync.h"

namespace moldau {

class FlushWork final : public io::GroupedWork {
 public:
  void run() { run_alone(*files_); }
  Offset up_to() const { return up_to_; }

  const std::string& directory() const override { return directory_; }
  size_t syncs() const override;
  size_t steps() const override { return static_cast<size_t>(Step::kNames) + 1; }
  void run_step(size_t step, io::SyncGroup& syncs) override;  // does nothing once a step has failed
  void on_sync_failed(const io::IoError& error) override;

 private:
  friend class LogFlusher;
  enum class Step : uint8_t { kRecords, kIndexes, kManifest, kNames };
  struct Part {  // an index file: written where it isn't yet, then synced
    std::string path;
    int64_t position = 0;
    std::string bytes;
    bool whole = false;  // the bytes are all of the file: what else is in it goes
  };
  struct SmallFile {  // replaced as a whole: a crash leaves either the old or the new content
    std::string path;
    std::string content;
  };
  struct Written {  // entries that the index files of a segment hold afterwards
    Offset segment;
    int32_t offsets = 0;
    int32_t times = 0;
    int32_t txns = 0;
  };
  io::IoStatus sync_records(io::SyncGroup& syncs);
  io::IoStatus write_and_sync(Part& part, io::SyncGroup& syncs);
  io::IoStatus change_mark();
  io::IoStatus write_indexes(io::SyncGroup& syncs);
  io::IoStatus write_small_files(io::SyncGroup& syncs);
  io::IoStatus sync_directory(io::SyncGroup& syncs);
  io::IoStatus take_step(Step step, io::SyncGroup& syncs);

  io::FileSystem* files_ = nullptr;
  std::string directory_;
  Offset up_to_{0};
  uint64_t generation_ = 0;
  std::vector<SegmentSync> records_;
  std::vector<Part> parts_;
  std::vector<SmallFile> small_files_;
  std::vector<Written> written_;
  std::vector<Offset> snapshots_;
  uint64_t epochs_version_ = 0;
  uint64_t damage_version_ = 0;
  ManifestUpdate manifest_;
  ManifestWrite manifest_write_ = ManifestWrite::kSynced;
  std::vector<ListedSegment> listed_, summed_;
  Offset listed_end_{0};
  JournalMark old_mark_, new_mark_;
  std::vector<std::string> replayed_marks_;
  bool has_changed_mark_ = false;
  uint64_t segment_names_ = 0;
  bool sync_directory_ = false;
  bool sync_failed_ = false;
  bool records_durable_ = false;  // with their names, whatever failed afterwards
  io::IoStatus indexes_written_;  // a shortage of space or descriptors there does not stop the next step
  io::IoStatus outcome_;
};

class LogFlusher {
 public:
  explicit LogFlusher(LogParts& log) : log_(log) {}

  bool flush_due() const;
  std::unique_ptr<FlushWork> prepare_flush(Offset up_to);
  Status complete_flush(std::unique_ptr<FlushWork> work);
  Result<std::unique_ptr<FlushWork>> prepare_close();
  Status complete_close(std::unique_ptr<FlushWork> work);

 private:
  std::unique_ptr<FlushWork> make_flush(Offset up_to, bool everything);
  void add_segment(FlushWork& work, size_t index) const;
  void plan_manifest(FlushWork& work, size_t first) const;
  bool mark_lags() const;
  void plan_mark(FlushWork& work, bool closing) const;

  LogParts& log_;
};

}  // namespace moldau
