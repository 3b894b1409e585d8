#include "client/cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "protocol/frame.h"
#include "protocol/messages/alter_deleted_topic.h"
#include "protocol/messages/alter_mirror.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/find_coordinator.h"
#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/join_group.h"
#include "protocol/messages/list_partition_reassignments.h"
#include "protocol/messages/metadata.h"

namespace moldau::client {
namespace {

using protocol::ApiInfo;

double seconds(Duration d) {
  return std::chrono::duration<double>(d).count();
}

// A broker that is silent for this long gets the rest of the timeout only after the others were tried.
constexpr Duration kProbeTimeout = std::chrono::seconds(2);

// Requests for any broker that do no harm if they arrive twice.
bool is_repeatable(int16_t key) {
  using protocol::ApiKey;
  constexpr ApiKey kRepeatable[] = {
      protocol::MetadataRequest::kApiKey,        protocol::FindCoordinatorRequest::kApiKey,
      protocol::InitProducerIdRequest::kApiKey,  protocol::DescribeClusterRequest::kApiKey,
      protocol::DescribeConfigsRequest::kApiKey, protocol::ListPartitionReassignmentsRequest::kApiKey,
      protocol::AlterMirrorRequest::kApiKey,     protocol::AlterDeletedTopicRequest::kApiKey};
  return std::ranges::find(kRepeatable, static_cast<ApiKey>(key)) != std::end(kRepeatable);
}

}  // namespace

Cluster::Cluster(Wire& wire, ClusterOptions options) : wire_(wire), options_(std::move(options)) {}

int32_t Cluster::timeout_ms() const {
  return static_cast<int32_t>(std::min<int64_t>(to_ms(options_.timeout), INT32_MAX));
}

Duration Cluster::short_timeout() const {
  return std::min(options_.timeout, std::max<Duration>(std::chrono::seconds(2), options_.timeout * 2 / 15));
}

std::optional<io::Endpoint> Cluster::address(BrokerId id) const {
  const auto at = brokers_.find(id);
  return at == brokers_.end() ? std::nullopt : std::optional(at->second.address);
}

std::unexpected<Error> Cluster::unreachable(const io::Endpoint& at, const io::IoError& why) const {
  if (!options_.advises_options) return fail(ErrorCode::kBrokerNotAvailable, why.message + ".");
  const bool is_bootstrap = std::ranges::find(options_.bootstrap, at) != options_.bootstrap.end();
  std::string what_to_do;
  switch (why.kind) {
    case io::IoError::Kind::kEnded:
    case io::IoError::Kind::kClosed:
      what_to_do =
          "The listener may require TLS or SASL: give its security.protocol in the file of --command-config. "
          "The broker may also have reached a connection limit";
      break;
    case io::IoError::Kind::kTls:
    case io::IoError::Kind::kSasl:
      what_to_do = "Check the client properties that --command-config names";
      break;
    default:
      what_to_do =
          is_bootstrap
              ? "Start a broker there, or name another one with --bootstrap-server. If it is "
                "still starting, /ready on its admin port (9404 by default) says what it waits for"
              : "The broker may be down. If it is running, set its advertised.listeners to an address "
                "that can be reached from here";
  }
  return fail(ErrorCode::kBrokerNotAvailable, fmt::format("{}. {}.", why.message, what_to_do));
}

std::unexpected<Error> Cluster::malformed(const Answer& answer, const std::string& why) {
  return fail(ErrorCode::kNetworkException,
              fmt::format("{} sent a malformed response to {} v{} ({}). Is it a Kafka broker?",
                          answer.from.text(), answer.api->name, answer.version, why));
}

Result<protocol::Decoder> Cluster::body_of(const Answer& answer) {
  protocol::Decoder in(answer.frame);
  in.i32();  // answers come in order
  if (protocol::response_header_version(*answer.api, answer.version) >= 1) in.skip_tagged_part();
  if (!in.ok()) return malformed(answer, "its header is truncated");
  return in;
}

Buffer Cluster::encode(const Question& question, int16_t version) {
  auto encoded =
      protocol::encode_request(*question.info, question.request, version, ++correlation_, options_.client_id);
  return encoded ? std::move(encoded->bytes) : Buffer{};
}

// ---- versions

Status Cluster::take_versions(const io::Endpoint& from, Buffer frame, int16_t asked) {
  auto versions = net::read_served_versions(std::move(frame), asked);
  if (!versions)
    return malformed({{}, &protocol::api_info(protocol::ApiVersionsRequest::kApiKey), asked, from},
                     versions.error().message);
  versions_.insert_or_assign(from.text(), std::move(*versions));
  lost_.erase(from.text());
  return {};
}

void Cluster::ask_versions(const std::vector<io::Endpoint>& with, int16_t version, Duration limit,
                           Failures& failures) {
  protocol::ApiVersionsRequest request;
  request.client_software_name = options_.client_id;
  request.client_software_version = options_.software_version;
  std::vector<Outgoing> batch;
  for (const io::Endpoint& at : with) {
    const Question question{at, &protocol::ApiVersionsRequest::kInfo, &request, {}};
    batch.push_back({at, encode(question, version), true, "ApiVersions"});
  }
  auto answers = wire_.exchange(std::move(batch), limit);
  for (size_t i = 0; i < answers.size(); ++i) {
    if (!answers[i]) mark_lost(with[i], answers[i].error());
    Status taken = answers[i] ? take_versions(with[i], std::move(*answers[i]), version)
                              : Status(unreachable(with[i], answers[i].error()));
    if (!taken) failures.insert_or_assign(with[i].text(), std::move(taken.error()));
  }
}

Cluster::Failures Cluster::negotiate(std::vector<io::Endpoint> with, Duration limit) {
  Failures failures;
  std::erase_if(with, [this](const io::Endpoint& at) {
    return versions_.contains(at.text()) && !lost_.contains(at.text());
  });
  if (with.empty()) return failures;
  ask_versions(with, net::kFirstApiVersions, limit, failures);
  // Those that are older are asked again in the newest version that they have: it may have features.
  std::map<int16_t, std::vector<io::Endpoint>> older;
  for (const io::Endpoint& at : with) {
    const auto versions = versions_.find(at.text());
    if (versions == versions_.end() || failures.contains(at.text())) continue;
    if (const auto version = net::older_api_versions(versions->second.message)) older[*version].push_back(at);
  }
  for (const auto& [version, at] : older) ask_versions(at, version, limit, failures);
  return failures;
}

Result<const BrokerVersions*> Cluster::versions_of(const io::Endpoint& at) {
  Failures failures = negotiate({at}, options_.timeout);
  if (!failures.empty()) return std::unexpected(std::move(failures.begin()->second));
  return &versions_.at(at.text());
}

Result<int16_t> Cluster::choose_version(const io::Endpoint& at, const ApiInfo& api,
                                        protocol::VersionRange ours) {
  ours.last = std::min(ours.last, api.last_stable);
  auto version = net::choose_version(versions_.at(at.text()).message, api, ours);
  if (!version) version.error().message = at.text() + " " + version.error().message;
  return version;
}

// ---- asking

std::vector<Result<Cluster::Answer>> Cluster::send(std::vector<Question> questions, Duration limit) {
  std::vector<Result<Answer>> out(questions.size(), Result<Answer>(Answer{}));
  std::vector<io::Endpoint> with;
  for (const Question& q : questions)
    if (q.to && std::ranges::find(with, *q.to) == with.end()) with.push_back(*q.to);
  const Failures failures = negotiate(std::move(with), limit);
  std::vector<Outgoing> batch;
  std::vector<size_t> index;  // of out, by batch
  for (size_t i = 0; i < questions.size(); ++i) {
    const Question& q = questions[i];
    if (!q.to) {
      out[i] =
          fail(ErrorCode::kBrokerNotAvailable,
               fmt::format("the broker id is unknown or fenced{}",
                           options_.advises_options ? "; `moldau cluster brokers` lists the brokers" : ""));
      continue;
    }
    if (const auto failed = failures.find(q.to->text()); failed != failures.end()) {
      out[i] = std::unexpected(failed->second);
      continue;
    }
    const ApiInfo* api = protocol::find_api(q.info->key);
    const auto version = choose_version(*q.to, *api, q.versions);
    if (!version) {
      out[i] = std::unexpected(version.error());
      continue;
    }
    out[i] = Answer{{}, api, *version, *q.to};
    batch.push_back({*q.to, encode(q, *version), q.answered,
                     api->key == protocol::JoinGroupRequest::kApiKey ? "JoinGroup (the group is rebalancing)"
                                                                     : api->name});
    index.push_back(i);
  }
  auto answers = wire_.exchange(std::move(batch), limit);
  for (size_t k = 0; k < answers.size(); ++k) {
    auto& result = out[index[k]];
    if (answers[k]) {
      result->frame = std::move(*answers[k]);
      continue;
    }
    const io::Endpoint from = result->from;
    mark_lost(from, answers[k].error());
    if (answers[k].error().kind == io::IoError::Kind::kFailed) {
      result = fail(ErrorCode::kRequestTimedOut,
                    fmt::format("{} ({}, {:g} s). Check that broker's log{}.", answers[k].error().message,
                                result->api->name, seconds(limit),
                                options_.advises_options ? ", or raise --timeout" : ""));
    } else {
      result = unreachable(from, answers[k].error());
    }
  }
  return out;
}

void Cluster::mark_lost(const io::Endpoint& at, const io::IoError& why) {
  lost_.insert_or_assign(at.text(), why.kind);
  if (reachable_ == at) reachable_.reset();
}

// The bootstrap servers, then the other known brokers. Those whose last request failed come last.
std::vector<io::Endpoint> Cluster::candidates() const {
  std::vector<io::Endpoint> out = options_.bootstrap;
  for (const auto& [id, broker] : brokers_)
    if (std::ranges::find(out, broker.address) == out.end()) out.push_back(broker.address);
  std::ranges::stable_partition(out, [this](const io::Endpoint& at) { return !lost_.contains(at.text()); });
  return out;
}

void Cluster::add_other_addresses(const io::Endpoint& at, std::vector<io::Endpoint>& endpoints) {
  const std::vector<std::string> addresses = wire_.addresses_of(at.host);
  if (addresses.size() < 2) return;
  for (const std::string& address : addresses) {
    io::Endpoint other{address, at.port};
    if (std::ranges::find(endpoints, other) == endpoints.end()) endpoints.push_back(std::move(other));
  }
}

Result<io::Endpoint> Cluster::reachable() {
  if (reachable_) return *reachable_;
  const Duration probe = std::min(kProbeTimeout, options_.timeout / 4);
  std::vector<io::Endpoint> all = candidates(), silent;
  Failures failures;
  for (size_t i = 0; i < all.size(); ++i) {
    const io::Endpoint at = all[i];
    Failures failed = negotiate({at}, probe);
    if (failed.empty()) return reachable_.emplace(at);
    failures.merge(failed);
    const auto lost = lost_.find(at.text());
    if (lost == lost_.end() || lost->second == io::IoError::Kind::kNotFound) continue;
    if (lost->second == io::IoError::Kind::kFailed) silent.push_back(at);
    add_other_addresses(at, all);  // a connection to a name stops at the first address that accepts it
  }
  const Failures still_failing = negotiate(silent, options_.timeout - probe);
  for (const io::Endpoint& at : silent)
    if (!still_failing.contains(at.text())) return reachable_.emplace(at);
  return std::unexpected(std::move(failures.at(all.front().text())));
}

Result<Cluster::Answer> Cluster::send_to_any(Question question) {
  for (std::optional<Retry> retry;;) {
    const Result<io::Endpoint> at = reachable();
    if (at) question.to = *at;
    Result<Answer> answer =
        at ? std::move(send({question}, options_.timeout).front()) : std::unexpected(at.error());
    // A command that has never reached a broker fails at once: its address is probably wrong.
    if (answer || versions_.empty()) return answer;
    const ErrorCode code = answer.error().code;
    if (code != ErrorCode::kBrokerNotAvailable && code != ErrorCode::kRequestTimedOut) return answer;
    if (at && !is_repeatable(question.info->key)) return answer;
    if (!retry) retry.emplace(*this);
    if (!retry->again(ErrorCode::kNetworkException, "any broker: " + answer.error().message)) return answer;
  }
}

Result<Reply<protocol::MetadataResponse>> Cluster::metadata(protocol::MetadataRequest request) {
  request.allow_auto_topic_creation = false;
  TRY_ASSIGN(auto reply, ask(request, {1, protocol::MetadataRequest::kVersions.last}));
  if (reply->error_code != 0) return std::unexpected(answer_error("metadata", reply->error_code));
  for (const auto& b : reply->brokers) {
    Broker broker{BrokerId(b.node_id), {std::string(b.host), static_cast<uint16_t>(b.port)}, {}};
    if (b.rack) broker.rack = std::string(*b.rack);
    brokers_.insert_or_assign(broker.id, std::move(broker));
  }
  controller_ = BrokerId(reply->controller_id);
  return reply;
}

Status Cluster::learn_brokers() {
  if (!brokers_.empty()) return {};
  TRY(metadata({}));  // of no topic
  return {};
}

Result<BrokerId> Cluster::coordinator(std::string_view group) {
  TRY(learn_brokers());
  protocol::FindCoordinatorRequest request;
  request.key = group;
  request.coordinator_keys = {group};
  for (Retry retry(*this);;) {
    TRY_ASSIGN(const auto reply, ask(request));
    auto code = static_cast<ErrorCode>(reply->error_code);
    auto message = reply->error_message;
    BrokerId id(reply->node_id);
    if (reply.version >= 4 && !reply->coordinators.empty()) {
      const auto& found = reply->coordinators.front();
      code = static_cast<ErrorCode>(found.error_code);
      message = found.error_message;
      id = BrokerId(found.node_id);
      if (code == ErrorCode::kNone) {
        const io::Endpoint at{std::string(found.host), static_cast<uint16_t>(found.port)};
        brokers_.insert_or_assign(id, Broker{id, at, {}});
      }
    }
    if (code == ErrorCode::kNone) return id;
    if (!retry.again(code, fmt::format("the coordinator of group {} ({})", group, error_name(code)))) {
      return std::unexpected(answer_error(fmt::format("the coordinator of group {}", group),
                                          static_cast<int16_t>(code), message));
    }
  }
}

bool Retry::again(ErrorCode error, std::string_view awaited) {
  if (!is_retriable(error) || error == ErrorCode::kBrokerNotAvailable) return false;
  constexpr Backoff kBackoff{std::chrono::milliseconds(20), std::chrono::milliseconds(500)};
  const auto pause = kBackoff.delay_before(until_, failures_++, cluster_.wire().now());
  if (!pause) return false;
  if (cluster_.wire().now() >= report_from_)
    cluster_.report_wait(awaited.empty() ? fmt::format("this error to pass: {}", error_name(error))
                                         : std::string(awaited));
  cluster_.wire().pause(*pause);
  return true;
}

Error answer_error(std::string_view subject, int16_t code, const std::optional<std::string_view>& message) {
  const auto error = static_cast<ErrorCode>(code);
  std::string text = fmt::format("{}: {}", subject, error_name(error));
  if (message && !message->empty()) text += fmt::format(": {}", *message);
  return {error, std::move(text)};
}

}  // namespace moldau::client
