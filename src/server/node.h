// Node: one broker and controller, put together from its parts. The only place that sees them all.
//
//   start:  listen → lock and identify the data directories → open the metadata log → lead it, replay it → know the cluster's id
//           → register → load the partitions' logs → ask to be unfenced → serve
//   stop:   announce the shutdown → stop listening → close the partitions' logs → close the metadata log
//
// Connections that come while the node starts wait; they are served from RUNNING on.
// Owner: the control lane. The console may call options(), bound() and image() on the admin lane until it is closed.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "io/runtime.h"
#include "server/options/node_options.h"

namespace moldau {
class ClusterImage;
class MetadataFollower;
class Partitions;
class RaftDriver;
}  // namespace moldau

namespace moldau::http {
class Handler;
}

namespace moldau::ports {
class RegistryPort;
}

namespace moldau::audit {
class AuditLog;
}

namespace moldau::server {

// A node's parts as invariants look at them, between two of its tasks; each null while it isn't there.
struct NodeInside {
  const RaftDriver* raft = nullptr;
  const MetadataFollower* follower = nullptr;
  Partitions* partitions = nullptr;  // of a broker
};

struct NodeEvents {  // each on the control lane, at most once
  std::function<void()> on_running;
  std::function<void(const Status&)> on_stopped;  // after stop(); an error: the logs are not closed cleanly
  std::function<void(const Error&)>
      on_failed;  // the node can't start or go on; the sentence says why and what to do
};

class Node {
 public:
  // How many threads one of log.dirs may keep busy at a time: logs that are loaded, and created.
  static int busy_with_logs(const NodeOptions& options);

  // `open_files`: how many segment files it may keep open, over all lanes.
  Node(io::Runtime& runtime, NodeOptions options, size_t open_files, NodeEvents events);
  ~Node();

  // Before start(). The node closes `console` when it stops.
  void serve_console(http::Handler& console);
  audit::AuditLog* audit_log();  // null: moldau.audit.log is none
  void start();
  void stop();  // a controlled shutdown; also while it still starts

  const NodeOptions& options() const;
  const std::string& cluster_id() const;  // from on_running on
  // The name of metadata.version as this node knows it; empty: nothing is known yet.
  std::string metadata_version() const;
  // The addresses that are really listened on, in the order of options().listeners (port 0 is any free one).
  std::vector<io::Endpoint> bound() const;
  std::optional<io::Endpoint> admin_bound() const;  // none: there is no admin port
  std::string trusted_peers() const;                // who needs no login, as PeerTrust::text()
  // While the node starts or stops, the error says what it waits for.
  Result<std::shared_ptr<const ClusterImage>> image() const;
  std::optional<io::Endpoint> registry_bound() const;
  // Any thread may use it once image() has succeeded. Null: the node is no broker.
  ports::RegistryPort* registry();
  NodeInside inside() const;

 private:
  class Core;
  std::shared_ptr<Core> core_;
};

}  // namespace moldau::server
