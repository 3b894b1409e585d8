// LedPartition: the uploads, the remote retention and the leader note of one partition, during one leader epoch of this broker.
// Each event or deadline causes a review, which samples the log and starts what is due. Owner: the tier lane.
//
// Invariants
//   CatalogFirst  nothing is planned before the catalog has the records of all earlier leaders
//   OwnStore      no upload or note goes to a store that lacks every trace of the records that are only remote
#pragma once
#include <set>

#include "tiered/catalog/deletion_check.h"
#include "tiered/upload/driver/segment_upload.h"
#include "tiered/upload/driver/upload_context.h"
#include "tiered/upload/leader_view.h"
#include "tiered/upload/note_planner.h"
#include "tiered/upload/retention_planner.h"

namespace moldau::tiered {

class LedPartition {
 public:
  LedPartition(UploadContext& context, LeaderLog log) : context_(context), log_(std::move(log)) {}

  LeaderEpoch epoch() const { return log_.epoch(); }
  void wake();
  void on_table(const SegmentTable& before, const SegmentTable& now);
  void cancel_upload();
  // `done` gets nullopt if the log is not available or not tiered.
  void describe(std::function<void(std::optional<ports::TierPartitionStatus>)> done);

 private:
  struct Activity {  // runs once at a time, and backs off after a failure
    bool running = false;
    int failures = 0;
    Instant not_before{};
    std::string error;
  };
  bool try_begin(Activity& activity);
  void conclude(Activity& activity, std::string_view action, const Status& status);
  Duration backoff(int failures) const;
  void wake_within(Duration delay);
  void wake_at(WallMs wall_ms);

  void review(const LeaderSample& sample, const SegmentTable& table);
  void review_store(const LeaderView& view, const SegmentTable& table);
  void review_upload(const LeaderSample& sample);
  void end_trials();
  void on_uploaded(const Status& status);
  void review_note(const LeaderView& view, const SegmentTable& table);
  void review_retention(const LeaderView& view, const SegmentTable& table, WallMs expiry_ms);
  void skip_gap(const SegmentTable& table, const LeaderView& view, Offset end);
  void raise_log_start(Offset to, std::string_view cause);
  ports::TierPartitionStatus status_of(const LeaderSample& sample) const;

  UploadContext& context_;
  const LeaderLog log_;
  Activity loading_, recognizing_, uploading_, noting_, advancing_, deleting_;
  bool caught_up_ = false;
  bool trusts_store_ = false;
  bool sampling_ = false;
  bool woken_ = false;  // while sampling
  int polls_ = 0;       // reviews in a row that found the log or the replicas not ready
  Offset local_start_{0};
  Offset uploaded_end_{0};  // the local offsets below it have a remote copy
  // A lost segment is uploaded again only once, because the store may lose every upload.
  std::set<Offset> replaced_;           // their last offsets, from the local start on
  std::optional<RemoteSegment> trial_;  // a failed attempt that is kept until the store accepts its objects
  NoteState note_state_;
  std::optional<SegmentTable> at_disabling_;  // set while the remote data is to be deleted
  std::unique_ptr<SegmentUpload> upload_;
  std::unique_ptr<DeletionCheck> deletion_check_;
  TransferSlots::Ticket deletion_check_slot_;
  TransferSlots::Ticket note_slot_, probe_slot_;
  ports::ObjectStore::Call note_call_, probe_call_;
  std::optional<Instant> deadline_;
  io::Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::tiered
