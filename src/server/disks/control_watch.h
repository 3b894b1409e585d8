// ControlWatch: stands in for CutOffWatch while the control lane is blocked, as by a write to the metadata log. It closes the
// clients' connections once a data lane is blocked too, or has a leader that its followers have left. Until then they are of use,
// and new ones would not be accepted. Owner: the admin lane, until the runtime ends.
#pragma once
#include <atomic>

#include "io/runtime.h"
#include "replication/partition/partitions.h"

namespace moldau::server {

class ControlWatch {
 public:
  explicit ControlWatch(io::Runtime& runtime) : runtime_(runtime) {}
  // On any lane. It needs a separate admin lane.
  void start(Partitions& partitions);

 private:
  void tick();
  void respond();  // on the control lane
  void ask_data_lanes();

  io::Runtime& runtime_;
  std::atomic<int> unanswered_ticks_{0};  // not the time, so that a pause of the whole process does not count
  std::atomic<int> stalled_ticks_{0};     // of some data lane, while the control lane still ran
  Partitions* partitions_ = nullptr;
  std::atomic<size_t> asked_lanes_{0};
  std::atomic<bool> is_deserted_{false};
  bool has_hung_up_ = false;
  io::Timer timer_;
};

}  // namespace moldau::server
