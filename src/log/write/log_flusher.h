// LogFlusher: makes a log's records durable, by a flush or through the journal. log/log.h describes the calls.
#pragma once
#include <array>
#include <memory>
#include <optional>

#include "log/parts/log_parts.h"

namespace moldau {

class FlushWork {
 public:
  // What a step has written must be durable before the next one begins.
  enum class Step : uint8_t { kRecords, kIndexes, kManifest, kNames };
  static constexpr std::array kSteps{Step::kRecords, Step::kIndexes, Step::kManifest, Step::kNames};

  void run();
  // In place of run(), for logs that are closed together. Does nothing once a step has failed.
  void run_step(Step step, io::SyncGroup& syncs);
  void on_sync_failed(const io::IoError& error);
  size_t syncs() const;  // about how many it needs
  Offset up_to() const { return up_to_; }

 private:
  friend class LogFlusher;
  struct Records {  // a segment's .log
    Offset base;
    std::string path;
    std::shared_ptr<io::File> file;  // null: opened by the work
    int64_t size = 0;
    int64_t rewrite_from = 0, rewrite_to = 0;  // S4 of segment.h
    bool damaged = false;  // known or suspected, so the checksums say nothing about the write-back
    bool synced = false;
  };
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
  io::IoStatus sync_records(Records& records, io::SyncGroup& syncs);
  io::IoStatus rewrite(const Records& records, io::File& file);
  io::IoStatus write_and_sync(Part& part, io::SyncGroup& syncs);
  io::IoStatus change_marks();
  io::IoStatus write_indexes(io::SyncGroup& syncs);
  io::IoStatus write_small_files(io::SyncGroup& syncs);
  io::IoStatus sync_directory(io::SyncGroup& syncs);
  io::IoStatus take_step(Step step, io::SyncGroup& syncs);

  io::FileSystem* files_ = nullptr;
  std::string directory_;
  Offset up_to_{0};
  uint64_t generation_ = 0;
  std::vector<Records> records_;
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
  JournalToken old_mark_ = JournalToken::kNone;
  JournalPlace new_mark_;
  bool sync_directory_ = false;
  bool sync_failed_ = false;
  bool records_durable_ = false;  // with their names, whatever failed afterwards
  io::IoStatus indexes_written_;  // a shortage of space or descriptors there does not stop the next step
  io::IoStatus outcome_;
};

struct JournalTail {  // all bytes of a log that are not durable yet
  JournalPlace place;
  int64_t length = 0;
  Offset end{0};
  std::shared_ptr<const io::File> file;
};

class LogFlusher {
 public:
  explicit LogFlusher(LogParts& log) : log_(log) {}

  bool flush_due() const;
  std::unique_ptr<FlushWork> prepare_flush(Offset up_to);
  Status complete_flush(std::unique_ptr<FlushWork> work);
  Result<std::unique_ptr<FlushWork>> prepare_close();
  Status complete_close(std::unique_ptr<FlushWork> work);

  // A flush creates the active segment's mark if the link has a spare token, and removes the mark of a closed segment.
  // The invariants are in log/journal/journal_link.h.
  JournalLink& journal_link() { return log_.durable.journal; }
  std::optional<JournalTail> journal_tail() const;  // nullopt: only a flush will do
  Status on_journaled(const JournalTail& committed, const JournalPin& pin);
  Status leave_journal();  // blocking; before a truncation

 private:
  std::unique_ptr<FlushWork> make_flush(Offset up_to, bool everything);
  void add_segment(FlushWork& work, size_t index) const;
  void plan_manifest(FlushWork& work, size_t first, bool closing) const;
  void plan_marks(FlushWork& work, bool closing) const;
  void note_marks(const FlushWork& work);

  LogParts& log_;
};

}  // namespace moldau
