// ControllerRegistrar: makes a controller known to the cluster (KIP-919): until the image has this process, it registers with
// the active controller. The active one writes its own registration itself, when its term begins.
// Owner: the control lane.
#pragma once
#include "base/backoff.h"
#include "controller/state/controller_options.h"
#include "io/lifetime.h"
#include "io/runtime.h"
#include "ports/controller.h"
#include "raft/driver/raft_listener.h"
#include "raft/metadata/image_subscriber.h"

namespace moldau {

class ControllerRegistrar final : public ImageSubscriber, public RaftListener {
 public:
  static constexpr Backoff kRetry{std::chrono::milliseconds(100), std::chrono::minutes(2)};

  // `controller` is the active one, wherever it is.
  ControllerRegistrar(io::Runtime& runtime, ports::ControllerPort& controller,
                      const ControllerOptions& options);

  std::string_view name() const override { return "controller registration"; }
  void apply(ImageChange change, io::Task done) override;
  void on_leader_change(const LeaderAndEpoch& leader) override;

 private:
  void register_if_due();
  void answered(const Status& outcome);

  io::Runtime& runtime_;
  io::Lane& lane_;
  ports::ControllerPort& controller_;
  const ControllerOptions& options_;
  bool led_by_another_ = false;
  bool may_register_ = false;  // the metadata version knows of controllers
  bool registered_ = false;    // as the image says
  bool in_flight_ = false;
  int failures_ = 0;
  io::Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
