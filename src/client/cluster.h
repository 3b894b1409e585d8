// Cluster: what a command talks to. Knows the brokers, negotiates the version of every request, and asks the right node:
// any broker, a certain one, a group's coordinator. Calls wait; their errors are sentences for the person at the terminal.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "client/wire.h"
#include "net/client/negotiation.h"
#include "protocol/api_info.h"
#include "protocol/codec.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/metadata.h"

namespace moldau::client {

struct ClusterOptions {
  std::vector<io::Endpoint> bootstrap;
  Duration timeout = std::chrono::seconds(15);  // of one call
  std::string software_version;
  std::string client_id = "moldau-cli";  // also the software's name
  bool advises_options = true;           // errors name the options and commands that may help
  std::function<void(std::string_view awaited)> on_wait;  // optional; gets the words after "waiting for"
};

using Warn = std::function<void(const std::string&)>;  // gets a line for the user

struct Broker {
  BrokerId id;
  io::Endpoint address;
  std::optional<std::string> rack;
};

template <class Response>
struct Reply {  // the message's strings and records point into the frame
  Response message;
  Buffer frame;
  int16_t version = 0;
  const Response* operator->() const { return &message; }
};

// What a broker said of itself.
using BrokerVersions = net::ServedVersions;

class Cluster {
 public:
  Cluster(Wire& wire, ClusterOptions options);

  // Any broker: the first of the bootstrap servers, or of the brokers learnt since, that answers. If that broker is lost, a
  // request that changes nothing goes to another one, for up to the timeout. `versions`: those that the caller understands.
  template <protocol::Message Request>
  Result<Reply<typename Request::Response>> ask(const Request& request,
                                                protocol::VersionRange versions = Request::kVersions) {
    return read<typename Request::Response>(send_to_any({{}, &Request::kInfo, &request, versions}));
  }
  // One broker. `limit` replaces the cluster's timeout.
  template <protocol::Message Request>
  Result<Reply<typename Request::Response>> ask_broker(BrokerId broker, const Request& request,
                                                       std::optional<Duration> limit = std::nullopt,
                                                       protocol::VersionRange versions = Request::kVersions) {
    const Question question{address(broker), &Request::kInfo, &request, versions};
    return read<typename Request::Response>(std::move(send({question}, limit.value_or(timeout())).front()));
  }
  // Several brokers at once, one request each. `limit` replaces the cluster's timeout.
  template <protocol::Message Request>
  struct Ask {
    BrokerId broker;
    Request request;
    bool answered = true;
  };
  template <protocol::Message Request>
  std::vector<Result<Reply<typename Request::Response>>> ask_each(
      std::span<const Ask<Request>> asks, protocol::VersionRange versions = Request::kVersions,
      std::optional<Duration> limit = std::nullopt) {
    std::vector<Question> questions;
    for (const Ask<Request>& ask : asks)
      questions.push_back({address(ask.broker), &Request::kInfo, &ask.request, versions, ask.answered});
    std::vector<Result<Reply<typename Request::Response>>> out;
    for (auto& answer : send(std::move(questions), limit.value_or(options_.timeout)))
      out.push_back(read<typename Request::Response>(std::move(answer)));
    return out;
  }

  Result<Reply<protocol::MetadataResponse>> metadata(
      protocol::MetadataRequest request);  // and learns the brokers
  Status learn_brokers();
  const std::map<BrokerId, Broker>& brokers() const { return brokers_; }
  BrokerId controller() const { return controller_; }
  // Waits for a coordinator that is being elected or loads. Error: what the broker says.
  Result<BrokerId> coordinator(std::string_view group);
  Result<io::Endpoint> reachable();
  Result<const BrokerVersions*> versions_of(const io::Endpoint& at);
  // If the host of `at` has several addresses, appends those that `endpoints` lacks.
  void add_other_addresses(const io::Endpoint& at, std::vector<io::Endpoint>& endpoints);

  void report_wait(std::string_view awaited) const {
    if (options_.on_wait) options_.on_wait(awaited);
  }
  Wire& wire() { return wire_; }
  Duration timeout() const { return options_.timeout; }
  void set_timeout(Duration timeout) { options_.timeout = timeout; }
  int32_t timeout_ms() const;
  // For details that a command can do without, so that a stalled broker does not hold it up: 2 s by default.
  Duration short_timeout() const;

 private:
  struct Question {
    std::optional<io::Endpoint> to;  // none: nobody knows the broker
    const protocol::MessageInfo* info;
    const void* request;
    protocol::VersionRange versions;
    bool answered = true;
  };
  struct Answer {
    Buffer frame;
    const protocol::ApiInfo* api = nullptr;
    int16_t version = 0;
    io::Endpoint from;
  };

  std::vector<Result<Answer>> send(std::vector<Question> questions, Duration limit);
  Result<Answer> send_to_any(Question question);
  std::vector<io::Endpoint> candidates() const;
  void mark_lost(const io::Endpoint& at, const io::IoError& why);
  Result<int16_t> choose_version(const io::Endpoint& at, const protocol::ApiInfo& api,
                                 protocol::VersionRange ours);
  // Learns the versions of those that aren't known yet or were lost.
  using Failures = std::map<std::string, Error>;  // by endpoint
  Failures negotiate(std::vector<io::Endpoint> with, Duration limit);
  void ask_versions(const std::vector<io::Endpoint>& with, int16_t version, Duration limit,
                    Failures& failures);
  Status take_versions(const io::Endpoint& from, Buffer frame, int16_t asked);
  Buffer encode(const Question& question, int16_t version);
  std::optional<io::Endpoint> address(BrokerId id) const;
  static Result<protocol::Decoder> body_of(const Answer& answer);
  static std::unexpected<Error> malformed(const Answer& answer, const std::string& why);
  std::unexpected<Error> unreachable(const io::Endpoint& at, const io::IoError& why) const;

  template <class Response>
  static Result<Reply<Response>> read(Result<Answer> answer) {
    if (!answer) return std::unexpected(std::move(answer.error()));
    Reply<Response> reply;
    reply.version = answer->version;
    if (answer->frame.empty()) return reply;
    TRY_ASSIGN(protocol::Decoder in, body_of(*answer));
    if (auto done = protocol::decode(in, answer->version, reply.message); !done)
      return malformed(*answer, done.error().message);
    reply.frame = std::move(answer->frame);
    return reply;
  }

  Wire& wire_;
  ClusterOptions options_;
  std::optional<io::Endpoint> reachable_;
  std::map<std::string, BrokerVersions> versions_;  // by endpoint
  std::map<std::string, io::IoError::Kind> lost_;   // by endpoint: why its last request failed
  std::map<BrokerId, Broker> brokers_;
  BrokerId controller_ = kNoBroker;
  int32_t correlation_ = 0;
};

// Tries again while an error passes by itself, with a pause that grows, until the cluster's timeout is over.
//   for (Retry retry(cluster); ; ) { … if (!retry.again(error)) return …; }
class Retry {
 public:
  explicit Retry(Cluster& cluster) : Retry(cluster, cluster.timeout()) {}
  Retry(Cluster& cluster, Duration limit) : cluster_(cluster), until_(cluster.wire().now() + limit) {}
  // False: it doesn't pass, or took too long. After kNoticeableWait, it reports `awaited`, or else the error.
  bool again(ErrorCode error, std::string_view awaited = {});
  bool again(const Error& error) { return again(error.code, "this error to pass: " + error.message); }

 private:
  Cluster& cluster_;
  Instant until_;
  Instant report_from_ = cluster_.wire().now() + kNoticeableWait;
  int failures_ = 0;
};

// "orders: TOPIC_ALREADY_EXISTS: Topic 'orders' already exists."
Error answer_error(std::string_view subject, int16_t code,
                   const std::optional<std::string_view>& message = {});

}  // namespace moldau::client
