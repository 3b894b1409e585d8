// FetchWait: one fetch from its first read to its response. It reads the partitions that aren't idle. If they have less than
// min_bytes and there is no other reason to respond, it waits until enough has been added or the time is up, and reads again.
// Owner: the subscription's lane. The timer, or the read under way, keeps it alive.
#pragma once
#include <memory>
#include <vector>

#include "replication/partition/fetch_cursors.h"
#include "replication/partition/partitions.h"

namespace moldau {

class FetchWait final : public std::enable_shared_from_this<FetchWait> {
 public:
  using Done = ports::FetchSubscription::Done;
  static void start(Partitions& partitions, io::Lane& from, std::shared_ptr<FetchCursors> cursors,
                    ports::FetchRequest request, Done done);

  FetchWait(Partitions& partitions, io::Lane& from, std::shared_ptr<FetchCursors> cursors,
            ports::FetchRequest request, Done done);

 private:
  void read();
  void on_read(std::vector<ports::FetchOutcome> outcomes);
  void limit_bytes(std::vector<ports::FetchOutcome>& outcomes) const;
  void extend_for_remote(const std::vector<ports::FetchOutcome>& outcomes);
  bool must_answer(const std::vector<ports::FetchOutcome>& outcomes) const;
  void count_throttled(const std::vector<ports::FetchOutcome>& outcomes) const;
  void wait(const std::vector<ports::FetchOutcome>& outcomes);
  bool may_wait() const;
  void arm_timer();
  void on_timer();
  void wake();

  Partitions& partitions_;
  io::Lane& from_;
  std::shared_ptr<FetchCursors> cursors_;
  ports::FetchRequest request_;  // its parts are those of the pass; other lanes read it until on_read()
  Done done_;
  Instant deadline_;
  bool first_ = true;  // it hasn't waited yet
  bool waiting_ = false;
  io::Timer timer_;
};

}  // namespace moldau
