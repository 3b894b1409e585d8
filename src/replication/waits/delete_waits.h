// DeleteWaits: DeleteRecords requests that wait until a log start offset has reached theirs: that of the followers, or that in the
// checkpoint file. Owner: the partition's lane.
#pragma once
#include <functional>
#include <list>

#include "io/lane.h"
#include "ports/partitions.h"

namespace moldau {

class DeleteWaits {
 public:
  using Done = std::move_only_function<void(ports::DeleteAnswer)>;

  // `reached` returns the offset that the requests wait for.
  DeleteWaits(io::Lane& lane, std::function<Offset()> reached) : lane_(lane), reached_(std::move(reached)) {}

  bool empty() const { return waits_.empty(); }
  // `done` runs in a task of its own, with the offset reached; with REQUEST_TIMED_OUT at the deadline.
  void add(Offset needed, Instant deadline, Done done);
  void release();  // those whose offset is reached
  void abandon();  // all, with NOT_LEADER_OR_FOLLOWER

 private:
  struct Wait {
    Offset needed;
    Done done;
    io::Timer timer;
  };
  using Waits = std::list<Wait>;
  void complete(Waits::iterator wait, const ports::DeleteAnswer& answer);

  io::Lane& lane_;
  std::function<Offset()> reached_;
  Waits waits_;
};

}  // namespace moldau
