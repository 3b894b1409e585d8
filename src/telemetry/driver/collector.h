// Collector: a broker's client telemetry (KIP-714). It exists only with telemetry.enable=true, and has no timer.
// Owner: the last data lane, where the callbacks run. Any lane may call it. The pool decodes one payload at a time, so that
// telemetry cannot keep disk work waiting.
#pragma once
#include <deque>
#include <functional>
#include <memory>

#include "io/runtime.h"
#include "ports/images.h"
#include "ports/metrics.h"
#include "telemetry/client_instances.h"

namespace moldau::telemetry {

class Collector : public std::enable_shared_from_this<Collector> {
 public:
  using Subscribed = std::move_only_function<void(const Result<ClientSubscription>&)>;
  using Pushed = std::move_only_function<void(ErrorCode)>;

  Collector(io::Runtime& runtime, const ports::ImagesPort& images, TelemetryLimits limits);

  int32_t max_bytes() const { return max_bytes_; }
  void subscribe(ClientIdentity client, Subscribed done);
  void push(ClientIdentity client, Push push, Pushed done);
  void add_metrics(metrics::Registry& registry);

 private:
  struct Pending {
    ClientIdentity client;
    Push push;
    Pushed done;
  };

  void run_on_lane(io::Task task);
  void admit(Pending pending);
  void decode_next();
  void on_decoded(Result<PushedMetrics> decoded);
  void finish(Pending& pending, ErrorCode error);

  io::Runtime& runtime_;
  io::Lane& lane_;
  const ports::ImagesPort& images_;
  const int32_t max_bytes_;
  Subscriptions subscriptions_;
  ClientInstances instances_;
  std::deque<Pending> pending_;  // the first is being decoded
  std::map<ErrorCode, uint64_t> pushes_{{ErrorCode::kNone, 0}};
};

}  // namespace moldau::telemetry
