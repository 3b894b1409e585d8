#include "admin/node_survey.h"

#include <fmt/format.h>

#include "metadata/topic_names.h"
#include "protocol/messages/describe_quorum.h"

namespace moldau::admin {
namespace {

Result<health::QuorumView> view_of(const ports::QuorumState& state, BrokerId node) {
  if (state.leader != node) return health::no_controller("this node knows of none");
  health::QuorumView view{state.leader.value, state.epoch.value, state.high_watermark.value, {}};
  for (const auto* list : {&state.voters, &state.observers})
    for (const ports::QuorumReplica& m : *list)
      view.members.push_back(
          {m.id.value, m.directory_id, list == &state.voters, m.log_end.value, m.last_fetch_ms});
  return view;
}

}  // namespace

NodeSurvey::NodeSurvey(io::Lane& lane, BrokerId node, const Sources& sources, Done done)
    : lane_(lane), node_(node), sources_(sources), done_(std::move(done)) {
  deadline_ = lane_.after(kTimeout, [this] { time_out(); });
  lane_.post(lifetime_.guard([this] { look(); }));
  if (sources_.check_tls)
    sources_.check_tls(
        lifetime_.guard([this](health::TlsFailures found) { tls_failures_ = std::move(found); }));
  else
    tls_failures_.emplace();
  if (sources_.check_storage)
    sources_.check_storage(
        lifetime_.guard([this](health::StorageReports found) { storage_ = std::move(found); }));
  else
    storage_.emplace();
}

void NodeSurvey::look() {
  if (const auto at = sources_.leader_endpoint()) return ask_leader(*at);
  sources_.quorum.describe(
      lane_, lifetime_.guard([this](const ports::QuorumState& state) { on_look(view_of(state, node_)); }));
}

void NodeSurvey::ask_leader(const io::Endpoint& at) {
  using protocol::DescribeQuorumRequest;
  if (!leader_ || leader_->at() != at)
    leader_ = sources_.peers.open(lane_, at, {.client_id = fmt::format("health-probe-{}", node_.value)});
  ports::Kept<DescribeQuorumRequest> request;
  request.message.topics.push_back({kClusterMetadataTopic, {{0}}});
  ports::ask<DescribeQuorumRequest>(
      *leader_, std::move(request), kFetchWindow,
      [this, at](Result<ports::Replied<protocol::DescribeQuorumResponse>> reply) {
        if (!reply)
          return on_look(health::no_controller(
              fmt::format("this node gets no response from {}: {}", at.text(), reply.error().message)));
        if (auto view = health::read_quorum(reply->message)) return on_look(*std::move(view));
        on_look(health::no_controller(fmt::format("{} does not lead the quorum", at.text())));
      },
      {1, 2});
}

void NodeSurvey::on_look(Result<health::QuorumView> view) {
  if (!view) return finish(std::unexpected(std::move(view).error()));
  const Instant now = lane_.clock().now();
  if (!confirmation_) {
    confirmation_.emplace(*std::move(view), now, kFetchWindow);
  } else if (auto result = confirmation_->add(*std::move(view), now)) {
    if (!*result) return finish(std::unexpected(result->error()));
    confirmed_ = std::move(**result);
    return await_image();
  }
  next_step_ = lane_.after(health::QuorumConfirmation::kPollInterval, [this] { look(); });
}

void NodeSurvey::await_image() {
  auto image = sources_.image();
  if (tls_failures_ && storage_ && image->end().offset.value >= confirmed_->high_watermark)
    return finish(
        Findings{*std::move(confirmed_), std::move(image), *std::move(tls_failures_), *std::move(storage_)});
  next_step_ = lane_.after(health::QuorumConfirmation::kPollInterval, [this] { await_image(); });
}

void NodeSurvey::time_out() {
  if (!confirmed_) return finish(health::no_controller("the controller responds too slowly"));
  finish(fail(
      ErrorCode::kRequestTimedOut,
      fmt::format(
          "node {} has applied the metadata log up to offset {}, but controller {} has committed it up to {}",
          node_.value, sources_.image()->end().offset.value, confirmed_->leader,
          confirmed_->high_watermark)));
}

void NodeSurvey::finish(Result<Findings> result) {
  lifetime_.end();
  leader_.reset();
  next_step_.cancel();
  deadline_.cancel();
  std::exchange(done_, nullptr)(std::move(result));
}

}  // namespace moldau::admin
