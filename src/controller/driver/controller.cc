#include "controller/driver/controller.h"

#include <fmt/format.h>

#include "base/planted_bug.h"
#include "controller/activation.h"
#include "controller/driver/command_planner.h"
#include "controller/driver/controller_term.h"
#include "controller/driver/crash_watch.h"
#include "controller/state/demoted_brokers.h"
#include "metadata/bootstrap_records.h"
#include "protocol/api_info.h"
#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"
#include "protocol/messages/remove_raft_voter.h"

namespace moldau {
namespace {

constexpr Duration kHearAgain = std::chrono::milliseconds(50);
constexpr Duration kRetireWithin = std::chrono::seconds(1);

std::unexpected<Error> not_controller() {
  return fail(ErrorCode::kNotController, "this node is not the active controller");
}

// The cause of a request's changes, for the log.
std::string request_cause(const ports::ControllerCommand& command, const Cause& cause) {
  std::string sender = command.context.sender_text();
  const protocol::ApiInfo& api = protocol::api_info(command.key());
  if (api.cluster_action && cause.node != kNoBroker)
    sender = fmt::format("broker {} ({})", cause.node.value, sender);
  const bool shuts_down = cause.operation == Operation::kControlledShutdown;
  return fmt::format("{} request from {}{}", api.name, sender, shuts_down ? ", which is shutting down" : "");
}

}  // namespace

Controller::Controller(io::Runtime& runtime, RaftDriver& raft, MetadataFollower& follower,
                       ControllerOptions options, RecordBuffer bootstrap,
                       std::function<void(const Error&)> on_fatal)
    : runtime_(runtime),
      lane_(runtime.control_lane()),
      raft_(raft),
      follower_(follower),
      options_(std::move(options)),
      bootstrap_(std::move(bootstrap)),
      on_fatal_(std::move(on_fatal)) {
  if (!options_.crash_detection) return;
  crash_watch_ = std::make_unique<CrashWatch>(
      runtime,
      CrashDetector::Options{options_.node_id, options_.inter_broker_listener, options_.session_timeout},
      [this](BrokerId id, BrokerEpoch epoch, const std::string& evidence) {
        if (term_ && !retiring_) term_->fence_crashed(id, epoch, evidence);
      });
  follower.add_subscriber(*crash_watch_);
}

Controller::~Controller() = default;

std::function<void(const io::Endpoint&)> Controller::close_observer() {
  return lifetime_.guard([this](const io::Endpoint& peer) {
    if (crash_watch_) crash_watch_->on_connection_closed(peer);
  });
}

void Controller::on_leader_change(const LeaderAndEpoch& leader) {
  ASSERT(lane_.inside());
  hint_timer_.cancel();
  if (term_) {
    const std::shared_ptr<ControllerTerm> ended = std::move(term_);
    term_.reset();
    ended->end();
    runtime_.logger().info("controller", "this node is no longer the active controller");
  }
  if (crash_watch_) crash_watch_->on_leader_change(leader.leader);
  if (leader.leader == options_.node_id)
    begin_term(leader.epoch, lane_.clock().now() + raft_.options().times.fetch_timeout);
}

void Controller::retire(io::Task done) {
  ASSERT(lane_.inside());
  retiring_ = true;
  if (!term_) return done();
  auto once = std::make_shared<io::Task>(std::move(done));
  const auto finish = [this, once] {
    retire_timer_.cancel();
    if (*once) std::exchange(*once, {})();
  };
  retire_timer_ = lane_.after(kRetireWithin, finish);
  term_->when_shown([finish](Status) { finish(); });
}

void Controller::begin_term(LeaderEpoch epoch, Instant hear_until) {
  std::string new_id;
  if (options_.cluster_id.empty() && begins_cluster(follower_.replay())) {
    if (!has_heard_all_voters() && lane_.clock().now() < hear_until) {
      hint_timer_ = lane_.after(kHearAgain, [this, epoch, hear_until] { begin_term(epoch, hear_until); });
      return;
    }
    auto made = new_cluster_id();
    if (!made) return refuse_to_lead(epoch, made.error());
    new_id = std::move(*made);
  }
  auto term = std::make_shared<ControllerTerm>(runtime_, raft_, follower_, options_, epoch);
  if (Status active = term->activate(bootstrap_, new_id); !active)
    return refuse_to_lead(epoch, active.error());
  term_ = std::move(term);
  runtime_.logger().info("controller",
                         "this node is the active controller in epoch " + std::to_string(epoch.value));
  if (crash_watch_) crash_watch_->on_activated();
}

void Controller::refuse_to_lead(LeaderEpoch epoch, const Error& why) {
  runtime_.logger().error("controller", "cannot become the active controller: " + why.message);
  raft_.resign(epoch, why.message);
  const bool is_too_old = why.code == ErrorCode::kUnsupportedVersion &&
                          raft_.quorum().voters().size() == 1;  // nobody else may be newer
  if ((is_too_old || why.code == ErrorCode::kInconsistentClusterId) && on_fatal_) on_fatal_(why);
}

bool Controller::has_heard_all_voters() const {
  for (const BrokerId voter : raft_.quorum().voters().ids())
    if (voter != options_.node_id && !raft_.cluster().has_heard(voter)) return false;
  return true;
}

Result<std::string> Controller::new_cluster_id() {
  const auto& hints = raft_.cluster().hints();
  if (hints.empty() || is_planted(PlantedBug::kLeaderIgnoresHints)) return runtime_.random().uuid().text();
  const auto named = [](const auto& entry) {
    return "voter " + std::to_string(entry.first.value) + " was formatted for cluster " +
           entry.second.cluster_id;
  };
  const auto& first = *hints.begin();
  for (const auto& hint : hints) {
    if (hint.second.cluster_id != first.second.cluster_id)
      return fail(
          ErrorCode::kInconsistentClusterId,
          named(first) + ", " + named(hint) +
              ". Empty the directories of the one that is wrong, or format this node for the cluster that "
              "is right: moldau storage format --cluster-id ID --config FILE");
    if (!hint.second.knows_own_levels)
      return fail(
          ErrorCode::kUnsupportedVersion,
          named(hint) +
              " and does not run Moldau, so it could not read a metadata log that an unformatted node "
              "starts. Let that voter become the leader, or format this node: moldau storage "
              "format --cluster-id " +
              hint.second.cluster_id + " --config FILE");
  }
  return first.second.cluster_id;
}

std::string Controller::known_cluster_id() const {
  if (!options_.cluster_id.empty()) return options_.cluster_id;
  return follower_.replay().image().cluster_id().value_or("");
}

std::optional<ControllerStatus> Controller::status() const {
  return term_ ? std::optional(term_->status()) : std::nullopt;
}

metrics::ControllerSample Controller::sample() const {
  if (!term_) return {};
  metrics::ControllerSample sample{term_->vacancies(), term_->log_end_elections(), term_->healer().status()};
  const ControllerView view = term_->view();
  view.image.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
    sample.degraded_brokers += !broker.fenced && view.is_degraded(id);
    sample.demoted_brokers += is_demoted(view.image, id);
  });
  return sample;
}

std::optional<PartitionHistory> Controller::history(std::string_view topic, PartitionId partition) const {
  return term_ ? std::optional(term_->history(topic, partition)) : std::nullopt;
}

Status Controller::on_commit(const CommittedBatch& batch) {
  if (term_) term_->on_committed(batch.last_offset + int64_t{1});
  return {};
}

void Controller::execute(ports::ControllerCommand command) {
  lane_.run(lifetime_.guard([this, command = std::move(command)]() mutable {
    switch (command.key()) {
      case protocol::AddRaftVoterRequest::kApiKey:
        return change_voters<protocol::AddRaftVoterRequest>(std::move(command));
      case protocol::RemoveRaftVoterRequest::kApiKey:
        return change_voters<protocol::RemoveRaftVoterRequest>(std::move(command));
      default:
        if (term_ && crash_watch_)
          crash_watch_->on_command(command, term_->view().image, term_->view().cluster_id());
        if (term_) await_reports(*term_, command);
        return operate_when_reported(std::move(command), {});
    }
  }));
}

void Controller::operate_when_reported(ports::ControllerCommand command, Duration waited) {
  if (!term_ || retiring_ || !waits_for_reports(term_->view(), command, waited))
    return operate(std::move(command));
  const auto timer = held_commands_.emplace(held_commands_.end());
  *timer = lane_.after(kHearAgain, [this, timer, waited, command = std::move(command)]() mutable {
    operate_when_reported(std::move(command), waited + kHearAgain);
    held_commands_.erase(timer);
  });
}

void Controller::operate(ports::ControllerCommand command) {
  if (!term_ || retiring_) return command.complete(not_controller());
  auto [cause, plan] = plan_command(*term_, raft_, runtime_.logger(), command);
  if (!plan) {
    term_->note_pass(cause, 0, false);
    return command.complete(std::unexpected(std::move(plan).error()));
  }
  term_->report_refused(plan->refused);
  term_->note_pass(cause, plan->records.size(), plan->more);
  const std::string why = plan->records.empty() ? "" : request_cause(command, cause);
  if (Status applied = term_->apply(plan->records, plan->atomic, cause, why); !applied)
    return command.complete(std::unexpected(std::move(applied).error()));
  if (plan->more)  // C6: a task of its own, behind those that wait already
    return lane_.post(
        lifetime_.guard([this, command = std::move(command)]() mutable { operate(std::move(command)); }));
  const protocol::ApiKey key = command.key();
  if (plan->records.empty() && key == protocol::BrokerHeartbeatRequest::kApiKey)  // C4
    return command.complete(std::move(plan->response));
  const bool from_control_lane = command.context.lane == &lane_;
  ControllerTerm::Finish finish = [command = std::move(command),
                                   response = std::move(plan->response)](Status done) mutable {
    if (!done) return command.complete(std::unexpected(std::move(done).error()));
    command.complete(std::move(response));
  };
  if (key == protocol::BrokerRegistrationRequest::kApiKey)  // C5
    term_->when_committed(std::move(finish));
  else if (from_control_lane && &lane_ != runtime_.lanes().front())  // C8
    term_->when_shown_or_late(std::move(finish));
  else
    term_->when_shown(std::move(finish));
}

// The quorum's leader decides, not the controller.
template <class Request>
void Controller::change_voters(ports::ControllerCommand command) {
  const auto shared = std::make_shared<ports::ControllerCommand>(std::move(command));
  const Request& request = shared->request.message.template as<Request>();
  const auto done = [shared](const Status& outcome) {
    if (!outcome) return shared->complete(std::unexpected(outcome.error()));
    shared->complete(ports::to_any(ports::Kept<typename Request::Response>{}));
  };
  const std::string known = known_cluster_id();
  if (request.cluster_id && !known.empty() && *request.cluster_id != known)
    return done(fail(ErrorCode::kInconsistentClusterId, "The given id \"" + std::string(*request.cluster_id) +
                                                            "\" doesn't match the cluster id \"" + known +
                                                            "\""));
  const ReplicaKey key{BrokerId(request.voter_id), request.voter_directory_id};
  if constexpr (std::is_same_v<Request, protocol::AddRaftVoterRequest>) {
    VoterNode voter{key, {}};
    for (const auto& at : request.listeners)
      voter.endpoints.push_back({std::string(at.name), std::string(at.host), at.port});
    raft_.add_voter(voter, request.ack_when_committed, done);
  } else {
    raft_.remove_voter(key, done);
  }
}

void Controller::omit_from_bootstrap(std::string_view feature) {
  if (term_ || !begins_cluster(follower_.replay()) || !remove_feature_level(bootstrap_, feature)) return;
  runtime_.logger().info("controller", "another controller does not support " + std::string(feature) +
                                           ", so a new cluster starts without it. Raise it with moldau "
                                           "features upgrade once all nodes are upgraded");
}

}  // namespace moldau
