// ControllerSide: what a node has to do with controllers: its own, if it is one, and the way to the active one, wherever it is.
// The one voter of a quorum of one knows no other way than to itself.
// Owner: the control lane.
#pragma once
#include <functional>
#include <memory>
#include <vector>

#include "controller/client/active_controller.h"
#include "controller/driver/controller.h"
#include "controller/driver/controller_registrar.h"
#include "net/peers/peers.h"
#include "raft/metadata/metadata_follower.h"
#include "server/storage.h"

namespace moldau::server {

// Where this node's controller listeners are reached. `bound`: in the order of the options' listeners.
std::vector<RegisteredListener> controller_listeners(const NodeOptions& options,
                                                     const std::vector<io::Endpoint>& bound);

class ControllerSide {
 public:
  struct Parts {  // all outlive it
    io::Runtime& runtime;
    const NodeOptions& options;
    Storage& storage;  // its bootstrap records become the controller's
    MetadataFollower& follower;
    ports::PeersPort& peers;
    std::vector<io::Endpoint> bound;  // in the order of the options' listeners
    std::function<void(const Error&)> on_fatal;
  };
  explicit ControllerSide(Parts parts);

  // Subscribes and listens; after the follower, before whoever sends requests to the controller.
  void attach(RaftDriver& raft);

  ports::ControllerPort& active() { return active_ ? static_cast<ports::ControllerPort&>(*active_) : *own_; }
  Controller* own() { return own_.get(); }                       // null: this node isn't a controller
  ports::ForwardingPort* forwarding() { return active_.get(); }  // null: the active controller is here always

 private:
  ControllerOptions options_;
  MetadataFollower& follower_;
  std::unique_ptr<Controller> own_;
  std::unique_ptr<RemoteController> remote_;  // null in a quorum of one, as the next two
  std::unique_ptr<ActiveController> active_;
  std::unique_ptr<ControllerRegistrar> registrar_;
};

}  // namespace moldau::server
