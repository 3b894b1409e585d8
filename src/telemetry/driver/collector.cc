#include "telemetry/driver/collector.h"

#include <fmt/format.h>

namespace moldau::telemetry {
namespace {

constexpr size_t kMaxPendingPushes = 128;

}  // namespace

Collector::Collector(io::Runtime& runtime, const ports::ImagesPort& images, TelemetryLimits limits)
    : runtime_(runtime),
      lane_(*runtime.lanes().back()),
      images_(images),
      max_bytes_(limits.max_bytes),
      instances_(subscriptions_, limits) {}

// The task sees the current subscriptions.
void Collector::run_on_lane(io::Task task) {
  lane_.run([this, weak = weak_from_this(), task = std::move(task)]() mutable {
    const auto alive = weak.lock();
    if (!alive) return;
    for (const std::string& warning : subscriptions_.update(images_.current(lane_).configs()))
      runtime_.logger().warn("server", warning);
    task();
  });
}

void Collector::subscribe(ClientIdentity client, Subscribed done) {
  run_on_lane([this, client = std::move(client), done = std::move(done)]() mutable {
    done(instances_.subscribe(lane_.clock().now(), client));
  });
}

void Collector::push(ClientIdentity client, Push push, Pushed done) {
  run_on_lane([this, pending = Pending{std::move(client), std::move(push), std::move(done)}]() mutable {
    admit(std::move(pending));
  });
}

void Collector::admit(Pending pending) {
  if (pending_.size() >= kMaxPendingPushes) return finish(pending, ErrorCode::kThrottlingQuotaExceeded);
  const ErrorCode error = instances_.admit(lane_.clock().now(), pending.client, pending.push);
  if (error != ErrorCode::kNone || pending.push.payload.empty()) return finish(pending, error);
  pending_.push_back(std::move(pending));
  if (pending_.size() == 1) decode_next();
}

void Collector::decode_next() {
  runtime_.pool().call(
      lane_,
      [push = std::move(pending_.front().push),
       max_bytes = kMaxPushExpansion * static_cast<size_t>(max_bytes_)] {
        return decode_metrics(static_cast<Codec>(push.compression_type), push.payload, max_bytes);
      },
      [weak = weak_from_this()](Result<PushedMetrics> decoded) {
        if (const auto self = weak.lock()) self->on_decoded(std::move(decoded));
      });
}

void Collector::on_decoded(Result<PushedMetrics> decoded) {
  Pending pending = std::move(pending_.front());
  pending_.pop_front();
  if (!pending_.empty()) decode_next();
  if (!decoded) {
    runtime_.logger().limited(
        io::Level::kWarn, "server",
        fmt::format("refusing the telemetry payload of client instance {} at {}: {}",
                    pending.client.instance.text(), pending.client.address, decoded.error().message));
    return finish(pending, decoded.error().code);
  }
  instances_.store(lane_.clock().now(), pending.client, std::move(*decoded));
  finish(pending, ErrorCode::kNone);
}

void Collector::finish(Pending& pending, ErrorCode error) {
  ++pushes_[error];
  pending.done(error);
}

void Collector::add_metrics(metrics::Registry& registry) {
  registry.add_async([this](const metrics::Scrape&, const metrics::Reply& reply) {
    run_on_lane([this, reply] {
      TelemetrySample sample = instances_.sample(lane_.clock().now());
      sample.pushes = pushes_;
      reply([sample = std::move(sample)](metrics::PrometheusText& out) { write_telemetry(out, sample); });
    });
  });
}

}  // namespace moldau::telemetry
