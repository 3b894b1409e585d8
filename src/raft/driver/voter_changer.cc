#include "raft/driver/voter_changer.h"

#include <algorithm>

#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/remove_raft_voter.h"
#include "protocol/messages/update_raft_voter.h"
#include "raft/driver/control_batches.h"
#include "raft/driver/raft_wire.h"
#include "raft/driver/voter_records.h"

namespace moldau {
namespace {

constexpr std::string_view kKraftVersion = "kraft.version";
constexpr WallMs kCaughtUpWithin = 3'600'000;  // a new voter's last fetch, as in Kafka

std::string voter_text(const ReplicaKey& key) {
  return "node " + std::to_string(key.id.value) + " with directory " + key.directory_id.text();
}

template <class Request>
void add_listeners(ports::Kept<Request>& request, const VoterNode& voter) {
  for (const VoterEndpoint& at : voter.endpoints)
    request.message.listeners.push_back(
        {request.arena.keep(at.listener), request.arena.keep(at.host), at.port});
}

}  // namespace

void VoterChanger::on_leader_change() {
  reported_voters_ = with_voter(log_.history().voters(), core_.own_voter());
}

// The voters are written if only formatting has named them, or if they have an outdated address of this node.
VoterHistory::InForce VoterChanger::voters_to_write() const {
  const VoterNode* known = log_.history().voters().find(core_.options.node_id);
  const bool unknown =
      log_.history().voters_offset() == kBootstrapVotersOffset || (known && *known != core_.own_voter());
  if (!log_.history().is_dynamic() || !unknown) return {};
  return {log_.history().kraft_version(), with_voter(log_.history().voters(), core_.own_voter())};
}

VoterChangeView VoterChanger::change_view() const {
  return {log_.history(), core_.quorum.high_watermark(), change_.has_value()};
}

Status VoterChanger::check_leads() const {
  const ErrorCode error = core_.check_leader_request(core_.quorum.epoch());
  if (error != ErrorCode::kNone) return fail(error, {});
  return {};
}

// A new voter has to be reached by the listener that this leader's own requests go to.
Status VoterChanger::check_names(const VoterNode& voter) const {
  if (voter.key.id < BrokerId(0) || voter.key.directory_id == Uuid())
    return fail(ErrorCode::kInvalidRequest, "Add voter request didn't include a valid voter");
  if (std::ranges::find(voter.endpoints, core_.options.listener, &VoterEndpoint::listener) ==
      voter.endpoints.end())
    return fail(
        ErrorCode::kInvalidRequest,
        "Add voter request didn't include the endpoint for the default listener " + core_.options.listener);
  return {};
}

void VoterChanger::begin_change(Done done) {
  change_ = Change{core_.quorum.epoch(), ++change_number_, std::nullopt,
                   core_.now() + core_.options.request_timeout, std::move(done)};
}

void VoterChanger::end_change(const Status& outcome) {
  const auto change = std::exchange(change_, std::nullopt);
  new_voter_peer_.reset();
  if (change && change->done) change->done(outcome);
}

void VoterChanger::append_voters(const VoterSet& voters) {
  const Offset at = log_.end().offset;
  const Status written = log_.append_as_leader(Buffer::copy_of(
      as_bytes(build_voters({kStaticKraftVersion, voters}, at, core_.quorum.epoch(), core_.wall_ms()))));
  if (!written) return end_change(written);
  if (change_) change_->at = at;
}

void VoterChanger::add_voter(const VoterNode& voter, bool ack_when_committed, Done done) {
  core_.enter([this, voter, ack_when_committed, done = std::move(done)]() mutable {
    Status ready = check_leads();
    if (ready) ready = check_names(voter);
    if (ready) ready = check_add_voter(change_view(), voter.key);
    if (!ready) return done(ready);
    begin_change(std::move(done));
    ask_new_voter(voter, ack_when_committed);
  });
}

void VoterChanger::ask_new_voter(const VoterNode& voter, bool ack_when_committed) {
  const VoterEndpoint at = preferred_endpoint(voter.endpoints, core_.options.listener);
  core_.channel.connect(new_voter_peer_, {at.host, at.port});
  ports::Kept<protocol::ApiVersionsRequest> request;
  request.message.client_software_name = "moldau";
  request.message.client_software_version = "1";
  ports::ask<protocol::ApiVersionsRequest>(
      *new_voter_peer_, std::move(request), core_.options.request_timeout,
      core_.guard([this, number = change_number_, voter,
                   ack_when_committed](const Result<ports::Replied<protocol::ApiVersionsResponse>>& reply) {
        Status answered;
        VoterNode able = voter;
        if (!reply)
          answered = std::unexpected(reply.error());
        else if (reply->message.error_code != 0)
          answered = fail(static_cast<ErrorCode>(reply->message.error_code), {});
        else
          for (const auto& feature : reply->message.supported_features)
            if (feature.name == kKraftVersion) {
              able.least_kraft_version = feature.min_version;
              able.greatest_kraft_version = feature.max_version;
            }
        core_.enter([this, number, able, ack_when_committed, answered] {
          if (change_ && change_->number == number) continue_adding(able, ack_when_committed, answered);
        });
      }));
}

void VoterChanger::continue_adding(const VoterNode& voter, bool ack_when_committed, const Status& answered) {
  if (!core_.leads_in(change_->epoch)) return;
  if (!answered) {
    const VoterEndpoint& at = preferred_endpoint(voter.endpoints, core_.options.listener);
    return end_change(fail(ErrorCode::kRequestTimedOut,
                           "The active controller cannot reach node " + std::to_string(voter.key.id.value) +
                               " at " + io::Endpoint{at.host, at.port}.text() + " (" +
                               std::string(error_name(answered.error().code)) +
                               "). Give the host and port of that node's controller listener"));
  }
  const auto voters = plan_add_voter(log_.history(), voter);
  if (!voters) return end_change(std::unexpected(voters.error()));
  if (!core_.observers.has_caught_up(voter.key, core_.wall_ms(), kCaughtUpWithin))
    return end_change(
        fail(ErrorCode::kRequestTimedOut,
             "Aborted add voter operation for " + voter_text(voter.key) + " since it is lagging behind"));
  core_.log_limited(io::Level::kInfo, "adding " + voter_text(voter.key) + " to the voters");
  append_voters(*voters);
  if (ack_when_committed || !change_) return;
  if (const auto done = std::exchange(change_->done, nullptr)) done({});
}

void VoterChanger::remove_voter(const ReplicaKey& voter, Done done) {
  core_.enter([this, voter, done = std::move(done)]() mutable {
    if (Status leads = check_leads(); !leads) return done(leads);
    if (voter.id < BrokerId(0) || voter.directory_id == Uuid())
      return done(fail(ErrorCode::kInvalidRequest, "Remove voter request didn't include a valid voter"));
    const auto voters = plan_remove_voter(change_view(), voter);
    if (!voters) return done(std::unexpected(voters.error()));
    core_.log_limited(io::Level::kInfo, "removing " + voter_text(voter) + " from the voters");
    begin_change(std::move(done));
    append_voters(*voters);
  });
}

void VoterChanger::update_voter(LeaderEpoch epoch, const VoterNode& voter, Done done) {
  core_.enter([this, epoch, voter, done = std::move(done)]() mutable {
    if (const ErrorCode error = core_.check_leader_request(epoch); error != ErrorCode::kNone)
      return done(fail(error, {}));
    const auto voters = plan_update_voter(change_view(), voter);
    if (!voters) return done(std::unexpected(voters.error()));
    if (!log_.history().is_dynamic())
      reported_voters_ = with_voter(reported_voters_, voter);
    else if (*voters != log_.history().voters())
      append_voters(*voters);
    done({});
  });
}

Status VoterChanger::raise_kraft_version(int16_t version, bool write) {
  TRY_ASSIGN(const auto voters, plan_kraft_version(log_.history(), reported_voters_, version));
  if (!voters || !write) return {};
  core_.log(io::Level::kInfo,
            "writing the voters to the metadata log for kraft.version " + std::to_string(version));
  return log_.append_as_leader(Buffer::copy_of(
      as_bytes(build_voters({version, voters}, log_.end().offset, core_.quorum.epoch(), core_.wall_ms()))));
}

Instant VoterChanger::poll() {
  check_change();
  resign_if_removed();
  return change_ ? change_->deadline : Instant::max();
}

void VoterChanger::check_change() {
  if (!change_) return;
  if (!core_.leads_in(change_->epoch)) return end_change(fail(ErrorCode::kNotLeaderOrFollower, {}));
  const auto committed = core_.quorum.high_watermark();
  if (change_->at && committed && *committed > *change_->at) return end_change({});
  if (core_.now() >= change_->deadline)
    end_change(fail(ErrorCode::kRequestTimedOut, "Request timed out waiting for the change to be committed"));
}

// A leader that was removed leads until that is committed, because it may be the only node with that record.
void VoterChanger::resign_if_removed() {
  if (core_.quorum.role() != Quorum::Role::kLeader || core_.quorum.is_voter()) return;
  const auto at = log_.history().voters_offset();
  const auto committed = core_.quorum.high_watermark();
  if (at && committed && *committed > *at)
    core_.resign(core_.quorum.epoch(), "this node was removed from the voters");
}

// ---- the follower's side

Instant VoterReporter::poll() {
  report_if_due();
  return report_at_.value_or(Instant::max());
}

VoterReporter::Report VoterReporter::report() const {
  if (core_.quorum.role() != Quorum::Role::kFollower || !core_.options.peers ||
      core_.options.own_endpoints.empty())
    return Report::kNone;
  const VoterNode* known = log_.history().voters().find(core_.options.node_id);
  if (core_.quorum.is_voter()) {
    const bool due =
        log_.history().is_dynamic() ? *known != core_.own_voter() : reported_to_ != core_.quorum.leader();
    return due ? Report::kUpdate : Report::kNone;
  }
  if (!log_.history().is_dynamic() || !core_.options.auto_join) return Report::kNone;
  return known ? Report::kRemoveFormer : Report::kAdd;
}

void VoterReporter::report_if_due() {
  const Instant now = core_.now();
  const Report what = report();
  if (what == Report::kNone || reporting_) return void(report_at_.reset());
  // The other voters need the new endpoints before the next node of a rolling restart stops.
  if (what == Report::kUpdate && log_.history().is_dynamic() && core_.quorum.high_watermark() &&
      std::exchange(first_sent_to_, core_.quorum.leader()) != core_.quorum.leader())
    report_at_ = now;
  if (!report_at_) report_at_ = now + core_.options.times.fetch_timeout;
  if (now < *report_at_) return;
  report_at_ = now + core_.options.times.fetch_timeout;
  const VoterEndpoint leader = core_.quorum.leader_endpoints().front();
  core_.channel.connect(report_peer_, {leader.host, leader.port});
  if (what == Report::kUpdate) {
    ports::Kept<protocol::UpdateRaftVoterRequest> request;
    request.message.cluster_id = core_.cluster.own();
    request.message.current_leader_epoch = core_.quorum.epoch().value;
    request.message.voter_id = core_.options.node_id.value;
    request.message.voter_directory_id = core_.options.directory_id;
    add_listeners(request, core_.own_voter());
    request.message.kraft_version_feature = {kStaticKraftVersion, kDynamicKraftVersion};
    send_report<protocol::UpdateRaftVoterRequest>(std::move(request));
  } else if (what == Report::kAdd) {
    ports::Kept<protocol::AddRaftVoterRequest> request;
    request.message.cluster_id = core_.cluster.own();
    request.message.timeout_ms = static_cast<int32_t>(to_ms(core_.options.request_timeout));
    request.message.voter_id = core_.options.node_id.value;
    request.message.voter_directory_id = core_.options.directory_id;
    add_listeners(request, core_.own_voter());
    request.message.ack_when_committed = false;
    send_report<protocol::AddRaftVoterRequest>(std::move(request));
  } else {
    ports::Kept<protocol::RemoveRaftVoterRequest> request;
    request.message.cluster_id = core_.cluster.own();
    request.message.voter_id = core_.options.node_id.value;
    request.message.voter_directory_id =
        log_.history().voters().find(core_.options.node_id)->key.directory_id;
    send_report<protocol::RemoveRaftVoterRequest>(std::move(request));
  }
}

// Whatever the response is, the report is repeated for as long as it is due.
template <class Request>
void VoterReporter::send_report(ports::Kept<Request> request) {
  reporting_ = true;
  ports::ask<Request>(*report_peer_, std::move(request), core_.options.request_timeout,
                      core_.guard([this, told = core_.quorum.leader()](
                                      const Result<ports::Replied<typename Request::Response>>& reply) {
                        core_.enter([this, told, accepted = reply && reply->message.error_code == 0] {
                          reporting_ = false;
                          if (accepted) reported_to_ = told;
                        });
                      }));
}

}  // namespace moldau
