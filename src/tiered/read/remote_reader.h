// RemoteReader: serves fetches, searches by time and the restarts of followers from the store (docs/internals/tiered-storage.md).
//
// Invariants
//   OnlyVerifiedRecords  a reader gets only whole, verified batches of its replica's epoch history
//   NoSkippedRecords     a read passes over offsets only if an intact segment has no records there, or if they are damaged and
//                        in remote.skipped.offsets
// Owner: the tier lane. The constructor and the calls of the port may run on any lane.
#pragma once
#include <mutex>

#include "ports/remote_logs.h"
#include "tiered/catalog/catalog.h"
#include "tiered/read/confirmed_segments.h"
#include "tiered/read/remote_view.h"

namespace moldau {
class ClusterImage;
}

namespace moldau::tiered {

class RemoteReader final : public ports::RemoteLogs {
 public:
  struct Parts {
    io::Runtime& runtime;
    const config::TierOptions& options;
    std::vector<std::string> log_directories;  // those that are online
    const io::ReservingFileSystem* reserves = nullptr;
  };
  explicit RemoteReader(Parts parts);
  ~RemoteReader() override;

  // Returns the name of a topic that exists, or null.
  using TopicNames = std::function<const std::string*(const Uuid&)>;
  // Call it before the catalog loads. Until then, reads are pending.
  void start(ports::ObjectStore& store, Catalog& catalog);
  void set_topics(TopicNames names);
  void set_skip_lists(ReadReport::SkipLists lists) { report_.set_skip_lists(std::move(lists)); }
  void apply(std::shared_ptr<const ClusterImage> image, BrokerId self);
  // See ConfirmedSegments.
  void await_deletions(const Uuid& topic, int32_t partitions, Duration window) {
    confirmed_.await_deletions(topic, partitions, window);
  }
  void set_limits(const config::TierLimits& limits);
  void add_status(ports::TierStatus& status) const;
  void close();

  std::optional<Offset> covered_end(const TopicPartition& partition, const ports::EpochStarts& epochs,
                                    Offset from) const override;
  Offset confirmed_end(const TopicPartition& partition, const ports::EpochStarts& epochs,
                       Offset local_start) override;
  void recheck(io::Lane& from, Recheck request, RecheckDone done) override;
  std::optional<bool> has_segments(const TopicPartition& partition, Offset from) const override;
  void read(io::Lane& from, ports::RemoteRead request, ReadDone done, io::Task retry) override;
  void search(io::Lane& from, Search query, SearchDone done) override;
  void scrub(io::Lane& from, ScrubStep step, ScrubDone done) override;
  void find_uploaded_log(io::Lane& from, const Successor& successor, UploadedLogDone done) override;
  bool has_restart_state(const TopicPartition& partition, LeaderEpoch epoch, Offset offset) const override;
  // With kNoLeaderEpoch it fails: with OFFSET_OUT_OF_RANGE if the store shows that the catalog has lost nothing up to `offset`.
  void restart_state(io::Lane& from, const TopicPartition& partition, LeaderEpoch epoch, Offset offset,
                     RestartDone done) override;

 private:
  struct Started;
  struct Reading;
  struct Searching;
  struct Restarting;

  bool is_running() const { return started_ && !closed_; }
  void publish(const TopicPartition& partition, const SegmentTable& table) const;
  std::optional<SegmentTable> published(const TopicPartition& partition) const;
  std::optional<RemoteView> view_of(const ports::RemoteRange& range);

  void advance_read(Reading reading);
  void on_slice(Reading reading, const RemoteView::Place& place, std::optional<ports::RemoteRecords> slice);
  void on_miss(Reading reading, const OpenSegments::Miss& miss);

  void advance_search(uint64_t id);
  void on_scan(uint64_t id, const RemoteView::Place& place, const std::optional<TimeScanned>& scanned);
  void end_search(uint64_t id, ports::OffsetAnswer answer);

  void advance_scrub(ScrubStep step, Instant deadline, ScrubDone done);

  void advance_restart(Restarting restart, Error error);

  io::Runtime& runtime_;
  io::Lane& lane_;
  const std::string key_prefix_;
  const std::optional<int64_t> cache_bytes_;
  const std::vector<std::string> log_directories_;
  config::TierLimits limits_;
  TopicNames topic_names_ = [](const Uuid&) { return nullptr; };
  ReadReport report_{runtime_};
  BlockCache cache_;
  ConfirmedSegments confirmed_;
  std::unique_ptr<Started> started_;
  std::vector<io::Task> early_retries_;
  std::map<uint64_t, std::unique_ptr<Searching>> searches_;
  uint64_t last_search_ = 0;
  bool closed_ = false;
  std::shared_ptr<const ClusterImage> image_;

  // Copies of the catalog's tables for other lanes.
  mutable std::mutex tables_mutex_;
  mutable std::map<TopicPartition, SegmentTable> tables_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::tiered
