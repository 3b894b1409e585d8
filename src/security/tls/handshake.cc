#include "security/tls/handshake.h"

#include <fmt/format.h>

#include <array>

namespace moldau::tls {
namespace {

constexpr uint8_t kHandshakeRecord = 0x16;
constexpr size_t kMaxHandshakeBytes = 256 << 10;
// A fatal alert, "unexpected message". Kafka's clients recognize it.
constexpr std::string_view kPlainTextAlert{"\x15\x03\x03\x00\x02\x02\x0a", 7};

std::unexpected<io::IoError> denied(std::string reason) {
  return std::unexpected(io::IoError{io::IoError::Kind::kTls, std::move(reason)});
}

}  // namespace

struct Handshake::State {
  Established established;
  std::shared_ptr<const PrincipalRules> principal_rules;
  std::string unsent;
  io::IoResult<bool> finished = false;

  void step() {
    const std::string received = std::exchange(established.unread, {});
    Bytes in = as_bytes(received);
    finished = established.session->handshake(in, unsent);
    established.unread = as_text(in);
    if (!finished.value_or(false) || !principal_rules) return;
    const auto subject = established.session->peer_subject();
    if (!subject) return;
    if (const auto name = principal_rules->apply(*subject))
      established.principal = "User:" + *name;
    else
      finished =
          denied(fmt::format("ssl.principal.mapping.rules gives no name for the subject '{}'", *subject));
  }
};

Handshake::Handshake(io::Socket& socket, HandshakeOptions options, Done done)
    : socket_(socket),
      queue_(std::move(options.queue)),
      is_client_(options.host.has_value()),
      host_(std::move(options.host)),
      context_(std::move(options.context)),
      max_time_(options.limit),
      state_(std::make_shared<State>()),
      done_(std::move(done)) {
  state_->principal_rules = std::move(options.principal_rules);
}

void Handshake::start() {
  if (limit_) return;
  io::Lane& lane = queue_->lane();
  auto context = context_();
  if (!context) {
    limit_ =
        lane.after(Duration::zero(), [this] { finish(denied("the listener's stores cannot be loaded")); });
    return;
  }
  state_->established.session = std::make_unique<Session>(std::move(context), host_, lane.clock().wall_ms());
  limit_ = lane.after(max_time_, [this, limit = max_time_] {
    finish(std::unexpected(
        io::IoError{io::IoError::Kind::kFailed, fmt::format("it did not end within {} ms", to_ms(limit))}));
  });
  if (is_client_)
    compute();
  else
    wait_for_input();
}

void Handshake::wait_for_input() {
  socket_.when_readable(lifetime_.guard([this] { receive(); }));
}

void Handshake::receive() {
  std::array<uint8_t, Session::kRecordBytes> space;
  const auto count = socket_.read_some(MutableBytes(space));
  if (!count) return finish(std::unexpected(count.error()));
  if (*count == 0) return wait_for_input();
  if (received_ == 0 && !is_client_ && space[0] != kHandshakeRecord) {
    state_->unsent = kPlainTextAlert;
    state_->finished = denied("the client does not speak TLS; its security.protocol must be SSL or SASL_SSL");
    return send();
  }
  received_ += *count;
  if (received_ > kMaxHandshakeBytes) return finish(denied("the peer has sent too many bytes"));
  state_->established.unread += as_text(Bytes(space).first(*count));
  compute();
}

void Handshake::compute() {
  queue_->add({lifetime_.watch(), [state = state_] { state->step(); }, [this] { send(); }},
              std::exchange(has_begun_, true));
}

void Handshake::send() {
  State& state = *state_;
  while (!state.unsent.empty()) {
    const Bytes part = as_bytes(state.unsent);
    const auto sent = socket_.write_some(std::span(&part, 1));
    if (!sent && state.finished) return finish(std::unexpected(sent.error()));
    if (!sent) break;  // the alert's reason matters more
    if (*sent == 0) return socket_.when_writable(lifetime_.guard([this] { send(); }));
    state.unsent.erase(0, *sent);
  }
  state.unsent.shrink_to_fit();
  if (!state.finished) return finish(std::unexpected(state.finished.error()));
  if (*state.finished) return finish(std::move(state.established));
  wait_for_input();
}

void Handshake::finish(io::IoResult<Established> result) {
  lifetime_.end();
  std::exchange(done_, nullptr)(std::move(result));
}

}  // namespace moldau::tls
