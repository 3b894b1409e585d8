// CrashWatch: the driver of controller/liveness/crash_detector. A probe is a plain TCP connection that is closed without
// sending anything, whatever the listener's security protocol is.
// Owner: the control lane.
#pragma once
#include <functional>
#include <string>

#include "controller/liveness/crash_detector.h"
#include "io/lifetime.h"
#include "io/runtime.h"
#include "ports/controller.h"
#include "raft/metadata/image_subscriber.h"

namespace moldau {

class CrashWatch final : public ImageSubscriber {
 public:
  // `evidence` is a phrase for the log.
  using OnCrash = std::function<void(BrokerId, BrokerEpoch, const std::string& evidence)>;

  CrashWatch(io::Runtime& runtime, CrashDetector::Options options, OnCrash on_crash);

  void on_leader_change(BrokerId leader);
  void on_activated();
  // Call it before the active controller plans a command on `image`.
  void on_command(ports::ControllerCommand& command, const ClusterImage& image, std::string_view cluster_id);
  void on_connection_closed(const io::Endpoint& peer);

  // ImageSubscriber
  std::string_view name() const override { return "crash detection"; }
  void apply(ImageChange change, io::Task done) override;

 private:
  Instant now() const { return lane_.clock().now(); }
  void start_due_probes();
  void on_connected(const CrashDetector::Probe& probe, io::IoResult<std::unique_ptr<io::Socket>> socket);

  io::Runtime& runtime_;
  io::Lane& lane_;
  CrashDetector detector_;
  OnCrash on_crash_;
  io::Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
