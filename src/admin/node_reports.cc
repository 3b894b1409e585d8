#include "admin/node_reports.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/json/json.h"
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

json::Array filled_buckets(const metrics::Histogram& histogram) {
  json::Array buckets;
  uint64_t below = 0;
  for (size_t i = 0; i < metrics::Histogram::kBuckets && below < histogram.count(); ++i) {
    const uint64_t end_us = metrics::Histogram::bucket_end(i);
    const uint64_t up_to = histogram.count_up_to(end_us);
    if (up_to > below) buckets.push_back(json::Object{{"up_to_us", end_us}, {"count", up_to - below}});
    below = up_to;
  }
  return buckets;
}

std::string traffic_json(BrokerId node, WallMs started_ms, Duration uptime,
                         const std::vector<TrafficSample>& lanes) {
  TrafficSample sum;
  for (const TrafficSample& lane : lanes) {
    sum.records_in += lane.records_in;
    sum.bytes_in += lane.bytes_in;
    sum.bytes_out += lane.bytes_out;
    sum.produce_times.merge(lane.produce_times);
  }
  return json::serialize(json::Object{{"id", node.value},
                                      {"started_ms", started_ms},
                                      {"uptime_ms", to_ms(uptime)},
                                      {"records_in", sum.records_in},
                                      {"bytes_in", sum.bytes_in},
                                      {"bytes_out", sum.bytes_out},
                                      {"produce_times", filled_buckets(sum.produce_times)}});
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
  lane_timeout_.cancel();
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
  if (request.kind == ReportKind::kTraffic && lane_is_overdue_)
    return respond(std::move(waiter), lane_is_stalled());
  Queue& queue = queues_[request.kind];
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

void NodeReports::start(const ports::ReportRequest& request) {
  const ReportKind kind = request.kind;
  if (kind == ReportKind::kTraffic) return sample_lanes();
  if (kind == ReportKind::kHealth)
    return probes_.health(
        [this](http::Response verdict) { finish(ReportKind::kHealth, std::move(verdict.body)); });
  Result<Writer> writer = sources_.controller(request);
  if (writer) return write(kind, *std::move(writer));
  home_.post(lifetime_.guard([this, kind, error = writer.error()] { finish(kind, std::unexpected(error)); }));
}

void NodeReports::sample_lanes() {
  lane_timeout_ = home_.after(kLaneTimeout, [this] {
    lane_is_overdue_ = true;
    finish(ReportKind::kTraffic, lane_is_stalled());
  });
  io::gather<TrafficSample>(
      home_, runtime_.lanes(), [this](size_t lane, const auto& reply) { reply(sources_.traffic(lane)); },
      lifetime_.guard([this](std::vector<TrafficSample> lanes) {
        lane_timeout_.cancel();
        if (std::exchange(lane_is_overdue_, false)) return;  // the other lanes' samples are outdated
        write(ReportKind::kTraffic,
              [node = sources_.node, started_ms = started_ms_, uptime = home_.clock().now() - started_,
               lanes = std::move(lanes)] { return traffic_json(node, started_ms, uptime, lanes); });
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
