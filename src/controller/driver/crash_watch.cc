#include "controller/driver/crash_watch.h"

#include <fmt/format.h>

#include "base/assert.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"

namespace moldau {

CrashWatch::CrashWatch(io::Runtime& runtime, CrashDetector::Options options, OnCrash on_crash)
    : runtime_(runtime),
      lane_(runtime.control_lane()),
      detector_(std::move(options)),
      on_crash_(std::move(on_crash)) {}

void CrashWatch::apply(ImageChange change, io::Task done) {
  ASSERT(lane_.inside());
  for (const BrokerId id : change.delta->brokers) detector_.on_broker(id, change.image->broker(id), now());
  if (!change.delta->brokers.empty()) start_due_probes();
  done();
}

void CrashWatch::on_leader_change(BrokerId leader) {
  ASSERT(lane_.inside());
  detector_.on_leader_change(leader);
  start_due_probes();
}

void CrashWatch::on_activated() {
  ASSERT(lane_.inside());
  detector_.on_activated(now());
  start_due_probes();
}

void CrashWatch::on_command(ports::ControllerCommand& command, const ClusterImage& image,
                            std::string_view cluster_id) {
  ASSERT(lane_.inside());
  if (!command.context.client) return;
  const io::Endpoint& peer = command.context.client->address;
  if (command.key() == protocol::BrokerHeartbeatRequest::kApiKey) {
    const auto& request = command.request.message.as<protocol::BrokerHeartbeatRequest>();
    const BrokerRegistration* broker = image.broker(BrokerId(request.broker_id));
    if (!broker || broker->epoch != BrokerEpoch(request.broker_epoch)) return;
    if (detector_.on_heartbeat(broker->id, broker->epoch, {peer.host, peer.port}))
      runtime_.logger().warn(
          "controller",
          fmt::format(
              "broker {} was taken for crashed but is alive; until it restarts, this controller waits "
              "for its session timeout. If a firewall or proxy refuses connections to live brokers, "
              "set broker.crash.detection.enable=false on the controllers",
              broker->id.value));
  } else if (command.key() == protocol::BrokerRegistrationRequest::kApiKey) {
    const auto& request = command.request.message.as<protocol::BrokerRegistrationRequest>();
    const BrokerRegistration* broker = image.broker(BrokerId(request.broker_id));
    if (broker && request.cluster_id == cluster_id &&
        detector_.on_registration_request(*broker, request, {peer.host, peer.port}, now()))
      on_crash_(broker->id, broker->epoch, "a new process has its listeners and log directories");
  }
}

void CrashWatch::on_connection_closed(const io::Endpoint& peer) {
  ASSERT(lane_.inside());
  detector_.on_connection_closed({peer.host, peer.port}, now());
  start_due_probes();
}

void CrashWatch::start_due_probes() {
  for (const CrashDetector::Probe& probe : detector_.take_due_probes(now())) {
    runtime_.transport().connect(
        lane_, {probe.to.host, probe.to.port},
        lifetime_.guard([this, probe](io::IoResult<std::unique_ptr<io::Socket>> socket) {
          on_connected(probe, std::move(socket));
        }));
  }
  timer_.cancel();
  if (const auto next = detector_.next_probe_time()) timer_ = lane_.at(*next, [this] { start_due_probes(); });
}

void CrashWatch::on_connected(const CrashDetector::Probe& probe,
                              io::IoResult<std::unique_ptr<io::Socket>> socket) {
  CrashDetector::ProbeResult result;
  if (socket) {
    const io::Endpoint peer = (*socket)->peer();
    result.accepted_by = CrashDetector::Address{peer.host, peer.port};
    socket->reset();
  } else {
    result.refused = socket.error().kind == io::IoError::Kind::kRefused;
  }
  const std::string address = io::Endpoint{probe.to.host, probe.to.port}.text();
  if (const auto epoch = detector_.on_probe_result(probe, result, now()))
    on_crash_(probe.broker, *epoch, fmt::format("its listener {} refuses connections", address));
  start_due_probes();
}

}  // namespace moldau
