#include "controller/driver/command_planner.h"

#include <fmt/format.h>

#include "controller/activation.h"
#include "controller/admin/acl_planner.h"
#include "controller/admin/config_planner.h"
#include "controller/admin/feature_planner.h"
#include "controller/admin/partition_creation.h"
#include "controller/admin/quota_planner.h"
#include "controller/admin/scram_planner.h"
#include "controller/admin/topic_deletion.h"
#include "controller/admin/topic_undeletion.h"
#include "controller/broker_planner.h"
#include "controller/directory_planner.h"
#include "controller/driver/mutation_quota.h"
#include "controller/election/unfit_moves.h"
#include "controller/election_planner.h"
#include "controller/isr_planner.h"
#include "controller/mirroring/mirror_commands.h"
#include "controller/mirroring/mirror_reports.h"
#include "controller/producer_id_planner.h"
#include "controller/reassignment_planner.h"
#include "controller/topic_planner.h"
#include "metadata/security/token_principals.h"
#include "ports/self_contained.h"
#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/alter_mirror.h"
#include "protocol/messages/alter_partition.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/assign_replicas_to_dirs.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"
#include "protocol/messages/controller_registration.h"
#include "protocol/messages/create_acls.h"
#include "protocol/messages/create_delegation_token.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_acls.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/elect_leaders.h"
#include "protocol/messages/expire_delegation_token.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/renew_delegation_token.h"
#include "protocol/messages/report_mirror.h"
#include "protocol/messages/unregister_broker.h"
#include "protocol/messages/unregister_controller.h"
#include "protocol/messages/update_features.h"

namespace moldau {
namespace {

// Short, because a broker forwards one request at a time.
constexpr Duration kMaxWaitForReports = std::chrono::seconds(3);

auto plan_registration_in_term(ControllerTerm& term, io::Logger& logger,
                               const protocol::BrokerRegistrationRequest& request) {
  const BrokerId id(request.broker_id);
  auto plan = plan_broker_registration(term.view(), request, term.next_offset(), term.now());
  // The response has only the code. A former incarnation's session ends by itself.
  if (!plan && plan.error().code != ErrorCode::kDuplicateBrokerRegistration)
    logger.limited(io::Level::kWarn, "controller",
                   fmt::format("refused to register broker {}: {}", id.value, plan.error().message));
  const BrokerRegistration* former = term.view().image.broker(id);
  if (plan && former && former->incarnation != request.incarnation_id) term.sessions().forget(id);
  if (plan && plan->more) term.sessions().begin_leaving(id);
  return plan;
}

auto plan_unregistration_in_term(ControllerTerm& term, BrokerId id) {
  auto plan = plan_unregister_broker(term.view(), id);
  if (plan && plan->more)
    term.sessions().begin_leaving(id);
  else if (plan)
    term.sessions().forget(id);
  return plan;
}

auto plan_heartbeat_in_term(ControllerTerm& term, const protocol::BrokerHeartbeatRequest& request) {
  const BrokerId id(request.broker_id);
  BrokerSessions& sessions = term.sessions();
  if (is_shutdown_unwritten(term.view(), id)) sessions.end_shutdown(id);
  // Before the plan, because the heartbeat that unfences a broker also elects its only replicas.
  if (check_broker_epoch(term.view().image, id, BrokerEpoch(request.broker_epoch)))
    term.log_ends().add(term.view().image, request, term.now());
  auto plan = plan_heartbeat(term.view(), request);
  if (!plan) return plan;
  sessions.touch(id, BrokerEpoch(request.broker_epoch), term.now());
  sessions.heard_offset(id, Offset(request.current_metadata_offset));
  term.report_log_ends(request);
  term.compare_clocks(request, plan->response);
  term.healer().note_disks(request);
  sessions.set_disks(id, request.disks);
  const ControllerView view = term.view();
  if (view.degraded) plan->response.slow_broker_id = view.degraded->slow_broker().value;
  // A slow broker gets the metadata, and then names the new leaders to its clients.
  if (view.is_degraded(id) && !view.degraded->is_slow(id))
    plan->response.kept_leaderships = kept_leaderships(view, id, !view.degraded->find(id)->is_held);
  if (plan->more) {
    sessions.begin_leaving(id);
    return plan;
  }
  sessions.end_leaving(id);
  if (plan->response.is_fenced) sessions.end_shutdown(id);
  // The broker may stop once the others have the last record of this plan, which moves its leaderships.
  if (plan->next == BrokerControlState::kControlledShutdown)
    sessions.begin_shutdown(id, term.next_offset() + static_cast<int64_t>(plan->records.size()) - int64_t{1});
  term.watch_sessions();
  return plan;
}

ControllerView view_with_voters(ControllerTerm& term, RaftDriver& raft) {
  ControllerView view = term.view();
  if (raft.quorum().is_dynamic()) view.voters = raft.quorum().voters().ids();
  return view;
}

TokenCaller token_caller(const ControllerTerm& term, const ports::ControllerCommand& command) {
  const ports::Principal& principal = command.context.client->principal;  // only clients send these requests
  return {join_principal(principal.type, principal.name), term.wall_ms()};
}

Result<Plan<protocol::UpdateFeaturesResponse>> plan_features_in_term(
    ControllerTerm& term, RaftDriver& raft, const protocol::UpdateFeaturesRequest& request, int16_t version) {
  const ControllerView view = view_with_voters(term, raft);
  auto plan = plan_update_features(view, request, version);
  const auto kraft_version = wanted_kraft_version(view, request);
  if (!plan || plan->response.error_code != 0 || !kraft_version) return plan;
  const Status raised = raft.raise_kraft_version(term.epoch(), *kraft_version, !request.validate_only);
  if (!raised) return refused_update(raised.error());
  return plan;
}

template <class Request, class Planner>
PlannedCommand plan_as(ports::ControllerCommand& command, const Planner& planner) {
  const Request& request = command.request.message.as<Request>();
  auto plan = planner(request);
  if (!plan) return {cause_of(request), std::unexpected(std::move(plan).error())};
  if constexpr (requires { plan->response.throttle_time_ms; })
    plan->response.throttle_time_ms = command.throttle_time_ms;
  return {cause_of(request),
          Plan<ports::KeptAny>{.records = std::move(plan->records),
                               .atomic = plan->atomic,
                               .more = plan->more,
                               .refused = std::move(plan->refused),
                               .response = ports::to_any(ports::self_contained(std::move(plan->response)))}};
}

}  // namespace

void await_reports(ControllerTerm& term, ports::ControllerCommand& command) {
  if (command.key() != protocol::AlterPartitionReassignmentsRequest::kApiKey) return;
  const auto& request = command.request.message.as<protocol::AlterPartitionReassignmentsRequest>();
  for (const BrokerId id : brokers_relied_on(term.view().image, request)) term.damage().await_next(id);
}

bool waits_for_reports(const ControllerView& view, ports::ControllerCommand& command, Duration waited) {
  if (command.key() == protocol::ElectLeadersRequest::kApiKey) {
    const auto& request = command.request.message.as<protocol::ElectLeadersRequest>();
    return waited < std::min<Duration>(kMaxWaitForReports, from_ms(request.timeout_ms / 2)) &&
           is_ahead_of_reports(view, request);
  }
  if (command.key() != protocol::AlterPartitionReassignmentsRequest::kApiKey) return false;
  const auto& request = command.request.message.as<protocol::AlterPartitionReassignmentsRequest>();
  // Heartbeats may be rarer than usual, and then every cancellation would fail.
  const Duration limit = std::max(kMaxWaitForReports, view.options.session_timeout / 2);
  return waited < std::min<Duration>(limit, from_ms(request.timeout_ms / 2)) &&
         is_ahead_of_reports(view, request);
}

PlannedCommand plan_command(ControllerTerm& term, RaftDriver& raft, io::Logger& logger,
                            ports::ControllerCommand& command) {
  const ControllerView view = term.view();
  const int16_t version = command.context.version;
  const auto topics = [&] {
    TopicAccess access = command.context.topic_access ? *command.context.topic_access : TopicAccess{};
    access.mutate = mutation_quota(command, term.now());
    return access;
  };
  switch (command.key()) {
    case protocol::CreateTopicsRequest::kApiKey:
      return plan_as<protocol::CreateTopicsRequest>(command, [&](const auto& request) {
        return plan_create_topics(view_with_voters(term, raft), request, topics(), term.random());
      });
    case protocol::DeleteTopicsRequest::kApiKey:
      return plan_as<protocol::DeleteTopicsRequest>(command, [&](const auto& request) {
        return plan_delete_topics(view, request, version, topics(), term.wall_ms());
      });
    case protocol::AlterDeletedTopicRequest::kApiKey:
      return plan_as<protocol::AlterDeletedTopicRequest>(command, [&](const auto& request) {
        return plan_deleted_topic(view, request, topics(), term.wall_ms());
      });
    case protocol::NoteMarkersRequest::kApiKey:
      return plan_as<protocol::NoteMarkersRequest>(
          command, [&](const auto& request) { return plan_noted_markers(view.image, request); });
    case protocol::CreatePartitionsRequest::kApiKey:
      return plan_as<protocol::CreatePartitionsRequest>(command, [&](const auto& request) {
        return plan_create_partitions(view, request, topics(), term.random());
      });
    case protocol::IncrementalAlterConfigsRequest::kApiKey:
      return plan_as<protocol::IncrementalAlterConfigsRequest>(command, [&](const auto& request) {
        return plan_incremental_alter_configs(view_with_voters(term, raft), request);
      });
    case protocol::AlterConfigsRequest::kApiKey:
      return plan_as<protocol::AlterConfigsRequest>(command, [&](const auto& request) {
        return plan_alter_configs(view_with_voters(term, raft), request);
      });
    case protocol::ElectLeadersRequest::kApiKey:
      return plan_as<protocol::ElectLeadersRequest>(
          command, [&](const auto& request) { return plan_elect_leaders(view, request, term.now()); });
    case protocol::AlterPartitionReassignmentsRequest::kApiKey:
      return plan_as<protocol::AlterPartitionReassignmentsRequest>(
          command, [&](const auto& request) { return plan_reassignments(view, request); });
    case protocol::AlterClientQuotasRequest::kApiKey:
      return plan_as<protocol::AlterClientQuotasRequest>(
          command, [&](const auto& request) { return plan_client_quotas(view, request); });
    case protocol::CreateAclsRequest::kApiKey:
      return plan_as<protocol::CreateAclsRequest>(command, [&](const auto& request) {
        return plan_create_acls(view, request, term.acl_index(), term.random());
      });
    case protocol::DeleteAclsRequest::kApiKey:
      return plan_as<protocol::DeleteAclsRequest>(
          command, [&](const auto& request) { return plan_delete_acls(view, request, term.acl_index()); });
    case protocol::AlterUserScramCredentialsRequest::kApiKey:
      return plan_as<protocol::AlterUserScramCredentialsRequest>(
          command, [&](const auto& request) { return plan_scram_credentials(view, request); });
    case protocol::CreateDelegationTokenRequest::kApiKey:
      return plan_as<protocol::CreateDelegationTokenRequest>(command, [&](const auto& request) {
        return plan_create_token(view, request, token_caller(term, command), term.random());
      });
    case protocol::RenewDelegationTokenRequest::kApiKey:
      return plan_as<protocol::RenewDelegationTokenRequest>(command, [&](const auto& request) {
        return plan_renew_token(view, request, token_caller(term, command), term.token_index());
      });
    case protocol::ExpireDelegationTokenRequest::kApiKey:
      return plan_as<protocol::ExpireDelegationTokenRequest>(command, [&](const auto& request) {
        return plan_expire_token(view, request, token_caller(term, command), term.token_index());
      });
    case protocol::AllocateProducerIdsRequest::kApiKey:
      return plan_as<protocol::AllocateProducerIdsRequest>(
          command, [&](const auto& request) { return plan_producer_ids(view, request); });
    case protocol::BrokerRegistrationRequest::kApiKey:
      return plan_as<protocol::BrokerRegistrationRequest>(
          command, [&](const auto& request) { return plan_registration_in_term(term, logger, request); });
    case protocol::UnregisterBrokerRequest::kApiKey:
      return plan_as<protocol::UnregisterBrokerRequest>(command, [&](const auto& request) {
        return plan_unregistration_in_term(term, BrokerId(request.broker_id));
      });
    case protocol::BrokerHeartbeatRequest::kApiKey:
      return plan_as<protocol::BrokerHeartbeatRequest>(
          command, [&](const auto& request) { return plan_heartbeat_in_term(term, request); });
    case protocol::AlterPartitionRequest::kApiKey:
      return plan_as<protocol::AlterPartitionRequest>(
          command, [&](const auto& request) { return plan_alter_partition(view, request, version); });
    case protocol::AssignReplicasToDirsRequest::kApiKey:
      return plan_as<protocol::AssignReplicasToDirsRequest>(
          command, [&](const auto& request) { return plan_assign_replicas_to_dirs(view, request); });
    case protocol::ControllerRegistrationRequest::kApiKey:
      return plan_as<protocol::ControllerRegistrationRequest>(command, [&](const auto& request) {
        auto plan = plan_controller_registration(view.image, request);
        if (!plan)  // a node of an old release logs only the code
          logger.limited(io::Level::kWarn, "controller",
                         fmt::format("refused to register controller {}: {}", request.controller_id,
                                     plan.error().message));
        return plan;
      });
    case protocol::UnregisterControllerRequest::kApiKey:
      return plan_as<protocol::UnregisterControllerRequest>(command, [&](const auto& request) {
        return plan_unregister_controller(view, BrokerId(request.controller_id));
      });
    case protocol::UpdateFeaturesRequest::kApiKey:
      return plan_as<protocol::UpdateFeaturesRequest>(
          command, [&](const auto& request) { return plan_features_in_term(term, raft, request, version); });
    case protocol::AlterMirrorRequest::kApiKey:
      return plan_as<protocol::AlterMirrorRequest>(
          command, [&](const auto& request) { return mirror::plan_command(view, request); });
    case protocol::ReportMirrorRequest::kApiKey:
      return plan_as<protocol::ReportMirrorRequest>(command, [&](const auto& request) {
        return mirror::plan_report(view_with_voters(term, raft), request, term.random(), term.wall_ms());
      });
    default:
      return {{},
              fail(ErrorCode::kInvalidRequest,
                   fmt::format("the controller has no planner for {}", command.request.message.info().name))};
  }
}

}  // namespace moldau
