// RaftDriver: who has a vote: what the log says of it, changes that its leader is asked for, what this node tells of itself.
// (KIP-853, KIP-1186)
//
//   add:     asked ──► what does it support? ──► VotersRecord ──► committed ──► answer
//   remove:  asked ──► VotersRecord ──► committed ──► answer; a leader that isn't a voter any more resigns
#include <algorithm>

#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/remove_raft_voter.h"
#include "protocol/messages/update_raft_voter.h"
#include "raft/driver/control_batches.h"
#include "raft/driver/raft_driver.h"
#include "raft/driver/raft_wire.h"
#include "raft/driver/voter_records.h"
#include "raft/voter_changes.h"

namespace moldau {
namespace {

constexpr std::string_view kKraftVersion = "kraft.version";
constexpr WallMs kCaughtUpWithin = 3'600'000;  // a replica that is to be a voter has asked, as in Kafka

std::string text_of(const ReplicaKey& key) {
  return "node " + std::to_string(key.id.value) + " with directory " + key.directory_id.text();
}

template <class Message>
void add_listeners(Message& message, const std::vector<VoterEndpoint>& endpoints) {
  for (const VoterEndpoint& at : endpoints) message.listeners.push_back({at.listener, at.host, at.port});
}

}  // namespace

// ---- what the log says

void RaftDriver::note_voters(Bytes batches) {
  if (Status noted = note_voter_records(batches, history_); !noted) return fault(std::move(noted).error());
  voters_changed();
}

void RaftDriver::voters_changed() {
  const bool leaving = history_.is_leaving({options_.node_id, options_.directory_id}, committed_);
  const bool same = quorum_.voters() == history_.voters() && quorum_.is_dynamic() == history_.is_dynamic();
  if (same && quorum_.is_leaving() == leaving) return;
  if (!same) {
    std::string ids;
    for (const BrokerId id : history_.voters().ids())
      ids += (ids.empty() ? "" : ", ") + std::to_string(id.value);
    runtime_.logger().info(kComponent, "the voters are " + ids);
  }
  for (const auto& [id, voter] : history_.voters().nodes()) observers_.forget(voter.key);
  quorum_.set_voters(history_.voters(), history_.is_dynamic(), leaving, lane_.clock().now());
}

// A new epoch's first batch: the voters that formatting named, so that all get them; this node's own, if they know it by another
// address.
VoterHistory::InForce RaftDriver::voters_to_write_down() const {
  const VoterNode* known = history_.voters().find(options_.node_id);
  const bool unknown = history_.voters_offset() == kBootstrapVotersOffset || (known && *known != own_voter());
  if (!history_.is_dynamic() || !unknown) return {};
  return {history_.kraft_version(), with_voter(history_.voters(), own_voter())};
}

// ---- changes, at the leader

VoterChangeView RaftDriver::change_view() const {
  return {history_, quorum_.high_watermark(), voter_change_.has_value()};
}

Status RaftDriver::check_leads() const {
  const ErrorCode error = check_leader_request(quorum_.epoch());
  if (error != ErrorCode::kNone) return fail(error, {});
  return {};
}

// A new voter has to be reached by the listener that this leader's own requests go to.
Status RaftDriver::check_names(const VoterNode& voter) const {
  if (voter.key.id < BrokerId(0) || voter.key.directory_id == Uuid())
    return fail(ErrorCode::kInvalidRequest, "Add voter request didn't include a valid voter");
  if (std::ranges::find(voter.endpoints, options_.listener, &VoterEndpoint::listener) ==
      voter.endpoints.end())
    return fail(
        ErrorCode::kInvalidRequest,
        "Add voter request didn't include the endpoint for the default listener " + options_.listener);
  return {};
}

void RaftDriver::begin_change(VoterChangeDone done) {
  voter_change_ = VoterChange{quorum_.epoch(), ++change_number_, std::nullopt,
                              lane_.clock().now() + options_.request_timeout, std::move(done)};
}

void RaftDriver::end_change(const Status& outcome) {
  const auto change = std::exchange(voter_change_, std::nullopt);
  new_voter_peer_.reset();
  if (change && change->done) change->done(outcome);
}

void RaftDriver::append_voters(const VoterSet& voters) {
  const Offset at = end_.offset;
  const Status written = write_batch(Buffer::copy_of(as_bytes(
      build_voters({kStaticKraftVersion, voters}, at, quorum_.epoch(), runtime_.clock().wall_ms()))));
  if (!written) return end_change(written);
  if (voter_change_) voter_change_->at = at;
}

void RaftDriver::add_voter(const VoterNode& voter, bool ack_when_committed, VoterChangeDone done) {
  enter([this, voter, ack_when_committed, done = std::move(done)]() mutable {
    Status ready = check_leads();
    if (ready) ready = check_names(voter);
    if (ready) ready = check_add_voter(change_view(), voter.key);
    if (!ready) return done(ready);
    begin_change(std::move(done));
    ask_new_voter(voter, ack_when_committed);
  });
}

void RaftDriver::ask_new_voter(const VoterNode& voter, bool ack_when_committed) {
  const VoterEndpoint at = preferred_endpoint(voter.endpoints, options_.listener);
  channel_.connect(new_voter_peer_, {at.host, at.port});
  ports::Kept<protocol::ApiVersionsRequest> request;
  request.message.client_software_name = "moldau";
  request.message.client_software_version = "1";
  ports::ask<protocol::ApiVersionsRequest>(
      *new_voter_peer_, std::move(request), options_.request_timeout,
      [this, life = std::weak_ptr(life_), number = change_number_, voter,
       ack_when_committed](Result<ports::Replied<protocol::ApiVersionsResponse>> reply) {
        if (life.expired()) return;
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
        enter([this, number, able, ack_when_committed, answered] {
          if (voter_change_ && voter_change_->number == number)
            go_on_adding(able, ack_when_committed, answered);
        });
      });
}

void RaftDriver::go_on_adding(const VoterNode& voter, bool ack_when_committed, const Status& answered) {
  if (quorum_.role() != Quorum::Role::kLeader || quorum_.epoch() != voter_change_->epoch) return;
  if (!answered)
    return end_change(fail(ErrorCode::kRequestTimedOut,
                           "Aborted add voter operation for since API_VERSIONS returned an error " +
                               std::string(error_name(answered.error().code))));
  const auto voters = plan_add_voter(history_, voter);
  if (!voters) return end_change(std::unexpected(voters.error()));
  if (!observers_.has_caught_up(voter.key, runtime_.clock().wall_ms(), kCaughtUpWithin))
    return end_change(
        fail(ErrorCode::kRequestTimedOut,
             "Aborted add voter operation for " + text_of(voter.key) + " since it is lagging behind"));
  runtime_.logger().limited(io::Level::kInfo, kComponent, "adding " + text_of(voter.key) + " to the voters");
  append_voters(*voters);
  if (ack_when_committed || !voter_change_) return;
  if (const auto done = std::exchange(voter_change_->done, nullptr)) done({});
}

void RaftDriver::remove_voter(const ReplicaKey& voter, VoterChangeDone done) {
  enter([this, voter, done = std::move(done)]() mutable {
    if (Status leads = check_leads(); !leads) return done(leads);
    if (voter.id < BrokerId(0) || voter.directory_id == Uuid())
      return done(fail(ErrorCode::kInvalidRequest, "Remove voter request didn't include a valid voter"));
    const auto voters = plan_remove_voter(change_view(), voter);
    if (!voters) return done(std::unexpected(voters.error()));
    runtime_.logger().limited(io::Level::kInfo, kComponent,
                              "removing " + text_of(voter) + " from the voters");
    begin_change(std::move(done));
    append_voters(*voters);
  });
}

void RaftDriver::update_voter(LeaderEpoch epoch, const VoterNode& voter, VoterChangeDone done) {
  enter([this, epoch, voter, done = std::move(done)]() mutable {
    if (const ErrorCode error = check_leader_request(epoch); error != ErrorCode::kNone)
      return done(fail(error, {}));
    const auto voters = plan_update_voter(change_view(), voter);
    if (!voters) return done(std::unexpected(voters.error()));
    if (!history_.is_dynamic())
      told_voters_ = with_voter(told_voters_, voter);
    else if (*voters != history_.voters())
      append_voters(*voters);
    done({});
  });
}

Status RaftDriver::raise_kraft_version(LeaderEpoch epoch, int16_t version, bool write) {
  TRY(check_appends(epoch));
  TRY_ASSIGN(const auto voters, plan_kraft_version(history_, told_voters_, version));
  if (!voters || !write) return {};
  runtime_.logger().info(
      kComponent, "writing the voters to the metadata log for kraft.version " + std::to_string(version));
  return write_batch(Buffer::copy_of(
      as_bytes(build_voters({version, voters}, end_.offset, epoch, runtime_.clock().wall_ms()))));
}

// Looks after each input at what has become of the change that waits.
void RaftDriver::see_to_change() {
  if (!voter_change_) return;
  if (quorum_.role() != Quorum::Role::kLeader || quorum_.epoch() != voter_change_->epoch)
    return end_change(fail(ErrorCode::kNotLeaderOrFollower, {}));
  const auto committed = quorum_.high_watermark();
  if (voter_change_->at && committed && *committed > *voter_change_->at) return end_change({});
  if (lane_.clock().now() >= voter_change_->deadline)
    end_change(fail(ErrorCode::kRequestTimedOut, "Request timed out waiting for the change to be committed"));
}

// A leader that was removed leads until that is committed, as nobody else knows how far its log is.
void RaftDriver::leave_if_removed() {
  if (quorum_.role() != Quorum::Role::kLeader || quorum_.is_voter()) return;
  const auto at = history_.voters_offset();
  const auto committed = quorum_.high_watermark();
  if (at && committed && *committed > *at) resign(quorum_.epoch(), "this node was removed from the voters");
}

// ---- what this node tells its leader of itself

VoterNode RaftDriver::own_voter() const {
  return {{options_.node_id, options_.directory_id},
          options_.own_endpoints,
          kStaticKraftVersion,
          kDynamicKraftVersion};
}

RaftDriver::Report RaftDriver::report() const {
  if (quorum_.role() != Quorum::Role::kFollower || !options_.peers || options_.own_endpoints.empty())
    return Report::kNone;
  const VoterNode* known = history_.voters().find(options_.node_id);
  if (quorum_.is_voter()) {
    const bool due = history_.is_dynamic() ? *known != own_voter() : reported_to_ != quorum_.leader();
    return due ? Report::kUpdate : Report::kNone;
  }
  if (!history_.is_dynamic() || !options_.auto_join) return Report::kNone;
  return known ? Report::kRemoveFormer : Report::kAdd;
}

void RaftDriver::report_if_due() {
  const Instant now = lane_.clock().now();
  const Report what = report();
  if (what == Report::kNone || reporting_) return void(report_at_.reset());
  if (!report_at_) report_at_ = now + options_.times.fetch_timeout;
  if (now < *report_at_) return;
  report_at_ = now + options_.times.fetch_timeout;
  const VoterEndpoint leader = quorum_.leader_endpoints().front();
  channel_.connect(report_peer_, {leader.host, leader.port});
  if (what == Report::kUpdate) {
    ports::Kept<protocol::UpdateRaftVoterRequest> request;
    request.message.cluster_id = cluster_.own();
    request.message.current_leader_epoch = quorum_.epoch().value;
    request.message.voter_id = options_.node_id.value;
    request.message.voter_directory_id = options_.directory_id;
    add_listeners(request.message, options_.own_endpoints);
    request.message.kraft_version_feature = {kStaticKraftVersion, kDynamicKraftVersion};
    send_report<protocol::UpdateRaftVoterRequest>(std::move(request));
  } else if (what == Report::kAdd) {
    ports::Kept<protocol::AddRaftVoterRequest> request;
    request.message.cluster_id = cluster_.own();
    request.message.timeout_ms = static_cast<int32_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(options_.request_timeout).count());
    request.message.voter_id = options_.node_id.value;
    request.message.voter_directory_id = options_.directory_id;
    add_listeners(request.message, options_.own_endpoints);
    request.message.ack_when_committed = false;
    send_report<protocol::AddRaftVoterRequest>(std::move(request));
  } else {
    ports::Kept<protocol::RemoveRaftVoterRequest> request;
    request.message.cluster_id = cluster_.own();
    request.message.voter_id = options_.node_id.value;
    request.message.voter_directory_id = history_.voters().find(options_.node_id)->key.directory_id;
    send_report<protocol::RemoveRaftVoterRequest>(std::move(request));
  }
}

// Whatever the answer is: as long as there is something to tell, it is told again after a while.
template <class Request>
void RaftDriver::send_report(ports::Kept<Request> request) {
  reporting_ = true;
  ports::ask<Request>(*report_peer_, std::move(request), options_.request_timeout,
                      [this, life = std::weak_ptr(life_),
                       told = quorum_.leader()](Result<ports::Replied<typename Request::Response>> reply) {
                        if (life.expired()) return;
                        enter([this, told, accepted = reply && reply->message.error_code == 0] {
                          reporting_ = false;
                          if (accepted) reported_to_ = told;
                        });
                      });
}

}  // namespace moldau
