// Connection: one client. Reads frames within the lane's memory budget, has them handled, and sends the
// answers in the order of the requests, whatever order they are ready in.
//
// Invariants
//
//   N1  answers leave in the order in which their requests came
//
//   N2  a request is handled only when all before it are answered, unless it and all of them may overlap (produces do)
//
//   N3  above kMaxInFlight requests that wait for an answer, or kMaxUnsent bytes of answers, nothing more is handled or read;
//       while the lane's budget is used up, the bound on answers is MemoryBudget::kAlways
//
//   N4  what it holds of the budget is returned when it ends, whichever way
//
//   N5  every request that arrived whole before the client closed, reset or half-closed the connection is handled. Responses
//       are sent until a write fails
//
//   N6  a malformed request closes the connection after the responses to earlier requests have been sent
//
//   N7  while it is muted, nothing is read or handled. Responses to earlier requests are still sent
//
//   N8  while a SASL exchange is outstanding, it reads one frame at a time, and only after the response to the previous one
// Owner: its lane. Kept alive by its table and by answers under way.
#pragma once
#include <deque>
#include <list>
#include <memory>
#include <optional>

#include "api/exchange.h"
#include "io/blocking_pool.h"
#include "io/logger.h"
#include "net/client_meter.h"
#include "net/connection_limits.h"
#include "net/frame_reader.h"
#include "net/memory_budget.h"
#include "net/request_metrics.h"
#include "net/response_budget.h"
#include "net/sasl_session.h"

namespace moldau::net {

class Connection;

// What a connection needs from its surroundings; one per lane, outlives the connections.
class ConnectionHost {
 public:
  virtual ~ConnectionHost() = default;
  virtual io::Lane& lane() = 0;
  virtual ChunkPool& chunks() = 0;
  virtual MemoryBudget& budget() = 0;
  virtual ResponseBudget& responses() = 0;
  virtual void wait_for_responses(int16_t api_key, io::Task resume) = 0;  // see ResponseBudget::wait
  virtual metrics::RequestMetrics& metrics() = 0;
  virtual api::RequestHandler& handler() = 0;
  virtual io::BlockingPool& pool_for(const io::File& file) = 0;  // the pool of the disk that has the file
  virtual io::Logger& logger() = 0;
  virtual size_t max_frame_size() const = 0;
  // Before the request is handled; may end the connection.
  virtual void first_request(Connection& connection, Bytes frame) = 0;
  virtual void touched(Connection& connection) = 0;  // there was activity: it isn't idle
  virtual void ended(Connection& connection, std::string_view reason) = 0;  // empty reason: the client left
};

class Connection final : public api::ResponseSink, public std::enable_shared_from_this<Connection> {
 public:
  static constexpr size_t kMaxInFlight = 128;
  static constexpr size_t kMaxUnsent = 4 << 20;
  // How long what was in the page cache is taken to be there still.
  static constexpr Duration kPagesStay = std::chrono::seconds(1);

  Connection(ConnectionHost& host, std::unique_ptr<io::Socket> socket,
             std::shared_ptr<api::ConnectedClient> client);
  ~Connection() override;

  void require_sasl(SaslListener& listener, SaslLane& shared);  // before start()
  bool uses_sasl() const { return sasl_ != nullptr; }
  void check_login() {
    if (sasl_) sasl_->check_login();
  }
  bool is_open() const { return socket_ != nullptr; }
  const io::Socket& socket() const { return *socket_; }  // while it is open
  void start() { wait_readable(); }
  void end(std::string_view reason);  // at once: drops waiting requests and unsent responses

  const api::ConnectedClient& client() const { return *client_; }
  // A request is being handled, or waits for memory. A client that has closed is waited for only until all its requests have
  // reached the handler.
  bool busy() const {
    if (input_ended_) return unanswered_ > 0 ? next_to_handle_ < slots_.size() : held_back_;
    return unanswered_ > 0 || in_line_ || held_back_;
  }
  // Bytes that only the client can free, by sending the rest of a request or reading its answers.
  size_t held_by_client() const { return in_line_ ? 0 : reader_.held() + unsent_bytes_; }
  size_t unsent_bytes() const { return unsent_bytes_; }
  Instant last_activity() const { return last_activity_; }

  void send(uint64_t ticket, api::Response response) override;
  void send_nothing(uint64_t ticket) override;
  void close(uint64_t ticket, std::string reason) override;
  void mute(Duration time) override;

  // For the SaslSession.
  void authenticated(ports::Principal principal);
  void stop_reading(
      std::string reason);  // drops the waiting requests; ends after the responses to the others
  Instant arrival_of_current_request() const { return slots_[next_to_handle_ - 1].arrived; }

  // The table's links: where it stands in the order of last activity.
  std::list<std::shared_ptr<Connection>>::iterator place;
  ConnectionLimits::Entry entry;  // the table's too
  std::string client_id;          // likewise; of the first request
  ClientMeter meter;

 private:
  struct Slot {    // one request, from its arrival to the last byte of its answer
    Buffer frame;  // until it is handled
    size_t frame_size = 0;
    bool in_chunk = false;  // `frame` is a window into a receive chunk
    // The borders of the request's phases.
    Instant arrived, handler_called, response_ready;
    std::optional<Instant> began_waiting;  // none: the handler responded before it returned
    std::optional<Instant> first_write;    // none: it left in one write with an earlier response
    std::unique_ptr<std::string> text;     // for the DEBUG line; null while that level is off
    int16_t api_key = -1;
    bool may_overlap = false;
    bool handled = false;  // given to the handler
    bool answered = false;
    bool closes = false;  // the handler refused the request: the connection ends here (N6)
    api::Response response;
    size_t response_size = 0;  // with its file ranges
  };

  api::RequestHandler& handler() { return sasl_ ? *sasl_ : host_.handler(); }
  bool authenticating() const { return sasl_ && !sasl_->in_session(); }
  void wait_readable();
  void on_readable();
  bool read_once();  // false: nothing more to read now
  bool may_read() const { return readable_bytes() > 0; }
  size_t readable_bytes() const;  // how many the limits allow
  void take_frames();
  void end_input(std::string reason);
  bool finished() const;
  void handle_ready();
  bool full() const;  // N3, N7
  bool hold_back(const Slot& slot);
  static void detach(Slot& slot);
  void detach_waiting();
  Slot* slot(uint64_t ticket);
  void answered(uint64_t ticket, api::Response response);
  void schedule_flush();
  void flush();
  bool send_front();  // false: the socket would block, or the connection ended
  void sent(size_t bytes);
  void on_writable();
  struct Piece;
  Piece next_piece();
  void pop_front(Instant finished);
  void record(const Slot& slot, Instant finished);
  void account();
  void refuse_length(int32_t length);

  ConnectionHost& host_;
  std::unique_ptr<io::Socket> socket_;
  std::shared_ptr<api::ConnectedClient> client_;
  std::unique_ptr<SaslSession> sasl_;  // null on a listener without SASL
  FrameReader reader_;
  std::deque<Slot> slots_;
  uint64_t first_ticket_ = 0;  // of slots_.front()
  size_t next_to_handle_ = 0;  // index into slots_
  size_t exclusive_ = 0;       // handled, unanswered slots that may not overlap
  size_t unanswered_ = 0;      // handled and not answered
  size_t unsent_bytes_ = 0;
  MemoryBudget::Held charged_;
  size_t frames_bytes_ = 0;   // of slots whose answer isn't there yet
  size_t sent_of_front_ = 0;  // bytes of the front answer that left, splices included
  size_t next_splice_ = 0;    // of the front response: the first that hasn't been sent whole
  size_t spliced_bytes_ = 0;  // in the splices before that one
  Instant last_activity_;
  io::Timer unmute_;  // while it is muted
  Instant muted_until_;
  Instant write_began_;         // of the last write
  bool input_ended_ = false;    // nothing more is read; the connection ends when its requests are done
  bool output_failed_ = false;  // the client is gone: responses are dropped
  std::string end_reason_;
  bool reading_ = false;    // a readable notice is outstanding, or a continuation is posted
  bool writing_ = false;    // a writable notice is outstanding
  bool in_line_ = false;    // for memory
  bool held_back_ = false;  // by the ResponseBudget
  bool has_requested_ = false;
  bool flush_posted_ = false;
  bool handling_ = false;
};

}  // namespace moldau::net
