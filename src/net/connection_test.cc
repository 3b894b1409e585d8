// Connections in the simulated world: their order, their limits, their end.
#include "net/connection.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

#include "base/endian.h"
#include "net/connection_table.h"
#include "security/quota/driver/node_quotas.h"
#include "sim/sim_world.h"

namespace moldau::net {
namespace {

constexpr uint16_t kPort = 9092;
constexpr size_t kSocketBuffers = 1 << 20;  // what the simulated network holds between two nodes, at most

// Requests are one letter and a number: 'p' may overlap, 'x' may not. Answers wait until the test lets them go.
class TestHandler final : public api::RequestHandler {
 public:
  struct Pending {
    std::string text;
    api::Responder responder;
  };
  void handle(api::Request request, api::Responder responder) override {
    const std::string text(as_text(request.frame));
    seen.push_back(text);
    if (text.starts_with("p-throttled")) responder.mute(std::chrono::seconds(5));
    if (at_once)
      answer(text, responder);
    else
      pending.push_back({text, std::move(responder)});
  }
  bool may_overlap(Bytes frame) const override { return !frame.empty() && frame[0] == 'p'; }
  void answer_nth(size_t n) {
    Pending one = std::move(pending[n]);
    pending.erase(pending.begin() + static_cast<std::ptrdiff_t>(n));
    answer(one.text, one.responder);
  }

  std::vector<std::string> seen;
  std::deque<Pending> pending;
  bool at_once = false;
  size_t answer_bytes = 0;  // larger answers than the echo

 private:
  void answer(const std::string& text, api::Responder& responder) const {
    if (text == "silent") return responder.send_nothing();
    if (text == "close") return responder.close("asked for");
    api::Response response;
    response.bytes = Buffer::allocate(4 + std::max(text.size(), answer_bytes));
    std::fill_n(response.bytes.data() + 4, response.bytes.size() - 4, '.');
    std::copy(text.begin(), text.end(), response.bytes.data() + 4);
    responder.send(std::move(response));
  }
};

std::string framed(std::string_view text) {
  std::string out(4, '\0');
  store_be<int32_t>(reinterpret_cast<uint8_t*>(out.data()), static_cast<int32_t>(text.size()));
  return out + std::string(text);
}

// A client that sends what it is told and collects what comes.
class TestClient {
 public:
  TestClient(sim::SimNode& node) : node_(node) {}
  void connect() {
    node_.post([this] {
      node_.runtime().transport().connect(*node_.runtime().lanes()[0], {"server", kPort},
                                          [this](io::IoResult<std::unique_ptr<io::Socket>> s) {
                                            if (!s) return;
                                            socket_ = std::move(*s);
                                            connected_ = true;
                                            read();
                                          });
    });
  }
  bool connected() const { return connected_; }
  void send(std::string bytes) {
    unsent_ += bytes;
    node_.post([this] { write(); });
  }
  void stop_reading() { reading_ = false; }
  void read_on() {
    reading_ = true;
    node_.post([this] { read(); });
  }
  void disconnect() {
    node_.post([this] { socket_.reset(); });
  }
  // The answers so far; larger ones by their first letters.
  const std::vector<std::string>& answers() const { return answers_; }
  bool closed() const { return closed_; }
  size_t unsent() const { return unsent_.size(); }

 private:
  void read() {
    while (socket_ && reading_) {
      uint8_t chunk[4096];
      const auto n = socket_->read_some(MutableBytes(chunk));
      if (!n) return closed_ = true, socket_.reset();
      received_.append(reinterpret_cast<char*>(chunk), *n);
      take_answers();
      if (*n == 0) return socket_->when_readable([this] { read(); });
    }
  }
  void take_answers() {
    size_t at = 0;
    while (received_.size() - at >= 4) {
      const auto size =
          static_cast<size_t>(load_be<int32_t>(reinterpret_cast<const uint8_t*>(received_.data() + at)));
      if (received_.size() - at < 4 + size) break;
      const std::string_view text = std::string_view(received_).substr(at + 4, size);
      answers_.emplace_back(text.substr(0, text.find('.')));
      at += 4 + size;
    }
    received_.erase(0, at);
  }
  void write() {
    while (socket_ && !unsent_.empty()) {
      const Bytes part = as_bytes(unsent_);
      const auto n = socket_->write_some(std::span(&part, 1));
      if (!n) return;
      unsent_.erase(0, *n);
      if (*n > 0) continue;
      if (!waiting_) socket_->when_writable([this] { waiting_ = false, write(); });
      waiting_ = true;
      return;
    }
  }
  sim::SimNode& node_;
  std::unique_ptr<io::Socket> socket_;
  std::string unsent_, received_;
  std::vector<std::string> answers_;
  bool connected_ = false, reading_ = true, closed_ = false, waiting_ = false;
};

// Its mechanism M accepts any token, in the pool.
class TestSasl final : public SaslListener {
 public:
  static std::string handshake() { return framed(std::string_view("\0\x11\0\1\0\0\0\0\0\0\0\1M", 13)); }
  static std::string token() { return framed(std::string_view("\0\x24\0\1\0\0\0\0\0\0\0\0\0\0", 14)); }

  const Options& options() const override { return options_; }
  void start(std::string_view, io::Lane&, Started started) override {
    started(std::make_unique<Mechanism>());
  }
  bool is_revoked(std::string_view, const sasl::Identity&, bool, const io::Lane&) const override {
    return false;
  }

 private:
  struct Mechanism final : sasl::ServerMechanism {
    sasl::ServerResult step(std::string_view, WallMs) override {
      return sasl::ServerStep{std::nullopt, sasl::Identity{.name = "alice"}};
    }
    bool blocks() const override { return true; }
  };
  Options options_{.max_session = {{"M", std::chrono::seconds(10)}},
                   .max_receive_size = 100,
                   .exchange_limit = std::chrono::seconds(30)};
};

class ConnectionTest : public testing::TestWithParam<uint64_t> {
 protected:
  struct Server final : sim::Process {
    Server(io::Runtime& runtime, ConnectionTest& test) {
      table =
          std::make_unique<ConnectionTable>(*runtime.lanes()[0], runtime, test.options,
                                            std::make_shared<ConnectionLimits>(test.limits), test.handler);
      listener = std::move(*runtime.transport().listen(
          {"server", kPort}, runtime.lanes(), [this, &test](io::Lane&, std::unique_ptr<io::Socket> s) {
            table->add(std::move(s), "PLAINTEXT", test.sasl.get());
          }));
    }
    std::unique_ptr<ConnectionTable> table;
    std::unique_ptr<io::Listener> listener;
  };

  void start() {
    server = &world.add_node(
        "server", [this](io::Runtime& runtime) { return std::make_unique<Server>(runtime, *this); },
        {.lanes = 1});
    machine = &world.add_node("client", {}, {.lanes = 1});
    world.on_log([this](sim::SimNode&, io::Level, std::string_view, std::string_view line) {
      log.emplace_back(line);
    });
  }
  TestClient& client() {
    auto& c = *clients.emplace_back(std::make_unique<TestClient>(*machine));
    c.connect();
    EXPECT_TRUE(until([&] { return c.connected(); }));
    return c;
  }
  ConnectionTable& table() { return *server->process<Server>().table; }
  bool until(const std::function<bool()>& done, Duration limit = std::chrono::seconds(60)) {
    return world.run_until(done, limit);
  }
  void on_server(io::Task task) { server->post(std::move(task)); }
  // Answers that were never let go hold their connection, clients their sockets: both need the world.
  void TearDown() override {
    handler.pending.clear();
    clients.clear();
  }

  TestHandler handler;
  std::unique_ptr<TestSasl> sasl;
  ConnectionOptions options;
  ConnectionLimits::Options limits;
  std::vector<std::string> log;
  std::vector<std::unique_ptr<TestClient>> clients;
  sim::SimWorld world{sim::WorldOptions{.seed = GetParam()}};
  sim::SimNode* server = nullptr;
  sim::SimNode* machine = nullptr;
};

TEST_P(ConnectionTest, N1_AnswersLeaveInTheOrderOfRequests) {
  start();
  TestClient& c = client();
  for (int i = 0; i < 20; ++i) c.send(framed("p" + std::to_string(i)));
  ASSERT_TRUE(until([&] { return handler.pending.size() == 20; }));
  on_server([this] {
    while (!handler.pending.empty()) handler.answer_nth(world.workload().below(handler.pending.size()));
  });
  ASSERT_TRUE(until([&] { return c.answers().size() == 20; }));
  for (int i = 0; i < 20; ++i) EXPECT_EQ(c.answers()[static_cast<size_t>(i)], "p" + std::to_string(i));
}

TEST_P(ConnectionTest, A5_ARequestThatArrivedInTimeIsHandledFor30SecondsAfterExpiry) {
  sasl = std::make_unique<TestSasl>();
  start();
  TestClient& c = client();
  c.send(TestSasl::handshake() + TestSasl::token() + framed("x1") + framed("x2") + framed("x3"));
  ASSERT_TRUE(until([&] { return handler.pending.size() == 1; }));
  world.run_for(std::chrono::seconds(10 + 28));
  on_server([this] { handler.answer_nth(0); });
  ASSERT_TRUE(until([&] { return handler.seen.size() == 2; }));
  world.run_for(std::chrono::seconds(3));
  on_server([this] { handler.answer_nth(0); });
  ASSERT_TRUE(until([&] { return c.closed(); }));
  EXPECT_EQ(handler.seen, (std::vector<std::string>{"x1", "x2"}));
}

TEST_P(ConnectionTest, A2_TheLimitOfAnExchangeBeginsWithItsFirstRequest) {
  sasl = std::make_unique<TestSasl>();
  start();
  TestClient &silent = client(), &unfinished = client(), &slow = client();
  world.run_for(std::chrono::seconds(25));
  for (TestClient* c : {&unfinished, &slow}) c->send(TestSasl::handshake());
  world.run_for(std::chrono::seconds(25));
  EXPECT_TRUE(silent.closed());
  slow.send(TestSasl::token());
  ASSERT_TRUE(until([&] { return unfinished.closed(); }, std::chrono::seconds(7)));
  EXPECT_EQ(slow.answers().size(), 2U);
  EXPECT_FALSE(slow.closed());
}

TEST_P(ConnectionTest, Q1_Q2_SaslStepsRunOneAtATimeAndTheirQueueIsBounded) {
  start();
  std::optional<SaslStepQueue> queue;
  size_t begun = 0, done = 0;
  on_server([&] {
    queue.emplace(*server->runtime().lanes()[0], server->runtime().pool());
    SaslStepQueue::Ticket last = 0;
    for (size_t i = 0; i <= SaslStepQueue::kMaxWaiting; ++i)
      last = queue->add([&] { EXPECT_EQ(begun++, done); }, [&] { ++done; });
    EXPECT_TRUE(queue->is_full());
    queue->cancel(last);
    EXPECT_FALSE(queue->is_full());
  });
  ASSERT_TRUE(until([&] { return done == SaslStepQueue::kMaxWaiting; }, std::chrono::hours(1)));
  world.run_for(std::chrono::seconds(10));
  EXPECT_EQ(begun, SaslStepQueue::kMaxWaiting);
}

TEST_P(ConnectionTest, N2_OnlyRequestsThatMayOverlapAreHandledTogether) {
  start();
  TestClient& c = client();
  for (const char* text : {"p0", "p1", "x2", "p3", "p4", "x5", "x6"}) c.send(framed(text));
  const std::vector<std::vector<std::string>> waves = {{"p0", "p1"}, {"x2"}, {"p3", "p4"}, {"x5"}, {"x6"}};
  for (const auto& wave : waves) {
    ASSERT_TRUE(until([&] { return handler.pending.size() == wave.size(); }));
    world.run_for(std::chrono::seconds(1));
    ASSERT_EQ(handler.pending.size(), wave.size());
    for (size_t i = 0; i < wave.size(); ++i) EXPECT_EQ(handler.pending[i].text, wave[i]);
    on_server([this] {
      for (size_t n = handler.pending.size(); n > 0; --n) handler.answer_nth(n - 1);
    });
  }
  ASSERT_TRUE(until([&] { return c.answers().size() == 7; }));
}

TEST_P(ConnectionTest, N7_AMutedConnectionSendsResponsesButHandlesNothing) {
  handler.at_once = true;
  start();
  TestClient& c = client();
  c.send(framed("p0") + framed("p-throttled") + framed("p2"));
  ASSERT_TRUE(until([&] { return c.answers().size() == 2; }));
  c.send(framed("p3"));
  world.run_for(std::chrono::seconds(4));
  EXPECT_EQ(handler.seen.size(), 2u);
  EXPECT_TRUE(until([&] { return c.answers().size() == 4; }, std::chrono::seconds(2)));
}

TEST_P(ConnectionTest, AConnectionAboveARateIsDelayedOrClosed) {
  quota::SharedConnectionRates rates({.count = 2, .size = std::chrono::seconds(5)});
  rates.set(quota::ListenerRates{.node = 0.2});
  rates.set(quota::AddressRate{.rate = 0.3});
  options.rates = &rates;
  handler.at_once = true;
  start();
  TestClient& first = client();
  first.send(framed("x0"));
  ASSERT_TRUE(until([&] { return first.answers().size() == 1; }, std::chrono::seconds(1)));
  TestClient& refused = client();
  refused.send(framed("x1"));
  world.run_for(std::chrono::milliseconds(500));
  EXPECT_FALSE(refused.closed());
  rates.set(quota::AddressRate{});
  TestClient& delayed = client();
  delayed.send(framed("x2"));
  world.run_for(std::chrono::seconds(3));
  EXPECT_TRUE(refused.closed());
  EXPECT_TRUE(delayed.answers().empty());
  ASSERT_TRUE(until([&] { return delayed.answers().size() == 1; }));
  EXPECT_EQ(handler.seen, (std::vector<std::string>{"x0", "x2"}));
}

TEST_P(ConnectionTest, ThePhasesOfARequestShowWhereItWaited) {
  start();
  TestClient& c = client();
  const auto of_api = [](char key) { return framed(std::string{'\0', key}); };
  c.send(of_api(3) + of_api(4));
  ASSERT_TRUE(until([&] { return handler.pending.size() == 1; }));
  world.run_for(std::chrono::seconds(2));
  handler.at_once = true;
  on_server([&] { handler.answer_nth(0); });
  ASSERT_TRUE(until([&] { return c.answers().size() == 2; }));
  std::map<int16_t, metrics::ApiCounters> apis;
  table().metrics().for_each([&](int16_t key, const metrics::ApiCounters& api) { apis[key] = api; });
  ASSERT_EQ(apis.size(), 2u);
  EXPECT_GE(apis[3].remote_time.sum_us(), 2'000'000u);
  EXPECT_GE(apis[4].queue_time.sum_us(), 1'900'000u) << "it waited for the first";
  EXPECT_EQ(apis[4].remote_time.sum_us(), 0u);
  for (const auto& [key, api] : apis) {
    const uint64_t phases = api.queue_time.sum_us() + api.local_time.sum_us() + api.remote_time.sum_us() +
                            api.response_queue_time.sum_us() + api.send_time.sum_us();
    EXPECT_LE(api.total_time.sum_us() - phases, 5u) << "each phase is rounded down";
  }
}

TEST_P(ConnectionTest, SilentRequestsTakeTheirPlaceAndLeaveNothing) {
  handler.at_once = true;
  start();
  TestClient& c = client();
  for (const char* text : {"silent", "x1", "silent", "silent", "x2"}) c.send(framed(text));
  ASSERT_TRUE(until([&] { return c.answers().size() == 2; }));
  EXPECT_EQ(c.answers(), (std::vector<std::string>{"x1", "x2"}));
}

TEST_P(ConnectionTest, ARequestThatCantBeAnsweredClosesTheConnectionWithALine) {
  handler.at_once = true;
  start();
  TestClient& c = client();
  c.send(framed("close") + framed("x1"));
  ASSERT_TRUE(until([&] { return c.closed(); }));
  ASSERT_EQ(log.size(), 1u);
  EXPECT_NE(log[0].find("asked for"), std::string::npos);
  EXPECT_EQ(table().size(), 0u);
}

TEST_P(ConnectionTest, LengthsThatMakeNoSenseCloseItAndSayWhatTheyLookLike) {
  start();
  TestClient& http = client();
  http.send("GET / HTTP/1.1\r\n");
  ASSERT_TRUE(until([&] { return http.closed(); }));
  EXPECT_NE(log.back().find("HTTP"), std::string::npos);
  TestClient& tls = client();
  tls.send(std::string("\x16\x03\x01\x02\x00\x01", 6));
  ASSERT_TRUE(until([&] { return tls.closed(); }));
  EXPECT_NE(log.back().find("TLS"), std::string::npos);
}

TEST_P(ConnectionTest, N3_AClientThatDoesntReadIsNotReadEither) {
  handler.at_once = true;
  handler.answer_bytes = 64 << 10;
  start();
  TestClient& c = client();
  c.stop_reading();
  // Small ones, so that many come in one chunk.
  std::string requests;
  for (int i = 0; i < 300; ++i) requests += framed("p" + std::to_string(i));
  c.send(requests);
  world.run_for(std::chrono::seconds(20));
  // What fits kMaxUnsent and the buffers between, no more.
  EXPECT_LE(handler.seen.size(),
            Connection::kMaxUnsent / handler.answer_bytes + 1 + kSocketBuffers / handler.answer_bytes);
  EXPECT_LE(table().budget().used(), Connection::kMaxUnsent + handler.answer_bytes + requests.size());
  c.read_on();
  ASSERT_TRUE(until([&] { return c.answers().size() == 300; }, std::chrono::minutes(10)));
  EXPECT_EQ(table().budget().used(), 0u);
}

TEST_P(ConnectionTest, M2_WhenTheBudgetIsUsedUpOthersWaitAndThenGoOn) {
  options.memory_limit = 100'000;
  start();
  std::vector<TestClient*> all;
  for (int i = 0; i < 5; ++i) all.push_back(&client());
  for (TestClient* c : all) {
    for (int k = 0; k < 4; ++k) c->send(framed("p" + std::to_string(k) + std::string(30'000, '.')));
  }
  size_t most = 0;
  world.after_each_event([&] { most = std::max(most, table().budget().used()); });
  // Nothing is answered until nothing more is taken in.
  world.run_for(std::chrono::seconds(5));
  EXPECT_LT(handler.pending.size(), 20u);
  EXPECT_LE(most, options.memory_limit * 3 / 2 + ChunkPool::kChunkSize + 31'000);
  handler.at_once = true;
  on_server([this] {
    while (!handler.pending.empty()) handler.answer_nth(0);
  });
  ASSERT_TRUE(until(
      [&] { return std::ranges::all_of(all, [](TestClient* c) { return c->answers().size() == 4; }); }));
  EXPECT_EQ(table().budget().used(), 0u);
}

TEST_P(ConnectionTest, M3_AnUnfinishedRequestThatDoesntMoveIsGivenUpWhileOthersWait) {
  options.memory_limit = 50'000;
  handler.at_once = true;
  start();
  TestClient& slow = client();
  slow.send(framed(std::string(80'000, 'x')).substr(0, 60'000));
  ASSERT_TRUE(until([&] { return table().budget().exhausted(); }));
  TestClient& other = client();
  other.send(framed("x1" + std::string(30'000, '.')));
  ASSERT_TRUE(until([&] { return other.answers().size() == 1; }));
  TestClient& third = client();
  third.send(framed("x1" + std::string(300'000, '.')).substr(0, 100'000));
  ASSERT_TRUE(until([&] { return slow.closed(); }));
  EXPECT_NE(log.back().find("made no progress"), std::string::npos);
}

TEST_P(ConnectionTest, M3_ARequestLargerThanTheBudgetArrives) {
  options.memory_limit = 50'000;
  handler.at_once = true;
  start();
  TestClient& one = client();
  TestClient& two = client();
  for (TestClient* c : {&one, &two}) c->send(framed("x" + std::string(900'000, '.')));
  ASSERT_TRUE(until([&] { return one.answers().size() == 1 && two.answers().size() == 1; }));
  EXPECT_EQ(table().budget().used(), 0u);
}

TEST_P(ConnectionTest, M3_AMutedConnectionLetsAnotherGoAhead) {
  options.memory_limit = 50'000;
  handler.at_once = true;
  start();
  TestClient& throttled = client();
  throttled.send(framed("p-throttled" + std::string(300'000, '.')) + framed(std::string(300'000, 'p')));
  ASSERT_TRUE(until([&] { return handler.seen.size() == 1; }));
  TestClient& other = client();
  other.send(framed("x" + std::string(300'000, '.')));
  EXPECT_TRUE(until([&] { return other.answers().size() == 1; }, std::chrono::seconds(4)));
  EXPECT_TRUE(until([&] { return throttled.answers().size() == 2; }));
}

TEST_P(ConnectionTest, M4_SmallRequestsPassWhileLargeOnesWait) {
  options.memory_limit = 50'000;
  handler.at_once = true;
  start();
  TestClient& large = client();
  large.send(framed(std::string(80'000, 'x')).substr(0, 60'000));
  ASSERT_TRUE(until([&] { return table().budget().exhausted(); }));
  TestClient& small = client();
  small.send(framed("x1") + framed("x2"));
  ASSERT_TRUE(until([&] { return small.answers().size() == 2; }, std::chrono::seconds(5)));
  EXPECT_FALSE(large.closed());
}

TEST_P(ConnectionTest, M3_WhoSendsDropByDropDoesntKeepOthersOut) {
  options.memory_limit = 50'000;
  handler.at_once = true;
  start();
  TestClient& slow = client();
  const std::string request = framed("x" + std::string(200'000, '.'));
  slow.send(request.substr(0, 60'000));
  ASSERT_TRUE(until([&] { return table().budget().exhausted(); }));
  TestClient& other = client();
  other.send(request);
  for (size_t at = 60'000; other.answers().empty() && at < 60'100; ++at) {
    slow.send(request.substr(at, 1));
    world.run_for(std::chrono::seconds(1));
  }
  EXPECT_EQ(other.answers().size(), 1u);
  EXPECT_TRUE(slow.closed());
  EXPECT_NE(log.back().find("did not arrive within"), std::string::npos);
}

TEST_P(ConnectionTest, AnswersThatNobodyReadsAreGivenUpWhileOthersWait) {
  options.memory_limit = 1 << 20;
  handler.at_once = true;
  handler.answer_bytes = 2 << 20;
  start();
  TestClient& slow = client();
  slow.stop_reading();
  slow.send(framed("x1") + framed("x2"));
  ASSERT_TRUE(until([&] { return table().budget().exhausted(); }));
  handler.answer_bytes = 10;
  TestClient& other = client();
  other.send(framed("x3" + std::string(3 << 20, '.')).substr(0, 2 << 20));
  ASSERT_TRUE(until([&] { return !log.empty(); }));
  EXPECT_NE(log.back().find("unread responses"), std::string::npos);
}

TEST_P(ConnectionTest, IdleConnectionsAreClosedAndBusyOnesArent) {
  options.max_idle = std::chrono::seconds(30);
  start();
  TestClient& idle = client();
  TestClient& busy = client();
  busy.send(framed("x1"));
  ASSERT_TRUE(until([&] { return handler.pending.size() == 1; }));
  ASSERT_TRUE(until([&] { return idle.closed(); }, std::chrono::seconds(60)));
  world.run_for(std::chrono::seconds(60));
  EXPECT_FALSE(busy.closed());
  on_server([this] { handler.answer_nth(0); });
  ASSERT_TRUE(until([&] { return busy.answers().size() == 1; }));
}

TEST_P(ConnectionTest, LimitsOfConnectionsAreKept) {
  limits.max_per_address = 2;
  start();
  client(), client();
  TestClient& third = client();
  ASSERT_TRUE(until([&] { return third.closed(); }));
  EXPECT_NE(log.back().find("max.connections.per.ip"), std::string::npos);
  clients[0]->disconnect();
  ASSERT_TRUE(until([&] { return table().size() == 1; }));
  TestClient& fourth = client();
  world.run_for(std::chrono::seconds(1));
  EXPECT_FALSE(fourth.closed());
}

TEST_P(ConnectionTest, AClientThatLeavesTakesNothingWithIt) {
  start();
  TestClient& c = client();
  c.send(framed("x1") + framed("x2"));
  ASSERT_TRUE(until([&] { return handler.pending.size() == 1; }));
  c.disconnect();
  handler.at_once = true;                        // for x2 (N5)
  on_server([this] { handler.answer_nth(0); });  // nobody is there any more: no error
  ASSERT_TRUE(until([&] { return table().size() == 0; }));
  EXPECT_EQ(table().budget().used(), 0u);
  TestClient& next = client();
  next.send(framed("x3"));
  ASSERT_TRUE(until([&] { return next.answers().size() == 1; }));
}

TEST_P(ConnectionTest, N5_RequestsBehindAWaitingOneAreHandledAfterTheClientHasClosed) {
  start();
  TestClient& c = client();
  std::string requests = framed("x0");
  for (int i = 0; i < 300; ++i) requests += framed("p" + std::to_string(i));  // more than kMaxInFlight
  c.send(requests + framed("unfinished").substr(0, 8));
  ASSERT_TRUE(until([&] { return handler.pending.size() == 1; }));
  c.disconnect();
  world.run_for(std::chrono::seconds(5));
  handler.at_once = true;
  on_server([this] { handler.answer_nth(0); });
  ASSERT_TRUE(until([&] { return table().size() == 0; }));
  EXPECT_EQ(handler.seen.size(), 301u);
  EXPECT_EQ(table().budget().used(), 0u);
}

TEST_P(ConnectionTest, N5_AConnectionThatWaitsForMemoryIsReadAfterTheClientHasClosed) {
  options.memory_limit = 50'000;
  options.max_idle = std::chrono::seconds(3);
  start();
  client().send(framed("x" + std::string(60'000, '.')));
  ASSERT_TRUE(until([&] { return handler.pending.size() == 1; }));
  TestClient& c = client();
  c.send(framed("p" + std::string(MemoryBudget::kAlways, '.')));  // the rest fits any socket buffer
  ASSERT_TRUE(until([&] { return table().budget().anyone_waits() && c.unsent() == 0; }));
  c.disconnect();
  world.run_for(std::chrono::seconds(8));
  on_server([this] { handler.answer_nth(0); });
  EXPECT_TRUE(until([&] { return handler.seen.size() == 2; }));
}

TEST_P(ConnectionTest, N5_AClosedConnectionWhoseLastRequestWaitsCountsAsIdle) {
  options.max_idle = std::chrono::seconds(3);
  start();
  TestClient& c = client();
  c.send(framed("x1"));
  ASSERT_TRUE(until([&] { return handler.pending.size() == 1; }));
  c.disconnect();
  EXPECT_TRUE(until([&] { return table().size() == 0; }));
}

TEST_P(ConnectionTest, N6_ResponsesBeforeAMalformedRequestAreSent) {
  start();
  handler.at_once = true;
  // Nothing follows them: to close with unread bytes is a reset, which may lose the responses.
  for (const std::string& malformed : {framed("close"), std::string("GET ")}) {
    TestClient& c = client();
    c.send(framed("x1") + malformed);
    ASSERT_TRUE(until([&] { return c.closed(); }));
    EXPECT_EQ(c.answers(), std::vector<std::string>{"x1"});
  }
}

TEST_P(ConnectionTest, UnreadResponsesStayWithinTheBudgetAndDelayNoOtherApi) {
  options.memory_limit = 8 << 20;
  handler.at_once = true;
  handler.answer_bytes = 2 << 20;
  start();
  for (int i = 0; i < 12; ++i) {
    TestClient& c = client();
    c.stop_reading();
    c.send(framed("x1"));
  }
  size_t most = 0;
  world.after_each_event([&] { most = std::max(most, table().budget().used()); });
  ASSERT_TRUE(until([&] { return table().responses().anyone_waits(); }));
  TestClient& other = client();
  other.send(framed("y1"));
  ASSERT_TRUE(until([&] { return std::ranges::count(handler.seen, "y1") == 1; }, std::chrono::seconds(1)));
  ASSERT_TRUE(until([&] { return handler.seen.size() == 13; }));
  EXPECT_LE(most, options.memory_limit + 1000);
  EXPECT_NE(log.back().find("unread"), std::string::npos);
  world.after_each_event({});
}

TEST_P(ConnectionTest, AFollowerGetsInWhenClientsHoldEveryConnection) {
  limits.sockets = {.descriptors = 2, .reserve = 2};
  limits.node_listeners = {"PLAINTEXT"};
  handler.at_once = true;
  start();
  for (int i = 0; i < 6; ++i) client();
  TestClient& follower = client();
  follower.send(framed(std::string("x1......\0\x12", 10) + "broker-2-fetcher-0"));
  ASSERT_TRUE(until([&] { return follower.answers().size() == 1; }));
  TestClient& late = client();
  late.send(framed("x2"));
  world.run_for(std::chrono::seconds(5));
  EXPECT_TRUE(late.closed());
  EXPECT_EQ(handler.seen.size(), 1u);
  EXPECT_FALSE(follower.closed() || clients[0]->closed() || clients[1]->closed());
  EXPECT_EQ(table().size(), 3u);
}

INSTANTIATE_TEST_SUITE_P(Seeds, ConnectionTest, testing::Range<uint64_t>(1, 9));

}  // namespace
}  // namespace moldau::net
