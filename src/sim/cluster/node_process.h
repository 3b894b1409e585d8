// NodeProcess: a whole server::Node as a simulated process.
#pragma once
#include <memory>
#include <optional>

#include "server/node.h"
#include "sim/sim_world.h"

namespace moldau::sim {

class NodeProcess final : public Process {
 public:
  // `cluster_id`: for several nodes, which can't make one up.
  NodeProcess(io::Runtime& runtime, config::Properties properties,
              std::optional<std::string> cluster_id = std::nullopt);

  bool is_running() const { return running_; }  // unfenced, serves
  bool has_stopped() const { return stopped_; }
  const std::optional<Error>& failure() const {
    return failure_;
  }  // it gave up; a real process would have ended
  void stop() {
    control_lane_.run([this] { node_->stop(); });
  }
  server::NodeInside inside() const { return node_->inside(); }  // between two of its tasks

 private:
  io::Lane& control_lane_;
  std::unique_ptr<server::Node> node_;
  bool running_ = false;
  bool stopped_ = false;
  std::optional<Error> failure_;
};

// One node for both roles on the simulated machine `host`, clients on port 9092, data in /data.
config::Properties single_node_properties(const std::string& host);

}  // namespace moldau::sim
