// RemoteController: the active controller on another node. What this node asks for itself goes there as it is; what its
// clients asked, within an Envelope.
//
// Heartbeats (with the registration), changes of ISRs and of directories have connections of their own, so that none of them
// waits for another. So do the envelopes, which the controller may hold back for seconds; all others share one.
// How long each tries is Kafka's.
// Owner: the control lane; the ports' methods may be called anywhere.
#pragma once
#include "base/ids.h"
#include "controller/client/controller_channel.h"
#include "io/lifetime.h"
#include "io/runtime.h"
#include "ports/controller.h"
#include "ports/forwarding.h"

namespace moldau {

struct RemoteControllerOptions {
  BrokerId node_id;
  Duration heartbeat_timeout = std::chrono::milliseconds(4500);  // half of broker.session.timeout.ms
  Duration request_timeout = std::chrono::seconds(30);           // controller.socket.timeout.ms
};

class RemoteController final : public ports::ControllerPort {
 public:
  RemoteController(io::Runtime& runtime, ports::PeersPort& peers, const RemoteControllerOptions& options);

  void set_controller(const std::optional<io::Endpoint>& at);  // on the control lane
  // As ForwardingPort.
  void forward(const ports::RequestContext& context, Buffer frame, ports::ClientGone client_gone,
               ports::ForwardedAnswer answer);

  // ports::ControllerPort
  void execute(ports::ControllerCommand command) override;

 private:
  ControllerChannel& channel_for(protocol::ApiKey key);
  void send_own(ports::ControllerCommand command);
  void send_envelope(Buffer request, std::shared_ptr<const ports::Client> client,
                     ports::ClientGone client_gone, ports::ForwardedAnswer done);

  io::Lane& lane_;
  ControllerChannel heartbeats_;
  ControllerChannel isr_changes_;
  ControllerChannel directory_changes_;
  ControllerChannel others_;
  ControllerChannel envelopes_;
  ControllerChannel registrations_;  // of controllers
  io::Lifetime lifetime_;
};

}  // namespace moldau
