// NodeReports: makes this node's reports (ports/reports.h). It does not need the admin port.
//
// Invariants
//   R1  At most one report of each kind is being made. Equal requests share it, also those that arrive after it has begun.
//   R2  At most kMaxWaiting requests wait for the reports of one kind.
//   R3  A stalled lane has at most one task for each kind in its queue, and delays no request beyond kLaneTimeout.
//   R4  Each request gets one result, also after stop().
// Owner: the control lane. The JSON is written in the pool.
#pragma once
#include <functional>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "admin/health_probes.h"
#include "admin/traffic_history.h"
#include "io/lifetime.h"
#include "io/runtime.h"
#include "ports/client_sample.h"
#include "ports/reports.h"

namespace moldau::admin {

class NodeReports final : public ports::ReportsPort {
 public:
  static constexpr size_t kMaxWaiting = 256;
  static constexpr Duration kLaneTimeout = std::chrono::seconds(1);

  using Writer = std::function<std::string()>;  // runs in the pool, on its own copy of the state
  struct Sources {
    BrokerId node;
    int32_t min_insync_replicas = 1;  // in this node's configuration file
    NodeSurvey::Sources survey;
    // For the kinds without a source of their own. Called on the control lane.
    std::function<Result<Writer>(const ports::ReportRequest&)> controller;
    // These are called on the data lane with this index.
    std::function<TrafficSample(size_t lane)> traffic;
    std::function<std::vector<ports::ClientSample>(size_t lane)> clients;
    std::function<void(std::move_only_function<void(std::string)>)> metrics{};  // on the control lane
  };

  NodeReports(io::Runtime& runtime, Sources sources);

  void report(io::Lane& from, ports::ReportRequest request, Done done) override;
  // Reads the traffic now, and then at every TrafficHistory::kInterval. A running broker calls it once.
  void record_traffic();
  // From now on no source is called, apart from those in tasks that the lanes already have.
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
    io::Timer lane_timeout;
    bool lane_is_overdue = false;
  };

  static void respond(Waiter waiter, Report report);
  void enqueue(ports::ReportRequest request, Waiter waiter);
  void start(const ports::ReportRequest& request);
  // `to_json` gets the samples of all lanes, and the uptime at which they were taken.
  template <class Sample, class ToJson>
  void sample_lanes(ReportKind kind, const std::function<Sample(size_t)>& source, ToJson to_json);
  void write(ReportKind kind, Writer writer);
  void finish(ReportKind kind, Result<std::string> json);

  io::Runtime& runtime_;
  io::Lane& home_;
  const Sources sources_;
  const WallMs started_ms_;
  const Instant started_;
  HealthProbes probes_;
  std::map<ReportKind, Queue> queues_;
  TrafficHistory history_;
  io::Timer next_reading_;
  bool stopped_ = false;
  io::Lifetime lifetime_;
};

}  // namespace moldau::admin
