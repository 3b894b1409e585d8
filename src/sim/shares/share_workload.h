// ShareWorkload: one share group in a simulated cluster, with its producers, members and administrator, and direct writers at the
// share coordinator. It reports what DeliveryLedger and ShareStateLedger find, and records that never finish.
// Owner: one lane of a client node; finish() runs between two events of the world.
#pragma once
#include <list>

#include "sim/clients/workload.h"
#include "sim/shares/queue_admin.h"
#include "sim/shares/queue_producer.h"
#include "sim/shares/queue_worker.h"
#include "sim/shares/state_writer.h"

namespace moldau::sim {

class ShareWorkload final : public Workload {
 public:
  struct Options {
    int16_t replicas = 3;
    std::map<std::string, std::string> topic_configs;
    ReplicaOracle oracle;
  };

  // Short timeouts, and tiny intervals for snapshots and pruning.
  static std::map<std::string, std::string> draw_broker_configs(Prng& prng);

  ShareWorkload(const ClientWorld& clients, Options options);

  void start() override;
  std::vector<ProgressGoal> progress_goals() const override;
  void finish(const RunUntil& run_until) override;
  void on_acquired(int32_t partition, int64_t first, int64_t last) {
    for (int64_t offset = first; offset <= last; ++offset) queue_.ledger(partition).on_acquired(offset);
  }

 private:
  // These return false after a violation.
  bool finish_state_writers(const RunUntil& run_until);
  bool drain(const RunUntil& run_until);
  bool rewind(const RunUntil& run_until);
  bool await(const RunUntil& run_until, const std::string& problem, const std::function<bool()>& condition);
  bool report_ledger_faults();

  QueueContext queue_;
  QueueObserver observer_;
  QueueAdmin admin_;
  std::list<QueueProducer> producers_;
  std::list<QueueWorker> workers_;
  std::list<StateWriter> state_writers_;
};

}  // namespace moldau::sim
