// NodeSurvey: finds out whether this node's image is current, and which nodes follow the active controller.
//
// Invariants
//   S1  It succeeds only if a majority of the voters has fetched from the controller since the survey began, and the image
//       has everything that was committed by then.
//   S2  `done` runs once, within kTimeout, never from inside the constructor. It may destroy the survey.
// Owner: the control lane. Destroying it cancels it.
#pragma once
#include <functional>
#include <memory>
#include <optional>

#include "admin/health/cluster_state.h"
#include "io/lifetime.h"
#include "metadata/cluster_image.h"
#include "ports/peer.h"
#include "ports/quorum.h"

namespace moldau::admin {

class NodeSurvey {
 public:
  // Followers of an idle metadata log fetch every 500 ms.
  static constexpr Duration kFetchWindow = std::chrono::milliseconds(1500);
  static constexpr Duration kTimeout = std::chrono::seconds(4);

  struct Sources {
    ports::QuorumPort& quorum;
    ports::PeersPort& peers;
    std::function<std::optional<io::Endpoint>()>
        leader_endpoint;  // none: this node leads, or no leader is known
    std::function<std::shared_ptr<const ClusterImage>()> image;
    // Calls back well within kTimeout. Empty: no connections are tried.
    std::function<void(std::function<void(health::TlsFailures)>)> check_tls = {};
    std::function<void(std::function<void(health::StorageReports)>)> check_storage = {};  // likewise
  };
  struct Findings {
    health::QuorumView quorum;  // confirmed
    std::shared_ptr<const ClusterImage> image;
    health::TlsFailures tls_failures;
    health::StorageReports storage;
  };
  // NOT_CONTROLLER: no active controller is confirmed. REQUEST_TIMED_OUT: the image is behind.
  using Done = std::move_only_function<void(Result<Findings>)>;

  // `sources` outlives the survey.
  NodeSurvey(io::Lane& lane, BrokerId node, const Sources& sources, Done done);

 private:
  void look();
  void ask_leader(const io::Endpoint& at);
  void on_look(Result<health::QuorumView> view);
  void await_image();
  void time_out();
  void finish(Result<Findings> result);

  io::Lane& lane_;
  const BrokerId node_;
  const Sources& sources_;
  Done done_;
  std::unique_ptr<ports::Peer> leader_;
  std::optional<health::QuorumConfirmation> confirmation_;
  std::optional<health::QuorumView> confirmed_;
  std::optional<health::TlsFailures> tls_failures_;  // nullopt until check_tls calls back
  std::optional<health::StorageReports> storage_;    // likewise
  io::Timer next_step_, deadline_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::admin
