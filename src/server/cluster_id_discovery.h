// ClusterIdDiscovery: how a node whose directories were never formatted learns its cluster's id. It follows the metadata log like
// any other node, without saying an id. Then it writes the id into its directories, and only then becomes a member.
// (KIP-1262) A node that was formatted compares.
//
//   UNKNOWN ──► an image with the id is shown ──────────────────────────► STORING ──► all directories have it ──► KNOWN
//      └──────► the log has none up to the high watermark ──► LOOKING UP ──┘  the leader states the id
//   A voter leaves UNKNOWN only when it has all that is committed.
//
// Invariants
//   D1  nothing is said in the name of a cluster before its id is committed, and in the directories
//   D2  a node never changes its cluster: another id in the log is a fault, and the files stay as they are
//   D3  while it waits, or, its id known, for a leader of the quorum, it says every 5 s what for
//   D4  a sole voter asks the other controllers before it begins or continues a quorum
//   D5  it looks up no id while the node has a replica that would start empty at once: its disk may only be unmounted
// Owner: the control lane.
#pragma once
#include <functional>
#include <string>

#include "raft/metadata/metadata_follower.h"
#include "server/probe/cluster_id_lookup.h"
#include "server/probe/quorum_probe.h"
#include "server/storage.h"

namespace moldau::server {

class ClusterIdDiscovery final : public RaftListener {
 public:
  struct Parts {  // all outlive it
    io::Runtime& runtime;
    const NodeOptions& options;
    const Storage& storage;
    MetadataFollower& follower;
  };
  struct Events {
    std::function<void(const std::string&)> on_known;  // once
    std::function<void(const Error&)> on_failed;
  };

  ClusterIdDiscovery(Parts parts, Events events);

  // RaftListener; after the follower.
  Status on_commits_delivered() override;
  // Before raft starts (D4). Calls `then`, or on_failed; neither after stop().
  void check_sole_voter(std::function<void()> then);
  // When raft has started. on_known comes at once if the directories have the id.
  void start();
  void stop();  // also when the node has started: it has nothing to say any more
  // A sentence: what the start still waits for.
  std::string waits_for() const;

 private:
  enum class State { kUnknown, kLookingUp, kStoring, kKnown };

  void look_up(const Status& may_join);
  void store(const std::string& id);
  std::vector<io::Endpoint> controllers_to_probe() const;
  void probe(Duration timeout, QuorumProbe::Done done);
  void say_later();
  void say();
  void warn_of_replaced_disk();
  Status check_same_history();
  std::string probe_findings() const;
  bool has_leader() const;
  std::string without_leader() const;
  std::string format_command(std::string_view id) const;

  Parts parts_;
  Events events_;
  io::Lane& home_;
  State state_;
  bool compared_ = false;  // with the log
  bool warned_of_disk_ = false;
  std::optional<LeaderEpoch> followed_epoch_;  // of the last image that a leader has confirmed
  std::unique_ptr<ClusterIdLookup> lookup_;
  std::unique_ptr<QuorumProbe> probe_;
  std::vector<ProbedController> probed_;
  io::Timer probe_timer_;
  io::Timer say_timer_;
  io::Timer store_timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::server
