// AdminSide: the node's HTTP port for those who watch it: /metrics, /ready, /live, /controller and the probes. Listens from the beginning, so that
// it can say what the node still waits for. Figures are collected from the lanes in slices, and put into text in the pool;
// scrapes that come meanwhile share the result.
// Owner: the control lane. Outlives what it is shown by serve(), as far as tasks are under way.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "admin/health_probes.h"
#include "admin/node_sample.h"
#include "admin/request_window.h"
#include "controller/driver/controller.h"
#include "http/server/server.h"
#include "ports/quorum.h"
#include "raft/metadata/metadata_follower.h"
#include "security/tls/handshake_probe.h"
#include "server/broker_side.h"
#include "server/client_side.h"
#include "server/node_security.h"

namespace moldau::server {

class AdminSide final : public http::Handler {
 public:
  static constexpr size_t kSlice = 256;  // partitions that a lane looks at before others get their turn

  struct Parts {
    ClientSide& clients;
    BrokerSide* broker;      // null: the node is only a controller
    Controller* controller;  // null: it isn't one
    LaneImages& images;
    ports::QuorumPort& quorum;
    std::vector<metrics::FetchCounters>& fetch_counters;  // by lane
    std::string cluster_id;
    RaftDriver& raft;
    ports::PeersPort& peers;
    const api::Authorization* authorization;  // null: there is no authorizer
  };

  AdminSide(io::Runtime& runtime, const NodeOptions& options, const NodeSecurity& security,
            size_t descriptors);
  ~AdminSide() override;

  // An address that was asked for and can't be had is an error; the default one is done without.
  Status listen();
  std::optional<io::Endpoint> bound() const { return bound_; }
  // Until then: what the start waits for, as a part of a sentence.
  void say_while_starting(std::function<std::string()> what) { starting_ = std::move(what); }
  void serve_console(http::Handler& console);
  Result<std::shared_ptr<const ClusterImage>> image() const;  // the error says why the node is not ready
  void serve(Parts parts);                                    // the node is running
  void begin_shutdown() { shutting_down_ = true; }
  void close();

  void handle(http::Request request, Done done) override;

 private:
  struct Collection;

  std::vector<tls::HandshakeProbe::Target> tls_targets() const;
  void answer_ready(Done done) const;
  void answer_live(Done done);
  void answer_controller(Done done);
  void answer_partition(std::string_view query, Done done);
  // From the pool.
  void answer_with(std::function<std::string()> text, Done done);
  admin::NodeSample sample_control_lane() const;
  void scrape(Done done);
  void sample_requests(size_t lane, admin::LaneSample& into) const;
  void sample_lane(const std::shared_ptr<Collection>& collection, size_t lane, io::Task finished);
  void slice(const std::shared_ptr<Collection>& collection, size_t lane, size_t from, io::Task finished);
  void sample_groups();
  void note_idle(Collection& collection);
  void render(const std::shared_ptr<Collection>& collection);

  io::Runtime& runtime_;
  io::Lane& home_;
  const NodeOptions& options_;
  const NodeSecurity& security_;
  const double start_time_s_;
  Instant sampled_at_;  // the pool's while it renders, as the next two
  double cpu_seconds_ = 0;
  admin::RequestWindow requests_;
  http::Server server_;
  http::Handler* console_ = nullptr;
  std::optional<io::Endpoint> bound_;
  std::function<std::string()> starting_;
  std::optional<Parts> parts_;
  admin::HealthProbes probes_;
  tls::HandshakeProbe handshakes_{home_};
  bool shutting_down_ = false;
  std::vector<Done> waiting_;               // for the collection under way, or the next
  std::shared_ptr<Collection> collecting_;  // null: none
};

}  // namespace moldau::server
