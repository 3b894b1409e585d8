// NodeReports: makes this node's reports (ports/reports.h). It does not need the admin port.
//
// Invariants
//   R1  At most one report of each kind is being made. Equal requests share it, also those that arrive after it has begun.
//   R2  At most kMaxWaiting requests wait for the reports of one kind.
//   R3  A stalled lane has at most one task of this class in its queue, and delays no request beyond kLaneTimeout.
//   R4  Each request gets one result, also after stop().
// Owner: the control lane. The JSON is written in the pool.
#pragma once
#include <functional>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "admin/health_probes.h"
#include "base/metrics/histogram.h"
#include "io/lifetime.h"
#include "io/runtime.h"
#include "ports/reports.h"

namespace moldau::admin {

struct TrafficSample {  // of one lane
  uint64_t records_in = 0, bytes_in = 0;
  uint64_t bytes_out = 0;  // to consumers
  metrics::Histogram produce_times;
};

class NodeReports final : public ports::ReportsPort {
 public:
  static constexpr size_t kMaxWaiting = 256;
  static constexpr Duration kLaneTimeout = std::chrono::seconds(1);

  using Writer = std::function<std::string()>;  // runs in the pool, on its own copy of the state
  struct Sources {
    BrokerId node;
    int32_t min_insync_replicas = 1;  // in this node's configuration file
    NodeSurvey::Sources survey;
    // For kControllerStatus and kPartitionHistory. Called on the control lane.
    std::function<Result<Writer>(const ports::ReportRequest&)> controller;
    // Called on the data lane with this index.
    std::function<TrafficSample(size_t lane)> traffic;
  };

  NodeReports(io::Runtime& runtime, Sources sources);

  void report(io::Lane& from, ports::ReportRequest request, Done done) override;
  // From now on no source is called, apart from `traffic` in tasks that the lanes already have.
  void stop();

 private:
  struct Waiter {
    io::Lane* lane;
    Done done;
  };
  struct Job {
    ports::ReportRequest request;
    std::vector<Waiter> waiters;
  };
  struct Queue {
    std::list<Job> jobs;  // the first is running
    size_t waiting = 0;
  };

  static void respond(Waiter waiter, Report report);
  void enqueue(ports::ReportRequest request, Waiter waiter);
  void start(const ports::ReportRequest& request);
  void sample_lanes();
  void write(ReportKind kind, Writer writer);
  void finish(ReportKind kind, Result<std::string> json);

  io::Runtime& runtime_;
  io::Lane& home_;
  const Sources sources_;
  const WallMs started_ms_;
  const Instant started_;
  HealthProbes probes_;
  std::map<ReportKind, Queue> queues_;
  io::Timer lane_timeout_;
  bool lane_is_overdue_ = false;
  bool stopped_ = false;
  io::Lifetime lifetime_;
};

}  // namespace moldau::admin
