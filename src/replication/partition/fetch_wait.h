// FetchWait: one fetch from its first read to its answer. Reads; if there is less than min_bytes and no
// reason to answer anyway, waits until the partitions grow or the time is up, and reads again. Owner: the
// asking lane. The timer, or the read under way, keeps it alive.
#pragma once
#include <memory>
#include <vector>

#include "replication/partition/fetch_watch.h"
#include "replication/partition/partitions.h"

namespace moldau {

class FetchWait final : public FetchWaiter, public std::enable_shared_from_this<FetchWait> {
 public:
  static void start(Partitions& partitions, io::Lane& from,
                    std::shared_ptr<const ports::FetchRequest> request, ports::FetchDone done);

  FetchWait(Partitions& partitions, io::Lane& from, std::shared_ptr<const ports::FetchRequest> request,
            ports::FetchDone done);

  void grew(int64_t bytes) override;
  void looked(bool same) override;

 private:
  void read();
  void on_read(std::vector<ports::FetchOutcome> outcomes);
  void limit_bytes(std::vector<ports::FetchOutcome>& outcomes) const;
  bool must_answer(const std::vector<ports::FetchOutcome>& outcomes) const;
  void count_throttled(const std::vector<ports::FetchOutcome>& outcomes) const;
  void wait(std::vector<ports::FetchOutcome> outcomes);
  bool may_wait() const;
  void arm_timer();
  void on_timer();
  void look_again();

  Partitions& partitions_;
  io::Lane& from_;
  std::shared_ptr<const ports::FetchRequest> request_;
  ports::FetchDone done_;
  Instant deadline_;
  bool first_ = true;    // it hasn't waited yet
  int64_t missing_ = 0;  // bytes until min_bytes
  bool waiting_ = false;
  std::shared_ptr<std::vector<uint64_t>> news_;       // by lane: before it was read; each lane uses its own
  std::vector<std::shared_ptr<FetchWatch>> watches_;  // one a lane, while waiting
  std::vector<ports::FetchOutcome> last_;             // of a read that found nothing; what it waits on
  size_t looks_ = 0;                                  // lanes that haven't told whether anything has changed
  bool same_ = true;
  io::Timer timer_;
};

}  // namespace moldau
