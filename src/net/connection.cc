#include "net/connection.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>

#include "api/request_text.h"
#include "base/assert.h"
#include "base/endian.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/sasl_authenticate.h"

namespace moldau::net {
namespace {

constexpr std::string_view kRequestLogger = "api";

size_t size_of(const api::Response& response) {
  size_t size = response.bytes.size();
  for (const auto& splice : response.splices) size += static_cast<size_t>(splice.range.length);
  return size;
}

}  // namespace

Connection::Connection(ConnectionHost& host, std::unique_ptr<io::Socket> socket,
                       std::shared_ptr<api::ConnectedClient> client)
    : meter(host.lane().clock().now()),
      host_(host),
      socket_(std::move(socket)),
      client_(std::move(client)),
      reader_(host.chunks(), host.max_frame_size()),
      last_activity_(host.lane().clock().now()) {}

Connection::~Connection() {
  ASSERT(charged_.total() == 0, "N4");
}

void Connection::end(std::string_view reason) {
  if (!socket_) return;
  const auto self = shared_from_this();
  socket_.reset();
  if (sasl_) sasl_->stop();
  unmute_.cancel();
  client_->gone->store(true, std::memory_order_relaxed);
  for (const Slot& slot : slots_) host_.responses().remove(slot.api_key, slot.response.bytes.size());
  slots_.clear();
  unanswered_ = unsent_bytes_ = 0;
  if (client_->on_closed) client_->on_closed();
  host_.ended(*this, reason);
  // Last, because others go on inside.
  host_.budget().change(std::exchange(charged_, {}), {});
  host_.budget().step_back(this);
}

// ---- SASL ----

void Connection::require_sasl(SaslListener& listener, SaslLane& shared) {
  sasl_ = std::make_unique<SaslSession>(*this, listener, shared);
}

void Connection::authenticated(ports::Principal principal) {
  if (principal == client_->principal) return;
  // Other lanes may still read the client of earlier requests.
  client_ = std::make_shared<api::ConnectedClient>(*client_);
  client_->principal = std::move(principal);
}

void Connection::stop_reading(std::string reason) {
  const auto self = shared_from_this();
  for (; slots_.size() > next_to_handle_; slots_.pop_back()) frames_bytes_ -= slots_.back().frame_size;
  end_input(std::move(reason));
}

// ---- reading ----

size_t Connection::readable_bytes() const {
  if (!socket_ || input_ended_ || slots_.size() >= kMaxInFlight || full()) return 0;
  const size_t allowed = host_.budget().may_read(this, charged_.total());
  if (!authenticating()) return allowed;
  return slots_.empty() ? std::min(allowed, reader_.missing()) : 0;  // N8
}

void Connection::wait_readable() {
  if (reading_ || !socket_ || input_ended_) return;
  if (slots_.size() >= kMaxInFlight || full()) return;  // an answer that leaves comes back here
  if (authenticating() && !slots_.empty()) return;      // likewise
  reading_ = true;
  auto again = [weak = weak_from_this()] {
    if (auto self = weak.lock()) self->on_readable();
  };
  if (host_.budget().may_read(this, charged_.total()) > 0)
    socket_->when_readable(std::move(again));
  else
    in_line_ = true, host_.budget().wait(this, reader_.held() > 0, weak_from_this(), std::move(again));
}

void Connection::on_readable() {
  reading_ = in_line_ = false;
  if (!socket_) return;
  if (input_ended_ || unmute_) return account();  // the budget may have let it go ahead
  last_activity_ = host_.lane().clock().now();
  host_.touched(*this);
  const bool more = may_read() && read_once();
  if (unmute_) account();  // it cannot read, so another connection may go ahead
  if (!socket_) return;
  if (more && may_read()) {
    // Others get their turn before this one reads on.
    reading_ = true;
    host_.lane().post([weak = weak_from_this()] {
      if (auto self = weak.lock()) self->on_readable();
    });
  } else {
    wait_readable();
  }
  if (socket_) flush();
}

bool Connection::read_once() {
  if (sasl_)
    reader_.set_max_frame_size(
        std::min(authenticating() ? sasl_->max_receive_size() : SIZE_MAX, host_.max_frame_size()));
  std::array<MutableBytes, 2> space;
  size_t parts = 0, room = 0;
  for (const MutableBytes& part : reader_.space()) {
    const size_t size = std::min(part.size(), readable_bytes() - room);
    if (size > 0) space[parts++] = part.first(size);
    room += size;
  }
  const auto count = socket_->read_some(std::span(space.data(), parts));
  reader_.received(count.value_or(0));
  take_frames();
  // The SASL requests of Apache Kafka's nodes lack their client ids, and an unauthenticated client could claim any.
  if (socket_ && next_to_handle_ < slots_.size() && !authenticating() &&
      !std::exchange(has_requested_, true)) {
    if (const std::string_view principal = socket_->peer_principal(); !principal.empty() && !sasl_)
      client_->principal.name = principal.substr(principal.find(':') + 1);
    host_.first_request(*this, slots_[next_to_handle_].frame);
  }
  if (!socket_) return false;
  if (!count) {
    client_->gone->store(true, std::memory_order_relaxed);
    end_input(count.error().is_disconnect() ? std::string() : count.error().message);
  } else if (const auto& length = reader_.bad_length()) {
    refuse_length(*length);
  } else if (sasl_ && !sasl_->has_authenticated() && !sasl_->may_hold(reader_.held())) {
    end_input("unauthenticated clients hold too much memory with unfinished requests");
  }
  handle_ready();
  detach_waiting();
  return !input_ended_ && *count == room;  // a short read has drained the socket
}

void Connection::end_input(std::string reason) {
  input_ended_ = true;
  end_reason_ = std::move(reason);
  reader_.discard();
  account();
}

bool Connection::finished() const {
  return input_ended_ && (output_failed_ ? next_to_handle_ == slots_.size() : slots_.empty());
}

void Connection::take_frames() {
  while (auto frame = reader_.next()) {
    Slot& slot = slots_.emplace_back();
    slot.frame_size = frame->size();
    slot.in_chunk = frame->shares() > 1;  // with the reader
    slot.arrived = last_activity_;
    if (frame->size() >= 2) slot.api_key = load_be<int16_t>(frame->data());
    slot.may_overlap = handler().may_overlap(*frame);
    if (sasl_ && sasl_->expects_raw_token()) {
      slot.api_key = static_cast<int16_t>(protocol::SaslAuthenticateRequest::kApiKey);
    } else if (host_.logger().enabled(io::Level::kDebug, kRequestLogger)) {
      slot.text = std::make_unique<std::string>(api::request_text(*frame, client_));
    }
    slot.frame = std::move(*frame);
    frames_bytes_ += slot.frame_size;
  }
  account();
}

void Connection::account() {
  if (!socket_) return;  // N4: another connection may have ended this one
  const MemoryBudget::Held now{.unfinished = reader_.held(), .whole = frames_bytes_ + unsent_bytes_};
  host_.budget().change(std::exchange(charged_, now), now);
  if (now.unfinished == 0 || unmute_) host_.budget().step_back(this);
}

// A frame that waits would keep its whole receive chunk, and the budget counts only the frame.
void Connection::detach(Slot& slot) {
  if (std::exchange(slot.in_chunk, false) && slot.frame_size < ChunkPool::kChunkSize / 2)
    slot.frame = Buffer::copy_of(slot.frame);
}

void Connection::detach_waiting() {
  for (size_t i = next_to_handle_; i < slots_.size(); ++i) detach(slots_[i]);
}

void Connection::refuse_length(int32_t length) {
  const auto bytes = std::bit_cast<std::array<char, 4>>(big_endian(length));
  std::string_view looks_like;
  if (bytes[0] == 0x16 && bytes[1] == 0x03)
    looks_like = "; this looks like TLS, and the listener speaks plain text";
  else if (std::ranges::all_of(bytes, [](char c) { return c >= ' ' && c < 127; }))
    looks_like = "; this looks like HTTP or another text protocol";
  const bool is_sasl_limit = reader_.max_frame_size() < host_.max_frame_size();
  end_input(fmt::format("a request of {} bytes, more than {}={} allows{}", length,
                        is_sasl_limit ? "sasl.server.max.receive.size" : "socket.request.max.bytes",
                        reader_.max_frame_size(), looks_like));
}

// ---- handling ----

bool Connection::full() const {
  const size_t max_unsent = host_.budget().exhausted() ? MemoryBudget::kAlways : kMaxUnsent;
  return unanswered_ >= kMaxInFlight || unsent_bytes_ >= max_unsent || unmute_;
}

void Connection::mute(Duration time) {
  const Instant until = host_.lane().clock().now() + time;
  if (!socket_ || until <= muted_until_) return;
  muted_until_ = until;
  unmute_ = host_.lane().at(until, [weak = weak_from_this()] {
    if (auto self = weak.lock()) {
      self->unmute_.cancel();
      self->last_activity_ = self->host_.lane().clock().now();  // the pause was not the client's
      self->host_.touched(*self);
      self->handle_ready();
      self->flush();
    }
  });
}

// True if the request has to wait until other clients have read their responses. A produce's response grows only with its
// request, and other nodes don't wait for clients.
bool Connection::hold_back(const Slot& slot) {
  if (held_back_) return true;
  if (slot.may_overlap || entry.kind == ConnectionLimits::Kind::kNode ||
      !host_.responses().must_wait(slot.api_key))
    return false;
  held_back_ = true;
  host_.wait_for_responses(slot.api_key, [weak = weak_from_this()] {
    if (auto self = weak.lock()) {
      self->held_back_ = false;
      self->handle_ready();
      self->flush();
    }
  });
  return true;
}

void Connection::handle_ready() {
  if (handling_) return;  // an answer that came at once: the loop below goes on
  handling_ = true;
  std::optional<Instant> now;  // one request's handler is called when the previous one's has returned
  while (socket_ && next_to_handle_ < slots_.size() && !full()) {
    Slot& slot = slots_[next_to_handle_];
    if (unanswered_ > 0 && (exclusive_ > 0 || !slot.may_overlap)) break;  // N2
    if (hold_back(slot)) break;
    const uint64_t ticket = first_ticket_ + next_to_handle_++;
    slot.handled = true;
    ++unanswered_;
    // The handler may keep the frame for minutes. Only a produce is known to release it before it waits.
    if (!slot.may_overlap) ++exclusive_, detach(slot);
    slot.handler_called = now ? *now : host_.lane().clock().now();
    now.reset();
    handler().handle(api::Request{std::move(slot.frame), client_, &host_.lane(), last_activity_},
                     api::Responder(shared_from_this(), ticket, host_.lane()));
    if (!socket_ || ticket < first_ticket_) continue;  // the slot is gone
    if (!slot.answered) slot.began_waiting = now = host_.lane().clock().now();
  }
  handling_ = false;
}

Connection::Slot* Connection::slot(uint64_t ticket) {
  if (!socket_) return nullptr;
  ASSERT(ticket >= first_ticket_ && ticket - first_ticket_ < slots_.size());
  Slot& slot = slots_[ticket - first_ticket_];
  ASSERT(slot.handled && !slot.answered, "a request is answered once");
  return &slot;
}

void Connection::answered(uint64_t ticket, api::Response response) {
  Slot* slot = this->slot(ticket);
  if (!slot) return;
  slot->answered = true;
  slot->response_ready = host_.lane().clock().now();
  --unanswered_;
  if (!slot->may_overlap) --exclusive_;
  frames_bytes_ -= slot->frame_size;
  unsent_bytes_ += response.bytes.size();
  host_.responses().add(slot->api_key, response.bytes.size());
  slot->response_size = size_of(response);
  slot->response = std::move(response);
  account();
  schedule_flush();
  handle_ready();
}

void Connection::send(uint64_t ticket, api::Response response) {
  ASSERT(response.bytes.size() >= 4);
  const size_t size = size_of(response) - 4;
  if (size > static_cast<size_t>(std::numeric_limits<int32_t>::max()))
    return close(ticket, fmt::format("a response of {} bytes is too large for a frame", size));
  store_be<int32_t>(response.bytes.data(), static_cast<int32_t>(size));
  answered(ticket, std::move(response));
}

void Connection::send_nothing(uint64_t ticket) {
  answered(ticket, api::Response{});
}

void Connection::close(uint64_t ticket, std::string reason) {
  Slot* refused = slot(ticket);
  if (!refused) return;
  refused->closes = true;
  stop_reading(std::move(reason));
  answered(ticket, api::Response{});
}

// ---- sending ----

void Connection::schedule_flush() {
  if (flush_posted_ || writing_ || handling_) return;  // whoever handles flushes when it is done
  flush_posted_ = true;  // later in this round of the lane, together with other answers
  host_.lane().post([weak = weak_from_this()] {
    if (auto self = weak.lock()) {
      self->flush_posted_ = false;
      self->flush();
    }
  });
}

void Connection::flush() {
  while (socket_ && !writing_ && !slots_.empty() && slots_.front().answered) {
    const bool going_on = send_front();
    if (socket_) handle_ready(), account();
    if (!going_on) return;
  }
  if (socket_ && finished()) return end(end_reason_);
  if (socket_) wait_readable();
}

void Connection::record(const Slot& slot, Instant finished) {
  const auto us = [](Duration time) {
    return std::chrono::duration_cast<std::chrono::microseconds>(time).count();
  };
  const Instant first_write = slot.first_write.value_or(write_began_);
  const Instant began_waiting = slot.began_waiting.value_or(slot.response_ready);
  const metrics::RequestTimes times{.total_us = us(finished - slot.arrived),
                                    .queue_us = us(slot.handler_called - slot.arrived),
                                    .local_us = us(began_waiting - slot.handler_called),
                                    .remote_us = us(slot.response_ready - began_waiting),
                                    .response_queue_us = us(first_write - slot.response_ready),
                                    .send_us = us(finished - first_write)};
  int16_t key = slot.api_key;
  if (key == static_cast<int16_t>(protocol::FetchRequest::kApiKey))
    key = entry.kind == ConnectionLimits::Kind::kNode ? metrics::RequestMetrics::kFollowerFetch
                                                      : metrics::RequestMetrics::kConsumerFetch;
  host_.metrics().answered(key, slot.frame_size + 4, sent_of_front_, times, slot.response.errors);
  meter.count(finished, slot.frame_size + 4, sent_of_front_);
  if (!slot.text) return;
  host_.logger().debug(
      kRequestLogger,
      fmt::format(
          "completed {} on listener {} in {} us (queue {}, local {}, remote {}, response queue {}, send {}); "
          "{} bytes in, {} bytes out",
          *slot.text, client_->listener, times.total_us, times.queue_us, times.local_us, times.remote_us,
          times.response_queue_us, times.send_us, slot.frame_size + 4, sent_of_front_));
}

void Connection::pop_front(Instant finished) {
  const Slot& slot = slots_.front();
  record(slot, finished);
  unsent_bytes_ -= slot.response.bytes.size();
  host_.responses().remove(slot.api_key, slot.response.bytes.size());
  slots_.pop_front();
  ++first_ticket_;
  --next_to_handle_;
  sent_of_front_ = next_splice_ = spliced_bytes_ = 0;
}

// What is sent next of the front response: bytes, or a range of a file. Neither: all has been sent.
struct Connection::Piece {
  Bytes bytes;
  const io::FileRange* range = nullptr;
  int64_t skip = 0;  // of the range
};

// Continues where the last call stopped, so that a response with many ranges is sent in linear time.
Connection::Piece Connection::next_piece() {
  const api::Response& response = slots_.front().response;
  for (; next_splice_ < response.splices.size(); ++next_splice_) {
    const auto& splice = response.splices[next_splice_];
    const size_t at = sent_of_front_ - spliced_bytes_;
    if (at < splice.at) return {Bytes(response.bytes).subspan(at, splice.at - at)};
    const auto length = static_cast<size_t>(splice.range.length);
    if (at - splice.at < length) return {{}, &splice.range, static_cast<int64_t>(at - splice.at)};
    spliced_bytes_ += length;
  }
  return {Bytes(response.bytes).subspan(sent_of_front_ - spliced_bytes_)};
}

bool Connection::send_front() {
  if (slots_.front().closes) {
    end(end_reason_);
    return false;
  }
  write_began_ = host_.lane().clock().now();
  if (!slots_.front().first_write) slots_.front().first_write = write_began_;
  const Piece piece = output_failed_ ? Piece{} : next_piece();
  io::IoResult<size_t> sent = size_t{0};
  if (piece.range) {
    sent = socket_->send_file(*piece.range->file, piece.range->position + piece.skip,
                              piece.range->length - piece.skip);
  } else if (piece.bytes.empty()) {
    pop_front(write_began_);
    return true;
  } else {
    // As many answers as are ready, up to the first file range, in one call.
    std::array<Bytes, 64> parts;
    size_t count = 0;
    bool file_follows = false;
    parts[count++] = piece.bytes;
    if (slots_.front().response.splices.empty()) {
      for (size_t i = 1; i < slots_.size() && count < parts.size() && slots_[i].answered; ++i) {
        const api::Response& next = slots_[i].response;
        if (!next.splices.empty() || slots_[i].closes) break;
        if (!next.bytes.empty()) parts[count++] = Bytes(next.bytes);
      }
    } else {
      const auto& splices = slots_.front().response.splices;
      file_follows =
          piece.bytes.data() + piece.bytes.size() <= slots_.front().response.bytes.data() + splices.back().at;
    }
    sent = socket_->write_some(std::span<const Bytes>(parts.data(), count), file_follows);
  }
  if (!sent && sent.error().is_disconnect()) {
    output_failed_ = true;  // requests may still wait here or in the socket (N5)
    client_->gone->store(true, std::memory_order_relaxed);
    return true;
  }
  if (!sent) {
    end(sent.error().message);
    return false;
  }
  if (*sent == 0) {
    writing_ = true;
    socket_->when_writable([weak = weak_from_this()] {
      if (auto self = weak.lock()) self->on_writable();
    });
    return false;
  }
  this->sent(*sent);
  return true;
}

// The file's bytes were in memory when the answer was made. A slow reader comes back for them when they may not be any more,
// and sendfile would hold up every connection of the lane: the pool reads them first.
void Connection::on_writable() {
  auto go_on = [weak = weak_from_this()] {
    if (auto self = weak.lock()) {
      self->writing_ = false;
      self->flush();
    }
  };
  if (socket_ && host_.lane().clock().now() - last_activity_ >= kPagesStay) {
    const Piece piece = next_piece();
    if (piece.range) {
      io::FileRange rest = *piece.range;
      rest.position += piece.skip, rest.length -= piece.skip;
      if (!rest.file->cached(rest.position, rest.length))
        return host_.pool_for(*rest.file)
            .run(
                host_.lane(), [rest] { io::read_into_cache(rest); }, std::move(go_on));
    }
  }
  go_on();
}

void Connection::sent(size_t bytes) {
  last_activity_ = host_.lane().clock().now();
  host_.touched(*this);
  while (bytes > 0) {
    const size_t size = slots_.front().response_size;
    const size_t step = std::min(bytes, size - sent_of_front_);
    sent_of_front_ += step;
    bytes -= step;
    if (sent_of_front_ == size) pop_front(last_activity_);
  }
}

}  // namespace moldau::net
