// AdminSide: the monitoring routes of the admin port: /metrics, /ready, /live, /controller and the probes. Listens from the beginning, so that
// it can say what the node still waits for.
// Owner: the control lane. Outlives what it is shown by serve(), as far as tasks are under way.
#pragma once
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "admin/admin_port.h"
#include "admin/health_probes.h"
#include "admin/scraper.h"
#include "admin/storage/storage_service.h"
#include "controller/driver/controller.h"
#include "ports/quorum.h"
#include "raft/metadata/metadata_follower.h"
#include "security/tls/handshake_probe.h"
#include "server/security/network_gate.h"
#include "server/security/node_security.h"

namespace moldau::server {

class AdminSide final : public http::Handler {
 public:
  struct Parts {
    Controller* controller;  // null: the node is only a broker
    LaneImages& images;
    ports::QuorumPort& quorum;
    std::string cluster_id;
    RaftDriver& raft;
    ports::PeersPort& peers;
    admin::StorageService& storage;
  };

  AdminSide(io::Runtime& runtime, const NodeOptions& options, const NodeSecurity& security,
            const NetworkGate& gate, metrics::Registry& registry, size_t descriptors);

  // An address that was asked for and can't be had is an error; the default one is done without.
  void listen(std::function<void(Status)> done);
  std::optional<io::Endpoint> bound() const { return bound_; }
  // Until then: what the start waits for, as a part of a sentence.
  void say_while_starting(std::function<std::string()> what) { starting_ = std::move(what); }
  void serve_console(http::Handler& console) { console_ = &console; }  // before listen()
  Result<std::shared_ptr<const ClusterImage>> image() const;  // on any lane; the error says why there is none
  void serve(Parts parts);                                    // the node is running
  admin::Scraper& scraper() { return scraper_; }
  void begin_shutdown();
  void stop(io::Task done);

  void handle(http::Request request, Done done) override;

 private:
  std::vector<tls::HandshakeProbe::Target> tls_targets() const;
  Status on_bound(const io::IoResult<io::Endpoint>& bound);
  std::string why_not_ready() const;  // empty: the node is ready
  void publish_readiness();
  void answer_ready(Done done) const;
  void answer_live(Done done);
  void answer_replicas(Done done);
  std::optional<http::Response> refuse_stranger(const http::Request& request) const;  // on the admin lane
  void answer_controller(Done done);
  void answer_partition(std::string_view query, Done done);
  // From the pool.
  void answer_with(std::function<std::string()> text, Done done);
  metrics::Scrape describe_node() const;

  io::Runtime& runtime_;
  io::Lane& home_;
  const NodeOptions& options_;
  const NodeSecurity& security_;
  const NetworkGate& gate_;
  admin::Scraper scraper_;
  admin::AdminPort port_;
  http::Handler* console_ = nullptr;
  std::optional<io::Endpoint> bound_;
  std::function<std::string()> starting_;
  std::optional<Parts> parts_;
  admin::HealthProbes probes_;
  tls::HandshakeProbe handshakes_{home_};
  bool shutting_down_ = false;
  io::Timer readiness_timer_;
  mutable std::mutex mutex_;  // guards the next, which the console reads
  Result<const LaneImages*> images_ = fail(ErrorCode::kBrokerNotAvailable);
};

}  // namespace moldau::server
