// PartitionMirror: the changes that the leader of a mirrored partition makes to its log. Owner: the partition's lane.
#pragma once
#include "mirror/continuity.h"
#include "replication/replica/partition_checkpoint.h"

namespace moldau {

namespace mirror {
struct Seal;
}

// For the first local write after a stop, if is_seal_due(). If the log would refuse that write's `batch`, it returns the refusal
// and appends nothing, because a program that reads up to the last offset would wait at a seal without a record behind it.
Result<AppendResult> append_due_seal(PartitionLog& owner, PartitionRole& role, MutableBytes batch,
                                     const AppendOptions& how);

class PartitionMirror {
 public:
  PartitionMirror(PartitionLog& owner, PartitionRole& role, PartitionCheckpoint& checkpoint)
      : owner_(owner), role_(role), checkpoint_(checkpoint) {}

  // The other methods need this.
  bool leads_in(LeaderEpoch epoch) const {
    return role_.leads_in(epoch) && role_.accepts_records() && owner_.available();
  }

  mirror::LocalLog local() const;
  bool has_seal() const;
  // Why nothing should be fetched now. An empty text: followers or the disk are just catching up.
  std::optional<std::string_view> obstacle();
  // `done` may run at once. It may have appended only the first batches.
  void append(Buffer batches, LogOwner::Done done) {
    append(std::move(batches), OpenFiles::kInPool, std::move(done));
  }
  using Compared = std::move_only_function<void(Result<mirror::Overlap>)>;
  void compare_last_batch(Buffer of_source, Compared done) {
    compare(std::move(of_source), nullptr, std::move(done));
  }
  void advance_log_start(Offset start);
  // Takes the next steps towards the stop. Returns the seal, or its place, once the copy is committed and on this broker's disk.
  std::optional<mirror::Seal> seal();

 private:
  Log& log() const { return owner_.log(); }
  void append(Buffer batches, OpenFiles open_files, LogOwner::Done done);
  Result<AppendResult> begin_epoch(const BatchHeader& first, OpenFiles open_files);
  void compare(Buffer of_source, const std::shared_ptr<ColdRead>& answered, Compared done);
  void abort_transactions();
  bool make_durable(Offset end);

  PartitionLog& owner_;
  PartitionRole& role_;
  PartitionCheckpoint& checkpoint_;
};

}  // namespace moldau
