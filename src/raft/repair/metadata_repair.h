// MetadataRepair: heals the metadata log of a running node. Owner: the control lane.
//
//   damage ──► roll ──► snapshot from memory ──► resign, repair_metadata_files(), reopen ──► fetch what is still missing
//
// The snapshot supersedes all damage in records that the node has applied. Other records come from the leader, or from PeerRefill.
#pragma once
#include <functional>
#include <optional>

#include "raft/repair/metadata_scrub.h"
#include "raft/repair/peer_refill.h"

namespace moldau {

class MetadataRepair final : public ports::MetadataScrubPort {
 public:
  // `found_at_start`: by repair_metadata_files(). `write_snapshot` begins a snapshot of the applied records, even if one with that id
  // exists, and returns whether one is under way.
  MetadataRepair(RaftDriver& raft, std::optional<ports::Damage> found_at_start,
                 std::function<bool()> write_snapshot);

  void scrub(int64_t max_bytes, MetadataScrub::Done done) override;
  void rewind_scrub() override { scrub_.rewind(); }
  ports::DamageSample damage() const override;

 private:
  enum class Phase : uint8_t { kIntact, kFound, kApplying, kSnapshot, kReopening, kRefilling, kCleaning };

  void on_damage(const ports::Damage& damage);
  void enter(Phase phase);
  void poll_later();
  void poll();
  void await_snapshot();
  void reopen();
  void refill();
  void finish();
  Duration waited() const { return raft_.core.now() - since_; }

  RaftDriver::Parts raft_;
  std::function<bool()> write_snapshot_;
  MetadataScrub scrub_{raft_.core, raft_.log};
  PeerRefill refill_{raft_};
  Phase phase_ = Phase::kIntact;
  Instant since_;   // the start of the phase; while refilling, the last progress
  Offset goal_{0};  // that the snapshot should cover
  uint64_t snapshots_before_ = 0;
  OffsetAndEpoch refilled_to_;
  bool warned_ = false;  // that refilling makes no progress
  ports::Damage damage_;
  ports::DamageSample counts_;
  io::Timer timer_;
  io::Timer scrub_timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
