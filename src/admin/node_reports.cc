#include "admin/node_reports.h"

#include <algorithm>
#include <utility>

#include "admin/client_report.h"
#include "base/assert.h"
#include "io/fan_out.h"

namespace moldau::admin {
namespace {

std::unexpected<Error> node_is_stopping() {
  return fail(ErrorCode::kBrokerNotAvailable, "The node is shutting down.");
}

// A sum over the other lanes would look like a reset of the counters.
std::unexpected<Error> lane_is_stalled() {
  return fail(ErrorCode::kRequestTimedOut, "One of its threads is blocked, probably by a disk.");
}

}  // namespace

NodeReports::NodeReports(io::Runtime& runtime, Sources sources)
    : runtime_(runtime),
      home_(runtime.control_lane()),
      sources_(std::move(sources)),
      started_ms_(runtime.clock().wall_ms()),
      started_(runtime.clock().now()),
      probes_(home_, runtime.pool(), sources_.node, sources_.min_insync_replicas) {
  probes_.start(sources_.survey);
}

void NodeReports::report(io::Lane& from, ports::ReportRequest request, Done done) {
  home_.run([this, request = std::move(request), waiter = Waiter{&from, std::move(done)}]() mutable {
    enqueue(std::move(request), std::move(waiter));
  });
}

void NodeReports::stop() {
  ASSERT(home_.inside());
  stopped_ = true;
  lifetime_.end();
  next_reading_.cancel();
  probes_.stop();
  for (auto& [kind, queue] : std::exchange(queues_, {}))
    for (Job& job : queue.jobs)
      for (Waiter& waiter : job.waiters) respond(std::move(waiter), node_is_stopping());
}

// Always in a task of its own, so that a callback never finds a queue in the middle of a change.
void NodeReports::respond(Waiter waiter, Report report) {
  waiter.lane->post(
      [done = std::move(waiter.done), report = std::move(report)]() mutable { done(std::move(report)); });
}

void NodeReports::enqueue(ports::ReportRequest request, Waiter waiter) {
  if (stopped_) return respond(std::move(waiter), node_is_stopping());
  Queue& queue = queues_[request.kind];
  if (queue.lane_is_overdue) return respond(std::move(waiter), lane_is_stalled());
  if (queue.waiting == kMaxWaiting)
    return respond(std::move(waiter),
                   fail(ErrorCode::kThrottlingQuotaExceeded, "Too many requests wait for this report."));
  ++queue.waiting;
  const bool was_idle = queue.jobs.empty();
  auto job = std::ranges::find(queue.jobs, request, &Job::request);
  if (job == queue.jobs.end()) job = queue.jobs.insert(job, {std::move(request), {}});
  job->waiters.push_back(std::move(waiter));
  if (was_idle) start(job->request);
}

template <class Sample, class ToJson>
void NodeReports::sample_lanes(ReportKind kind, const std::function<Sample(size_t)>& source, ToJson to_json) {
  Queue& queue = queues_.at(kind);
  queue.lane_timeout = home_.after(kLaneTimeout, [this, kind, &queue] {
    queue.lane_is_overdue = true;
    finish(kind, lane_is_stalled());
  });
  io::gather<Sample>(
      home_, runtime_.lanes(), [&source](size_t lane, const auto& reply) { reply(source(lane)); },
      lifetime_.guard([this, kind, &queue, to_json](std::vector<Sample> lanes) {
        queue.lane_timeout.cancel();
        if (std::exchange(queue.lane_is_overdue, false)) return;  // the other lanes' samples are outdated
        write(kind, [to_json, uptime = home_.clock().now() - started_, lanes = std::move(lanes)] {
          return to_json(lanes, uptime);
        });
      }));
}

void NodeReports::start(const ports::ReportRequest& request) {
  const ReportKind kind = request.kind;
  if (kind == ReportKind::kTraffic)
    return sample_lanes(kind, sources_.traffic,
                        [node = sources_.node, started_ms = started_ms_](const auto& lanes, Duration uptime) {
                          return traffic_json(node, started_ms, uptime, TrafficSample::sum(lanes));
                        });
  if (kind == ReportKind::kClients)
    return sample_lanes(kind, sources_.clients,
                        [](const auto& lanes, Duration /*uptime*/) { return clients_json(lanes); });
  if (kind == ReportKind::kTrafficHistory)
    return write(kind, [history = history_, now = home_.clock().now()] { return history.to_json(now); });
  if (kind == ReportKind::kMetrics)
    return sources_.metrics(
        lifetime_.guard([this, kind](std::string text) { finish(kind, std::move(text)); }));
  if (kind == ReportKind::kHealth)
    return probes_.health(
        [this](http::Response verdict) { finish(ReportKind::kHealth, std::move(verdict.body)); });
  Result<Writer> writer = sources_.controller(request);
  if (writer) return write(kind, *std::move(writer));
  home_.post(lifetime_.guard([this, kind, error = writer.error()] { finish(kind, std::unexpected(error)); }));
}

void NodeReports::record_traffic() {
  io::gather<TrafficSample>(
      home_, runtime_.lanes(), [this](size_t lane, const auto& reply) { reply(sources_.traffic(lane)); },
      lifetime_.guard([this](const std::vector<TrafficSample>& lanes) {
        history_.add(home_.clock().now(), TrafficSample::sum(lanes));
        next_reading_ = home_.after(TrafficHistory::kInterval, [this] { record_traffic(); });
      }));
}

void NodeReports::write(ReportKind kind, Writer writer) {
  runtime_.pool().call(home_, std::move(writer),
                       lifetime_.guard([this, kind](std::string json) { finish(kind, std::move(json)); }));
}

void NodeReports::finish(ReportKind kind, Result<std::string> json) {
  const Report report = json ? Report(std::make_shared<const std::string>(*std::move(json)))
                             : Report(std::unexpected(std::move(json).error()));
  Queue& queue = queues_.at(kind);
  queue.waiting -= queue.jobs.front().waiters.size();
  for (Waiter& waiter : queue.jobs.front().waiters) respond(std::move(waiter), report);
  queue.jobs.pop_front();
  if (!queue.jobs.empty()) start(queue.jobs.front().request);
}

}  // namespace moldau::admin
