#include "server/cluster_id_discovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "raft/driver/raft_directory.h"
#include "raft/metadata/suggested_command.h"
#include "server/options/access_options.h"
#include "server/probe/empty_disk.h"

namespace moldau::server {
namespace {

constexpr std::string_view kComponent = "server";
constexpr Duration kSayEvery = std::chrono::seconds(5);
constexpr Duration kProbeBeforeSaying = std::chrono::seconds(1);

// Of the voters that haven't been heard, with their addresses.
std::string names_of(const std::vector<BrokerId>& missing, const NodeOptions& options) {
  std::string out;
  for (const BrokerId id : missing) {
    out += (out.empty() ? "" : ", ") + std::to_string(id.value);
    for (const Voter& voter : options.voters)
      if (voter.id == id) out += "@" + voter.address.text();
  }
  return out;
}

}  // namespace

ClusterIdDiscovery::ClusterIdDiscovery(Parts parts, Events events)
    : parts_(parts),
      events_(std::move(events)),
      home_(parts.runtime.control_lane()),
      state_(parts.storage.identity.cluster_id.empty() ? State::kUnknown : State::kKnown) {}

std::vector<io::Endpoint> ClusterIdDiscovery::controllers_to_probe() const {
  const auto& own = parts_.options.advertised_controllers;
  std::vector<io::Endpoint> others;
  for (const io::Endpoint& at : other_controllers(parts_.options))
    if (std::ranges::find(own, at, &Listener::address) == own.end() &&
        std::ranges::find(others, at) == others.end())
      others.push_back(at);
  return others;
}

void ClusterIdDiscovery::probe(Duration timeout, QuorumProbe::Done done) {
  const RaftDriver& raft = *parts_.storage.raft;
  probe_ = std::make_unique<QuorumProbe>(
      home_, *raft.options().peers, controllers_to_probe(), raft.cluster().own(), timeout,
      [this, done = std::move(done)](const std::vector<ProbedController>& controllers) {
        probe_.reset();
        done(controllers);
      });
}

void ClusterIdDiscovery::check_sole_voter(std::function<void()> then) {
  const RaftDriver& raft = *parts_.storage.raft;
  const Quorum& quorum = raft.quorum();
  const OffsetAndEpoch start = raft.snapshots().empty() ? kBootstrapSnapshot : raft.snapshots().back().id;
  // A former leader starts as kResigned, and a former candidate in a later epoch.
  const bool is_first = quorum.role() == Quorum::Role::kUnattached &&
                        OffsetAndEpoch{raft.next_offset(), quorum.epoch()} == start;
  if (!quorum.is_voter() || quorum.voters().size() > 1 || controllers_to_probe().empty()) return then();
  probe(raft.options().request_timeout,
        [this, is_first, known = quorum.leader(), led = quorum.role() == Quorum::Role::kResigned,
         then = std::move(then)](const std::vector<ProbedController>& controllers) {
          const Status alone =
              is_first ? check_no_other_quorum(controllers, known.epoch)
                       : check_no_later_leader(controllers,
                                               {led ? parts_.options.node_id : known.leader, known.epoch});
          if (!alone) return events_.on_failed(alone.error());
          parts_.runtime.logger().info(kComponent, "starting a quorum with this node as its only voter: " +
                                                       describe_responses(controllers));
          then();
        });
}

void ClusterIdDiscovery::say_later() {
  say_timer_ = home_.after(kSayEvery, [this] { say(); });
  probe_timer_ = home_.after(kSayEvery - kProbeBeforeSaying, [this] {
    if (!parts_.storage.raft->refused_by().empty() || controllers_to_probe().empty()) return probed_.clear();
    probe(kProbeBeforeSaying * 9 / 10,
          [this](const std::vector<ProbedController>& controllers) { probed_ = controllers; });
  });
}

void ClusterIdDiscovery::start() {
  say_later();
  if (state_ == State::kKnown) events_.on_known(parts_.storage.identity.cluster_id);
}

void ClusterIdDiscovery::stop() {
  say_timer_.cancel();
  probe_timer_.cancel();
  probed_.clear();
  probe_.reset();
  lookup_.reset();
}

void ClusterIdDiscovery::warn_of_replaced_disk() {
  const RaftDriver& raft = *parts_.storage.raft;
  const VoterNode* voter = raft.quorum().voters().find(parts_.options.node_id);
  if (!voter || raft.quorum().is_voter() || raft.options().auto_join || !parts_.options.is_controller ||
      !has_leader() || std::exchange(warned_of_disk_, true))
    return;
  parts_.runtime.logger().warn(
      kComponent,
      fmt::format("this controller has a new disk and does not vote: voter {0} has directory id {1}, this "
                  "node {2}. If the old disk will not return, run "
                  "moldau quorum remove {0} --directory-id {1}, then moldau quorum add {0} --listener "
                  "NAME://HOST:PORT",
                  voter->key.id.value, voter->key.directory_id.text(), raft.options().directory_id.text()));
}

// The broker's registration and the epochs of its replicas may not exist in the recovered metadata.
Status ClusterIdDiscovery::check_same_history() {
  const RaftDriver& raft = *parts_.storage.raft;
  const ClusterImage& image = parts_.follower.replay().image();
  if (!parts_.options.is_broker || image.empty()) return {};
  if (followed_epoch_ && predates_recovery(*followed_epoch_, image.epoch()))
    return fail(
        ErrorCode::kStaleBrokerEpoch,
        "the metadata quorum was recovered while this broker ran with the old metadata. Start it again");
  if (raft.high_watermark() && image.epoch() == raft.quorum().epoch()) followed_epoch_ = image.epoch();
  return {};
}

Status ClusterIdDiscovery::on_commits_delivered() {
  TRY(check_same_history());
  warn_of_replaced_disk();
  const ImageReplay& replay = parts_.follower.replay();
  if (compared_ || !replay.is_whole() || replay.image().empty()) return {};
  const ClusterImage& image = replay.image();
  const std::string& own = parts_.storage.identity.cluster_id;
  const RaftDriver& raft = *parts_.storage.raft;
  // Who is known to its directories votes after the next start. A voter that has only a part of what is committed mustn't.
  if (own.empty() && (state_ != State::kUnknown || raft.quorum().fresh())) return {};
  if (const auto& id = image.cluster_id()) {
    compared_ = true;
    if (own.empty()) {
      parts_.follower.when_published(image.end().offset, lifetime_.guard([this, id = *id] { store(id); }));
      return {};
    }
    return check_cluster_id(*id, own, parts_.options.metadata_log_dir);
  }
  // It may still be raised in what follows.
  const auto committed = raft.high_watermark();
  if (own.empty() && !image.metadata_version().cluster_id && committed && image.end().offset >= *committed)
    look_up(check_may_join_empty(image, parts_.options.node_id, parts_.options.log_dirs.front()));
  return {};
}

// A node that may not join needs the id too, for the command that its refusal names.
void ClusterIdDiscovery::look_up(const Status& may_join) {
  state_ = State::kLookingUp;
  lookup_ = std::make_unique<ClusterIdLookup>(
      home_, *parts_.storage.raft, [this, may_join](const Result<std::string>& id) {
        lookup_.reset();
        if (may_join && id) return store(*id);
        const std::string why =
            may_join ? id.error().message + ". Format this node instead" : may_join.error().message;
        const std::string_view where = id ? "" : " (moldau cluster describe shows the id)";
        events_.on_failed({ErrorCode::kInvalidConfig,
                           fmt::format("{}{}: {}", why, where, format_command(id.value_or("ID")))});
      });
}

std::string ClusterIdDiscovery::format_command(std::string_view id) const {
  const bool is_dynamic_controller = parts_.options.is_controller && parts_.options.voters.empty();
  return fmt::format("moldau storage format --cluster-id {}{} --config FILE", shell_word(id),
                     is_dynamic_controller ? " --no-initial-controllers" : "");
}

void ClusterIdDiscovery::store(const std::string& id) {
  state_ = State::kStoring;
  parts_.runtime.pool().call(
      home_,
      [&files = parts_.runtime.files(), options = parts_.storage.identity_options,
       identity = parts_.storage.identity, id] { return store_cluster_id(files, options, identity, id); },
      lifetime_.guard([this, id](const Status& stored) {
        if (!stored && lacks_disk_space(stored.error())) {
          parts_.runtime.logger().limited(io::Level::kWarn, kComponent,
                                          stored.error().message + "; will try again");
          store_timer_ = home_.after(std::chrono::seconds(1), [this, id] { store(id); });
          return;
        }
        if (!stored) return events_.on_failed(stored.error());
        state_ = State::kKnown;
        parts_.runtime.logger().info(
            kComponent, fmt::format("found the cluster id {} {}, and wrote it into meta.properties", id,
                                    compared_ ? "in the metadata log" : "at the quorum's leader"));
        parts_.storage.raft->set_cluster_id(id);
        events_.on_known(id);
      }));
}

void ClusterIdDiscovery::say() {
  if (state_ != State::kKnown || !has_leader())
    parts_.runtime.logger().warn(
        kComponent,
        "the node " + with_config_arguments(waits_for(), parts_.options.config_arguments) + probe_findings());
  say_later();
}

std::string ClusterIdDiscovery::probe_findings() const {
  if (probed_.empty() || has_leader()) return {};
  std::string text = ". Other controllers: " + describe_responses(probed_);
  const NodeOptions& options = parts_.options;
  if (options.voters.empty() || !options.is_controller)
    if (options.controller_protocol == SecurityProtocol::kPlaintext && !options.in_container &&
        peer_trust(options).has_logins)
      text +=
          ". They refuse a new node unless their moldau.trusted.networks has its address, because their "
          "listener needs no login";
  if (parts_.storage.raft->quorum().epoch() > LeaderEpoch(0))
    text +=
        ". The cluster exists, so do not format its voters. If most of them have permanently lost their "
        "metadata logs, "
        "see moldau quorum recover in docs/runbooks/lost-quorum.md";
  return text;
}

// That it follows: not one that it only remembers or was told of, nor one of another cluster, which refuses it.
bool ClusterIdDiscovery::has_leader() const {
  const RaftDriver& raft = *parts_.storage.raft;
  const Quorum::Role role = raft.quorum().role();
  const bool follows = role == Quorum::Role::kFollower && raft.high_watermark() && raft.refused_by().empty();
  // An observer remains a follower when its leader resigns and no other is elected.
  const auto names_leader = [](const ProbedController& one) {
    return one.quorum && one.quorum->leader != kNoBroker;
  };
  const auto is_leader = [&](const ProbedController& one) { return one.at == raft.leader().endpoint; };
  if (std::ranges::any_of(probed_, is_leader) && std::ranges::none_of(probed_, names_leader)) return false;
  return follows || role == Quorum::Role::kLeader;
}

std::string ClusterIdDiscovery::without_leader() const {
  const NodeOptions& options = parts_.options;
  const RaftDriver& raft = *parts_.storage.raft;
  if (!raft.refused_by().empty()) return raft.refused_by();
  if (!options.voters.empty()) {
    const BrokerId named = raft.leader().leader;
    std::string none =
        named == kNoBroker || named == options.node_id
            ? "no voter in controller.quorum.voters is the leader yet"
            : "node " + std::to_string(named.value) + " was the last leader, and does not respond";
    std::vector<BrokerId> missing;
    if (raft.quorum().is_voter())
      for (const Voter& voter : options.voters)
        if (voter.id != options.node_id && !raft.cluster().has_heard(voter.id)) missing.push_back(voter.id);
    return missing.empty() ? none : none + "; no response from " + names_of(missing, options);
  }
  const std::string none = "none of controller.quorum.bootstrap.servers reports a leader";
  if (!options.is_controller || state_ == State::kKnown || raft.quorum().epoch() > LeaderEpoch(0))
    return none;
  // With a new id, the command cannot harm a cluster whose controllers are only down.
  return none +
         ". Only to start a new, empty cluster, format its first controller with a new id from moldau "
         "storage random-uuid: " +
         "moldau storage format --standalone --cluster-id ID --config FILE";
}

std::string ClusterIdDiscovery::waits_for() const {
  if (state_ == State::kKnown && !has_leader())
    return "waits for a leader of the metadata quorum: " + without_leader();
  if (state_ == State::kKnown) return "is starting";
  if (state_ == State::kLookingUp)
    return "waits for the cluster id from the quorum's leader" +
           (has_leader() ? "" : ": " + without_leader());
  if (state_ == State::kStoring) return "is writing the cluster id into its directories";
  const RaftDriver& raft = *parts_.storage.raft;
  const std::string waits = "waits for the cluster id from the metadata log: ";
  const auto& fresh = raft.quorum().fresh();
  const bool silent = fresh && !fresh->missing().empty();
  if (!has_leader() && silent)
    return waits +
           "this voter was never formatted, and votes only after every other voter has responded; no "
           "response from " +
           names_of(fresh->missing(), parts_.options) +
           ". Start the missing voters. If one cannot be started, see docs/runbooks/lost-quorum.md";
  if (!has_leader()) return waits + without_leader();
  const auto committed = raft.high_watermark();
  return waits + "node " + std::to_string(raft.leader().leader.value) + " is the leader, and " +
         (committed ? "this node has its log up to offset " + std::to_string(raft.next_offset().value) +
                          " of " + std::to_string(committed->value)
                    : "has not reported its high watermark yet");
}

}  // namespace moldau::server
