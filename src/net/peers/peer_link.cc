#include "net/peers/peer_link.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/backoff.h"
#include "protocol/codec.h"
#include "protocol/messages/api_versions.h"

namespace moldau::net {

using protocol::ApiInfo;

PeerLink::PeerLink(io::Runtime& runtime, io::Transport& transport, io::Lane& lane, io::Endpoint at,
                   ports::PeerOptions options, std::string software_version)
    : runtime_(runtime),
      transport_(transport),
      lane_(lane),
      at_(std::move(at)),
      options_(std::move(options)),
      software_version_(std::move(software_version)) {}

void PeerLink::send(ports::PeerRequest request) {
  const ApiInfo& api = protocol::api_info(request.key);
  const Instant deadline = now() + request.timeout;
  queue_.push_back({std::move(request), deadline, &api});
  arm(deadline);
  if (!answering_) wake();
}

void PeerLink::move_to(const io::Endpoint& at) {
  if (at == at_) return;
  auto failed = disconnect(
      {ErrorCode::kNetworkException, "the address changed from " + at_.text() + " to " + at.text()});
  at_ = at;
  failures_ = 0;
  next_attempt_ = {};
  if (failed.empty()) return;
  lane_.post([weak = weak_from_this(), failed = std::move(failed)]() mutable {
    if (const auto self = weak.lock()) self->deliver(std::move(failed));
  });
}

void PeerLink::close() {
  disconnect({});
  state_ = State::kClosed;
  timer_.cancel();
}

// ---- turns and times

void PeerLink::wake() {
  if (std::exchange(woken_, true)) return;
  lane_.post([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->woken_ = false;
    self->turn();
  });
}

void PeerLink::turn() {
  if (queue_.empty()) return;
  // Nobody waited when the other end closed: nothing has failed.
  if (state_ == State::kReady && !connection_->open()) state_ = State::kIdle;
  if (state_ == State::kReady) return send_queue();
  if (state_ != State::kIdle) return;
  if (now() >= next_attempt_)
    connect();
  else
    arm(next_attempt_);
}

void PeerLink::arm(Instant at) {
  if (timer_ && timer_at_ <= at) return;
  timer_at_ = at;
  timer_ = lane_.at(at, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->on_timer();
  });
}

void PeerLink::on_timer() {
  timer_.cancel();
  expire();
  if (state_ == State::kClosed) return;
  for (const auto* list : {&queue_, &in_flight_})
    for (const Waiting& waiting : *list) arm(waiting.deadline);
  if (state_ == State::kConnecting || state_ == State::kNegotiating) arm(setup_until_);
  turn();
}

void PeerLink::expire() {
  const Instant at = now();
  const auto late = [at](const Waiting& waiting) { return waiting.deadline <= at; };
  const auto error = [this](const Waiting& waiting) {
    return Error{ErrorCode::kRequestTimedOut,
                 fmt::format("{} did not respond to {} in time", at_.text(), waiting.api->name)};
  };
  std::vector<Failed> failed;
  for (Waiting& waiting : std::exchange(queue_, {})) {
    if (late(waiting)) {
      Error why = error(waiting);
      failed.push_back({std::move(waiting), std::move(why)});
    } else {
      queue_.push_back(std::move(waiting));
    }
  }
  const bool setup = state_ == State::kConnecting || state_ == State::kNegotiating;
  const bool unanswered = std::ranges::any_of(in_flight_, late);
  if (unanswered || (setup && setup_until_ <= at)) {
    // Nobody knows what comes on this connection next.
    auto lost = disconnect(
        {ErrorCode::kNetworkException,
         at_.text() + (unanswered ? " did not respond in time" : " could not be reached in time")});
    for (Failed& one : lost) {
      if (late(one.waiting)) one.error = error(one.waiting);
      failed.push_back(std::move(one));
    }
  }
  deliver(std::move(failed));
}

// Leaves the connection, or the attempt, and what waits for it.
std::vector<PeerLink::Failed> PeerLink::disconnect(const Error& why) {
  ++attempt_;
  if (state_ != State::kClosed) state_ = State::kIdle;
  next_attempt_ =
      now() + Backoff{options_.reconnect_backoff, options_.reconnect_backoff_max}.delay(failures_++, now());
  std::vector<Failed> failed;
  for (auto* list : {&in_flight_, &queue_})
    for (Waiting& waiting : std::exchange(*list, {})) failed.push_back({std::move(waiting), why});
  if (const auto left = std::exchange(connection_, nullptr)) left->close({});
  return failed;
}

void PeerLink::lose(const std::string& why) {
  deliver(disconnect({ErrorCode::kNetworkException, why}));
}

void PeerLink::deliver(std::vector<Failed> failed) {
  const auto self = shared_from_this();
  for (Failed& one : failed) {
    if (state_ == State::kClosed) return;
    one.waiting.request.done(std::unexpected(std::move(one.error)));
  }
}

// ---- the connection

void PeerLink::connect() {
  state_ = State::kConnecting;
  setup_until_ = now() + options_.setup_timeout;
  arm(setup_until_);
  ClientConnection::open(
      transport_, lane_, at_, options_.longest_answer,
      [weak = weak_from_this(), attempt = ++attempt_, held = options_.transport_owner](auto connection) {
        const auto self = weak.lock();
        if (self && self->attempt_ == attempt) self->opened(std::move(connection));
      });
}

void PeerLink::opened(io::IoResult<std::shared_ptr<ClientConnection>> connection) {
  if (!connection) return lose(connection.error().message);
  connection_ = *std::move(connection);
  state_ = State::kNegotiating;
  ask_versions(kFirstApiVersions);
}

void PeerLink::ask_versions(int16_t version) {
  protocol::ApiVersionsRequest request;
  request.client_software_name = "moldau";
  request.client_software_version = software_version_;
  protocol::Encoder out = begin(protocol::api_info(protocol::ApiVersionsRequest::kApiKey), version);
  protocol::encode(request, version, out);
  finish(out, [version](PeerLink& self, io::IoResult<Buffer> frame) {
    self.on_versions(std::move(frame), version);
  });
}

void PeerLink::on_versions(io::IoResult<Buffer> frame, int16_t asked) {
  if (!frame) return lose(frame.error().message);
  auto served = read_served_versions(*std::move(frame), asked);
  if (!served) return lose(at_.text() + " responded to ApiVersions with " + served.error().message);
  const auto older = older_api_versions(served->message);
  if (older && *older < asked) return ask_versions(*older);
  if (const auto code = static_cast<ErrorCode>((*served)->error_code); code != ErrorCode::kNone)
    return lose(fmt::format("{} responded to ApiVersions with {}", at_.text(), error_name(code)));
  served_ = *std::move(served);
  if (on_handshake) on_handshake(served_->message);
  state_ = State::kReady;
  failures_ = 0;
  turn();
}

// ---- requests

protocol::Encoder PeerLink::begin(const ApiInfo& api, int16_t version) {
  protocol::Encoder out;
  out.i32(0);
  out.i16(static_cast<int16_t>(api.key));
  out.i16(version);
  out.i32(next_correlation_id_);
  out.string(false, options_.client_id);  // not compact in any header version
  if (protocol::request_header_version(api, version) >= 2) out.uvarint(0);
  next_correlation_id_ = (next_correlation_id_ + 1) & 0x7fffffff;
  return out;
}

void PeerLink::finish(protocol::Encoder& out,
                      std::move_only_function<void(PeerLink&, io::IoResult<Buffer>)> answer) {
  ASSERT(out.splices().empty(), "what peers are sent is whole");
  out.patch_i32(0, static_cast<int32_t>(out.position()) - 4);
  const auto connection = connection_;  // an error may come from inside, and the link let go of it
  connection->send(out.view(), true,
                   [weak = weak_from_this(), attempt = attempt_,
                    answer = std::move(answer)](io::IoResult<Buffer> frame) mutable {
                     const auto self = weak.lock();
                     if (self && self->attempt_ == attempt) answer(*self, std::move(frame));
                   });
}

void PeerLink::send_queue() {
  const auto self = shared_from_this();
  while (state_ == State::kReady && !queue_.empty() && connection_->unsent() < kMaxUnsent) {
    Waiting waiting = std::move(queue_.front());
    queue_.pop_front();
    send_one(std::move(waiting));
  }
}

void PeerLink::send_one(Waiting waiting) {
  const auto version = choose_version(served_->message, *waiting.api, waiting.request.versions);
  if (!version)
    return waiting.request.done(fail(version.error().code, at_.text() + " " + version.error().message));
  waiting.version = *version;
  waiting.correlation_id = next_correlation_id_;
  protocol::Encoder out = begin(*waiting.api, *version);
  std::exchange(waiting.request.write, {})(*version, out);
  if (!out.ok())
    return waiting.request.done(
        fail(ErrorCode::kInvalidRequest,
             fmt::format("a string of the {} request is too long", waiting.api->name)));
  in_flight_.push_back(std::move(waiting));
  finish(out, [](PeerLink& self, io::IoResult<Buffer> frame) { self.on_answer(std::move(frame)); });
}

void PeerLink::on_answer(io::IoResult<Buffer> frame) {
  if (!frame) return lose(frame.error().message);
  const Waiting& first = in_flight_.front();
  protocol::Decoder in(*frame);
  const bool in_order = in.i32() == first.correlation_id;
  if (protocol::response_header_version(*first.api, first.version) >= 1) in.skip_tagged_part();
  if (!in_order || !in.ok())
    return lose(fmt::format("{} sent an invalid response to {}", at_.text(), first.api->name));
  Waiting answered = std::move(in_flight_.front());
  in_flight_.pop_front();
  answering_ = true;
  answered.request.done(ports::PeerReply{answered.version, *std::move(frame), in.position()});
  answering_ = false;
  turn();
}

}  // namespace moldau::net
