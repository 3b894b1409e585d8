#include "controller/driver/controller.h"

#include <fmt/format.h>

#include "base/planted_bug.h"
#include "controller/activation.h"
#include "controller/admin/config_planner.h"
#include "controller/admin/feature_planner.h"
#include "controller/admin/partition_creation.h"
#include "controller/admin/quota_planner.h"
#include "controller/admin/topic_deletion.h"
#include "controller/broker_planner.h"
#include "controller/directory_planner.h"
#include "controller/driver/controller_term.h"
#include "controller/election_planner.h"
#include "controller/isr_planner.h"
#include "controller/producer_id_planner.h"
#include "controller/reassignment_planner.h"
#include "controller/topic_planner.h"
#include "ports/client_text.h"
#include "ports/self_contained.h"
#include "protocol/api_info.h"
#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/remove_raft_voter.h"

namespace moldau {
namespace {

constexpr Duration kHearAgain = std::chrono::milliseconds(50);
constexpr Duration kRetireWithin = std::chrono::seconds(1);

std::unexpected<Error> not_controller() {
  return fail(ErrorCode::kNotController, "this node is not the active controller");
}

// The cause of a request's changes, for the log.
std::string request_cause(protocol::ApiKey key, const Cause& cause, const ports::Caller& caller) {
  std::string sender =
      caller.client ? ports::client_text(caller.client->id, caller.client->address) : "this node";
  const protocol::ApiInfo& api = protocol::api_info(key);
  if (api.cluster_action && cause.node != kNoBroker)
    sender = fmt::format("broker {} ({})", cause.node.value, sender);
  const bool shuts_down = cause.operation == Operation::kControlledShutdown;
  return fmt::format("{} request from {}{}", api.name, sender, shuts_down ? ", which is shutting down" : "");
}

// Hands an answer to the caller's lane; always in a task of its own, so that nothing of the caller's runs inside of ours.
template <class Response>
void reply(io::Lane& lane, ports::Answer<Response>& answer, Result<ports::Kept<Response>> response) {
  lane.post([answer = std::move(answer), response = std::move(response)]() mutable {
    answer(std::move(response));
  });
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
      on_fatal_(std::move(on_fatal)) {}

Controller::~Controller() = default;

void Controller::on_leader_change(const LeaderAndEpoch& leader) {
  hint_timer_.cancel();
  if (term_) {
    const std::shared_ptr<ControllerTerm> ended = std::move(term_);
    term_.reset();
    ended->end();
    runtime_.logger().info("controller", "this node is no longer the active controller");
  }
  if (leader.leader == options_.node_id)
    begin_term(leader.epoch, lane_.clock().now() + raft_.options().times.fetch_timeout);
}

void Controller::retire(io::Task done) {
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

metrics::ElectionCounts Controller::log_end_elections() const {
  return term_ ? term_->log_end_elections() : metrics::ElectionCounts{};
}

std::optional<Vacancies::Counts> Controller::vacancies() const {
  return term_ ? std::optional(term_->vacancies()) : std::nullopt;
}

std::optional<PartitionHistory> Controller::history(std::string_view topic, PartitionId partition) const {
  return term_ ? std::optional(term_->history(topic, partition)) : std::nullopt;
}

Status Controller::on_commit(const CommittedBatch& batch) {
  if (term_) term_->on_committed(batch.last_offset + int64_t{1});
  return {};
}

// `plan(term, request)` returns a Result of a Plan and may have looked at everything. The response may point into the plan's
// arena, the request or the image: it is copied before the records are applied.
template <class Request, class Response, class PlanIt>
void Controller::run(ports::Caller caller, ports::Kept<Request> request, ports::Answer<Response> answer,
                     PlanIt plan_it) {
  lane_.run([this, life = std::weak_ptr(life_), caller = std::move(caller), request = std::move(request),
             answer = std::move(answer), plan_it = std::move(plan_it)]() mutable {
    if (!life.expired())
      operate<Request, Response>(std::move(caller), std::move(request), std::move(answer),
                                 std::move(plan_it));
  });
}

// One pass of it.
template <class Request, class Response, class PlanIt>
void Controller::operate(ports::Caller caller, ports::Kept<Request> request, ports::Answer<Response> answer,
                         PlanIt plan_it) {
  if (!term_ || retiring_) return reply<Response>(*caller.lane, answer, not_controller());
  const Cause cause = cause_of(request.message);
  auto plan = plan_it(*term_, request.message, caller);
  if (!plan) {
    term_->note_pass(cause, 0, false);
    return reply<Response>(*caller.lane, answer, std::unexpected(std::move(plan).error()));
  }
  term_->report_refused(plan->refused);
  ports::Kept<Response> response = ports::self_contained(std::move(plan->response));
  const bool wait =
      !plan->records.empty() || !std::is_same_v<Request, protocol::BrokerHeartbeatRequest>;  // C4
  term_->note_pass(cause, plan->records.size(), plan->more);
  const std::string why = plan->records.empty() ? "" : request_cause(Request::kApiKey, cause, caller);
  if (Status applied = term_->apply(plan->records, plan->atomic, cause, why); !applied)
    return reply<Response>(*caller.lane, answer, std::unexpected(std::move(applied).error()));
  if (plan->more)  // C6: a task of its own, behind those that wait already
    return lane_.post([this, life = std::weak_ptr(life_), caller = std::move(caller),
                       request = std::move(request), answer = std::move(answer),
                       plan_it = std::move(plan_it)]() mutable {
      if (!life.expired())
        operate<Request, Response>(std::move(caller), std::move(request), std::move(answer),
                                   std::move(plan_it));
    });
  if (!wait) return reply<Response>(*caller.lane, answer, std::move(response));
  ControllerTerm::Finish finish = [lane = caller.lane, answer = std::move(answer),
                                   response = std::move(response)](Status done) mutable {
    if (done)
      reply<Response>(*lane, answer, std::move(response));
    else
      reply<Response>(*lane, answer, std::unexpected(std::move(done).error()));
  };
  if (std::is_same_v<Request, protocol::BrokerRegistrationRequest>)  // C5
    term_->when_committed(std::move(finish));
  else if (caller.lane == &lane_ && &lane_ != runtime_.lanes().front())  // C8
    term_->when_shown_or_late(std::move(finish));
  else
    term_->when_shown(std::move(finish));
}

void Controller::create_topics(ports::Caller caller, ports::Kept<protocol::CreateTopicsRequest> request,
                               ports::Answer<protocol::CreateTopicsResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [](ControllerTerm& term, const protocol::CreateTopicsRequest& message, const ports::Caller& from) {
        return plan_create_topics(term.view(), message, from.access, term.random());
      });
}

void Controller::delete_topics(ports::Caller caller, ports::Kept<protocol::DeleteTopicsRequest> request,
                               ports::Answer<protocol::DeleteTopicsResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [](ControllerTerm& term, const protocol::DeleteTopicsRequest& message, const ports::Caller& from) {
        return plan_delete_topics(term.view(), message, from.version, from.access);
      });
}

void Controller::create_partitions(ports::Caller caller,
                                   ports::Kept<protocol::CreatePartitionsRequest> request,
                                   ports::Answer<protocol::CreatePartitionsResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [](ControllerTerm& term, const protocol::CreatePartitionsRequest& message, const ports::Caller& from) {
        return plan_create_partitions(term.view(), message, from.access, term.random());
      });
}

void Controller::incremental_alter_configs(ports::Caller caller,
                                           ports::Kept<protocol::IncrementalAlterConfigsRequest> request,
                                           ports::Answer<protocol::IncrementalAlterConfigsResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [](ControllerTerm& term, const protocol::IncrementalAlterConfigsRequest& message,
         const ports::Caller&) { return plan_incremental_alter_configs(term.view(), message); });
}

void Controller::alter_configs(ports::Caller caller, ports::Kept<protocol::AlterConfigsRequest> request,
                               ports::Answer<protocol::AlterConfigsResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [](ControllerTerm& term, const protocol::AlterConfigsRequest& message, const ports::Caller&) {
        return plan_alter_configs(term.view(), message);
      });
}

void Controller::elect_leaders(ports::Caller caller, ports::Kept<protocol::ElectLeadersRequest> request,
                               ports::Answer<protocol::ElectLeadersResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [](ControllerTerm& term, const protocol::ElectLeadersRequest& message, const ports::Caller&) {
        return plan_elect_leaders(term.view(), message);
      });
}

void Controller::alter_partition_reassignments(
    ports::Caller caller, ports::Kept<protocol::AlterPartitionReassignmentsRequest> request,
    ports::Answer<protocol::AlterPartitionReassignmentsResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [](ControllerTerm& term, const protocol::AlterPartitionReassignmentsRequest& message,
         const ports::Caller&) { return plan_reassignments(term.view(), message); });
}

void Controller::alter_client_quotas(ports::Caller caller,
                                     ports::Kept<protocol::AlterClientQuotasRequest> request,
                                     ports::Answer<protocol::AlterClientQuotasResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [](ControllerTerm& term, const protocol::AlterClientQuotasRequest& message, const ports::Caller&) {
        return plan_client_quotas(term.view(), message);
      });
}

void Controller::allocate_producer_ids(ports::Caller caller,
                                       ports::Kept<protocol::AllocateProducerIdsRequest> request,
                                       ports::Answer<protocol::AllocateProducerIdsResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [](ControllerTerm& term, const protocol::AllocateProducerIdsRequest& message, const ports::Caller&) {
        return plan_producer_ids(term.view(), message);
      });
}

void Controller::register_broker(ports::Caller caller,
                                 ports::Kept<protocol::BrokerRegistrationRequest> request,
                                 ports::Answer<protocol::BrokerRegistrationResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [this](ControllerTerm& term, const protocol::BrokerRegistrationRequest& message, const ports::Caller&) {
        auto plan = plan_broker_registration(term.view(), message, term.next_offset(), term.now());
        // The answer has only the code. A former incarnation's session ends by itself.
        if (!plan && plan.error().code != ErrorCode::kDuplicateBrokerRegistration)
          runtime_.logger().limited(io::Level::kWarn, "controller",
                                    "refused to register broker " + std::to_string(message.broker_id) + ": " +
                                        plan.error().message);
        const BrokerRegistration* former = term.view().image.broker(BrokerId(message.broker_id));
        if (plan && former && former->incarnation != message.incarnation_id)
          term.sessions().forget(former->id);
        if (plan && plan->more) term.sessions().begin_leaving(BrokerId(message.broker_id));
        return plan;
      });
}

void Controller::unregister_broker(ports::Caller caller,
                                   ports::Kept<protocol::UnregisterBrokerRequest> request,
                                   ports::Answer<protocol::UnregisterBrokerResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [](ControllerTerm& term, const protocol::UnregisterBrokerRequest& message, const ports::Caller&) {
        const BrokerId id(message.broker_id);
        auto plan = plan_unregister_broker(term.view(), id);
        if (plan && plan->more)
          term.sessions().begin_leaving(id);
        else if (plan)
          term.sessions().forget(id);
        return plan;
      });
}

void Controller::heartbeat(ports::Caller caller, ports::Kept<protocol::BrokerHeartbeatRequest> request,
                           ports::Answer<protocol::BrokerHeartbeatResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [](ControllerTerm& term, const protocol::BrokerHeartbeatRequest& message, const ports::Caller&) {
        const BrokerId id(message.broker_id);
        BrokerSessions& sessions = term.sessions();
        if (is_shutdown_unwritten(term.view(), id)) sessions.end_shutdown(id);
        auto plan = plan_heartbeat(term.view(), message);
        if (!plan) return plan;
        sessions.touch(id, BrokerEpoch(message.broker_epoch), term.now());
        sessions.heard_offset(id, Offset(message.current_metadata_offset));
        term.report_log_ends(message);
        if (plan->more) {
          sessions.begin_leaving(id);
          return plan;
        }
        sessions.end_leaving(id);
        if (plan->response.is_fenced) sessions.end_shutdown(id);
        // It may go once the others know that its leaderships have moved: what comes last of this plan.
        if (plan->next == BrokerControlState::kControlledShutdown)
          sessions.begin_shutdown(
              id, term.next_offset() + static_cast<int64_t>(plan->records.size()) - int64_t{1});
        term.watch_sessions();
        return plan;
      });
}

void Controller::alter_partition(ports::Caller caller, ports::Kept<protocol::AlterPartitionRequest> request,
                                 ports::Answer<protocol::AlterPartitionResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [](ControllerTerm& term, const protocol::AlterPartitionRequest& message, const ports::Caller& from) {
        return plan_alter_partition(term.view(), message, from.version);
      });
}

void Controller::assign_replicas_to_dirs(ports::Caller caller,
                                         ports::Kept<protocol::AssignReplicasToDirsRequest> request,
                                         ports::Answer<protocol::AssignReplicasToDirsResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [](ControllerTerm& term, const protocol::AssignReplicasToDirsRequest& message, const ports::Caller&) {
        return plan_assign_replicas_to_dirs(term.view(), message);
      });
}

void Controller::register_controller(ports::Caller caller,
                                     ports::Kept<protocol::ControllerRegistrationRequest> request,
                                     ports::Answer<protocol::ControllerRegistrationResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [](ControllerTerm& term, const protocol::ControllerRegistrationRequest& message, const ports::Caller&) {
        return plan_controller_registration(term.view().image, message);
      });
}

void Controller::unregister_controller(ports::Caller caller,
                                       ports::Kept<protocol::UnregisterControllerRequest> request,
                                       ports::Answer<protocol::UnregisterControllerResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [](ControllerTerm& term, const protocol::UnregisterControllerRequest& message, const ports::Caller&) {
        return plan_unregister_controller(term.view(), BrokerId(message.controller_id));
      });
}

void Controller::update_features(ports::Caller caller, ports::Kept<protocol::UpdateFeaturesRequest> request,
                                 ports::Answer<protocol::UpdateFeaturesResponse> answer) {
  run(std::move(caller), std::move(request), std::move(answer),
      [this](ControllerTerm& term, const protocol::UpdateFeaturesRequest& message, const ports::Caller& who) {
        ControllerView view = term.view();
        if (raft_.quorum().is_dynamic()) view.voters = raft_.quorum().voters().ids();
        auto plan = plan_update_features(view, message, who.version);
        const auto kraft_version = wanted_kraft_version(view, message);
        if (!plan || plan->response.error_code != 0 || !kraft_version) return plan;
        const Status raised = raft_.raise_kraft_version(term.epoch(), *kraft_version, !message.validate_only);
        if (!raised) return Result<Plan<protocol::UpdateFeaturesResponse>>(refused_update(raised.error()));
        return plan;
      });
}

// ---- the quorum's voters: the leader's raft decides

template <class Request, class Begin>
void Controller::change_voters(ports::Caller caller, ports::Kept<Request> request,
                               ports::Answer<typename Request::Response> answer, Begin begin) {
  using Response = typename Request::Response;
  lane_.run([this, life = std::weak_ptr(life_), lane = caller.lane, request = std::move(request),
             answer = std::move(answer), begin = std::move(begin)]() mutable {
    if (life.expired()) return;
    const auto& message = request.message;
    auto shared = std::make_shared<ports::Answer<Response>>(std::move(answer));
    const auto done = [lane, shared](const Status& outcome) {
      if (!outcome) return reply<Response>(*lane, *shared, std::unexpected(outcome.error()));
      reply<Response>(*lane, *shared, ports::Kept<Response>{});
    };
    const std::string known = known_cluster_id();
    if (message.cluster_id && !known.empty() && *message.cluster_id != known)
      return done(
          fail(ErrorCode::kInconsistentClusterId, "The given id \"" + std::string(*message.cluster_id) +
                                                      "\" doesn't match the cluster id \"" + known + "\""));
    begin(ReplicaKey{BrokerId(message.voter_id), message.voter_directory_id}, message, done);
  });
}

void Controller::add_raft_voter(ports::Caller caller, ports::Kept<protocol::AddRaftVoterRequest> request,
                                ports::Answer<protocol::AddRaftVoterResponse> answer) {
  change_voters(std::move(caller), std::move(request), std::move(answer),
                [this](const ReplicaKey& key, const protocol::AddRaftVoterRequest& message, auto done) {
                  VoterNode voter{key, {}};
                  for (const auto& at : message.listeners)
                    voter.endpoints.push_back({std::string(at.name), std::string(at.host), at.port});
                  raft_.add_voter(voter, message.ack_when_committed, done);
                });
}

void Controller::remove_raft_voter(ports::Caller caller,
                                   ports::Kept<protocol::RemoveRaftVoterRequest> request,
                                   ports::Answer<protocol::RemoveRaftVoterResponse> answer) {
  change_voters(std::move(caller), std::move(request), std::move(answer),
                [this](const ReplicaKey& key, const protocol::RemoveRaftVoterRequest&, auto done) {
                  raft_.remove_voter(key, done);
                });
}

}  // namespace moldau
