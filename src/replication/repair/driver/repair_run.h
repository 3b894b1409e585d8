// RepairRun: one attempt to repair all damaged ranges of a partition, piece by piece in the order of their offsets. It holds one
// response at a time. Owner: the partition's lane. Destroying it cancels it.
#pragma once
#include <memory>
#include <optional>

#include "replication/partition/partition.h"
#include "replication/repair/driver/repair_peers.h"
#include "replication/repair/repair_piece.h"

namespace moldau {

class RepairRun {
 public:
  // Starts in a later task. `done` runs in a task of its own, and may destroy the run.
  RepairRun(PartitionHost& host, const RepairPeers::Parts& peers, const std::shared_ptr<Partition>& partition,
            io::Task done);

 private:
  using Step = void (RepairRun::*)(Partition&);

  // Runs the step in a later task, while the log is available. Ends the run if the partition has gone.
  void then(Step step);
  void begin_search(Partition& partition);
  void fetch(Partition& partition);
  void read_remote(Partition& partition);
  void on_remote(Partition& partition);
  bool read_own(Partition& partition, const DamagedRange& range);
  void on_own(Partition& partition);
  void leave_for_later(Partition& partition);
  RepairTarget target_of(const Partition& partition, const DamagedRange& range) const;
  void on_response(Partition& partition);
  void on_error(Partition& partition, ErrorCode error, Offset intact_from);
  void on_piece(Partition& partition, RepairPiece piece);
  void replace(Partition& partition, RepairPiece piece);
  void report(const Partition& partition, const std::string& why) const;
  const DamagedRange* searched_range(const Partition& partition) const;
  void report_misses(Partition& partition);
  void finish();

  PartitionHost& host_;
  RepairPeers peers_;
  std::weak_ptr<Partition> partition_;
  io::Task done_;
  Offset next_{0};  // damage below it has been tried
  std::optional<SourceSearch> search_;
  BrokerId last_source_ = kNoBroker;
  RepairPeers::Request request_;
  RepairPeers::Response response_;
  bool remote_tried_ = false;  // for this search
  bool was_kept_ = false;      // likewise: another replica has the offset, but damaged
  bool may_use_own_ = false;   // likewise: only new replicas exist beside it, and its own bytes are untried
  std::string_view origin_;    // of the piece that is being stored; empty: another replica
  ports::RemoteRecords remote_;
  std::string remote_bytes_, own_bytes_;
  io::Timer remote_deadline_;
  std::optional<io::Lifetime> remote_read_;
  std::vector<PartitionDamage::Miss> misses_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
