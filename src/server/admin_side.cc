#include "server/admin_side.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "admin/process_metrics.h"
#include "admin/responses.h"
#include "base/metrics/prometheus_text.h"
#include "io/fan_out.h"

namespace moldau::server {
namespace {

constexpr Duration kLiveWithin = std::chrono::seconds(5);
constexpr Duration kReadinessInterval = std::chrono::milliseconds(100);

}  // namespace

AdminSide::AdminSide(io::Runtime& runtime, const NodeOptions& options, const NodeSecurity& security,
                     const NetworkGate& gate, metrics::Registry& registry, size_t descriptors)
    : runtime_(runtime),
      home_(runtime.control_lane()),
      options_(options),
      security_(security),
      gate_(gate),
      scraper_(registry, [this] { return describe_node(); }),
      port_(runtime, *this, descriptors),
      probes_(home_, runtime.pool(), options.node_id,
              static_cast<int32_t>(options.integer("min.insync.replicas"))) {
  metrics::add_process_metrics(registry, [this] {
    return metrics::NodeInfo{options_.version, parts_ ? parts_->cluster_id : "", parts_ && !shutting_down_};
  });
}

void AdminSide::listen(std::function<void(Status)> done) {
  if (!options_.admin_listener) return done({});
  publish_readiness();
  if (options_.is_admin_listener_default) port_.set_guard(std::bind_front(&AdminSide::refuse_stranger, this));
  port_.listen(security_.of_admin_port(), *options_.admin_listener, console_,
               [this, done = std::move(done)](const auto& bound) { done(on_bound(bound)); });
}

// Only in a container can other machines reach the default address.
std::optional<http::Response> AdminSide::refuse_stranger(const http::Request& request) const {
  const std::string& path = request.head.path;
  if (path == "/ready" || path == "/live" || path == "/replicas" ||
      authorizer::is_loopback_host(request.peer) || (gate_.admits(request.peer) && !gate_.has_logins()) ||
      (console_ && console_->serves(path) && options_.boolean("moldau.console.allow.remote")))
    return std::nullopt;
  return http::text_response(
      403, fmt::format("This node gives {} only /ready, /live and /replicas. To serve the rest to "
                       "everyone who reaches this port, set {}=:{}",
                       request.peer, kAdminListenerKey, options_.admin_listener->port));
}

Status AdminSide::on_bound(const io::IoResult<io::Endpoint>& bound) {
  if (bound) {
    bound_ = *bound;
    return {};
  }
  const std::string at = options_.admin_listener->text();
  if (!options_.is_admin_listener_default)
    return fail(
        ErrorCode::kInvalidConfig,
        fmt::format("{}: {}. Stop the process that uses the address, or set another address or `none`.",
                    kAdminListenerKey, bound.error().message));
  runtime_.logger().warn(
      "server",
      fmt::format("the admin port is off: {} is in use. Set {} to another address", at, kAdminListenerKey));
  return {};
}

void AdminSide::serve(Parts parts) {
  parts_.emplace(std::move(parts));
  publish_readiness();
  probes_.start({parts_->quorum, parts_->peers, [this] { return parts_->raft.leader().endpoint; },
                 [this] { return parts_->images.shared(home_); },
                 [this](std::function<void(health::TlsFailures)> done) {
                   handshakes_.run(tls_targets(), std::move(done));
                 },
                 std::bind_front(&admin::StorageService::survey, &parts_->storage)});
}

// This node is among them, because the others must be able to connect to it.
std::vector<tls::HandshakeProbe::Target> AdminSide::tls_targets() const {
  std::vector<tls::HandshakeProbe::Target> targets;
  const std::string& of_controllers = options_.controller_listener_names.front();
  if (io::Transport* transport = security_.tls_of(of_controllers))
    for (const auto& [id, voter] : parts_->raft.quorum().voters().nodes())
      for (const VoterEndpoint& at : voter.endpoints)
        if (at.listener == of_controllers) targets.push_back({id.value, transport, {at.host, at.port}});
  if (io::Transport* transport = security_.tls_of(options_.inter_broker_listener_name))
    parts_->images.shared(home_)->brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
      const RegisteredListener* at = broker.listener(options_.inter_broker_listener_name);
      if (at && !broker.fenced) targets.push_back({id.value, transport, {at->host, at->port}});
    });
  // A single node works without connecting to itself.
  if (std::ranges::all_of(targets,
                          [this](const auto& target) { return target.node == options_.node_id.value; }))
    targets.clear();
  return targets;
}

void AdminSide::begin_shutdown() {
  shutting_down_ = true;
  publish_readiness();
}

void AdminSide::stop(io::Task done) {
  port_.stop([this, done = std::move(done)]() mutable {
    probes_.stop();
    handshakes_.close();
    done();
  });
}

std::string AdminSide::why_not_ready() const {
  if (shutting_down_) return "is shutting down";
  if (parts_) return {};
  return starting_ ? starting_() : "is starting";
}

// No event reports that the start waits for something else, so this repeats until the node runs.
void AdminSide::publish_readiness() {
  readiness_timer_.cancel();
  if (console_ && !parts_ && !shutting_down_)
    readiness_timer_ = home_.after(kReadinessInterval, [this] { publish_readiness(); });
  const std::string reason = why_not_ready();
  const std::lock_guard lock(mutex_);
  if (reason.empty())
    images_ = &parts_->images;
  else
    images_ = fail(ErrorCode::kBrokerNotAvailable, "The node " + reason + ".");
}

Result<std::shared_ptr<const ClusterImage>> AdminSide::image() const {
  std::unique_lock lock(mutex_);
  TRY_ASSIGN(const LaneImages* images, Result<const LaneImages*>(images_));
  lock.unlock();
  return images->newest();
}

void AdminSide::handle(http::Request request, Done done) {
  const std::string_view path = request.head.path, query = request.head.query;
  ASSERT(home_.inside());
  if (path == "/metrics")
    return scraper_.scrape([done = std::move(done)](std::string text) mutable {
      done({200, std::string(metrics::PrometheusText::kContentType), std::move(text)});
    });
  if (path == "/ready") return answer_ready(std::move(done));
  if (path == "/live") return answer_live(std::move(done));
  if (path == "/replicas") return answer_replicas(std::move(done));
  if (path == "/health") return probes_.health(std::move(done));
  if (path == "/safe-to-stop") return probes_.safe_to_stop(query, std::move(done));
  if (path == "/controller") return answer_controller(std::move(done));
  if (path == "/controller/partition") return answer_partition(query, std::move(done));
  done(
      {404, "text/plain; charset=utf-8",
       std::string(console_ ? "the console is at /; the other " : "the ") +
           "routes are /metrics, /ready, /live, /replicas, /health, /safe-to-stop?broker=ID, /controller and "
           "/controller/partition?topic=T&partition=P\n"});
}

void AdminSide::answer_ready(Done done) const {
  const std::string reason = why_not_ready();
  if (!reason.empty()) return done(admin::failed_check("ready", "the node " + reason));
  done({204, {}, {}});
}

// Every lane has to run a task.
void AdminSide::answer_live(Done done) {
  struct Round {
    Done done;  // null once it has run
    io::Timer timer;
  };
  auto round = std::make_shared<Round>(std::move(done));
  round->timer = home_.after(kLiveWithin, [weak = std::weak_ptr(round)] {
    if (const auto alive = weak.lock())
      std::exchange(alive->done, nullptr)(admin::failed_check("live", "an event loop is blocked"));
  });
  io::fan_out(
      home_, runtime_.lanes(), [](size_t, io::Task finished) { finished(); },
      [round] {
        round->timer.cancel();
        if (round->done) std::exchange(round->done, nullptr)({204, {}, {}});
      });
}

// Counts in the metadata, so that it includes a replica whose disk has failed.
void AdminSide::answer_replicas(Done done) {
  if (const std::string reason = why_not_ready(); !reason.empty())
    return done(admin::error_response(503, "the node " + reason));
  answer_with(
      [image = parts_->images.shared(home_), id = options_.node_id] {
        int64_t count = 0;
        image->topics().for_each([&](const Uuid& /*topic_id*/, const TopicImage& topic) {
          topic.partitions.for_each([&](PartitionId /*index*/, const PartitionRegistration& partition) {
            count += partition.replicas.contains(id) ? 1 : 0;
          });
        });
        return std::to_string(count) + "\n";
      },
      std::move(done));
}

// ---- the controller

void AdminSide::answer_with(std::function<std::string()> text, Done done) {
  runtime_.pool().call(home_, std::move(text), [done = std::move(done)](std::string made) mutable {
    done(admin::json_response(200, std::move(made)));
  });
}

void AdminSide::answer_controller(Done done) {
  if (!parts_) return done(admin::error_response(503, "the node is starting"));
  auto status = parts_->controller ? parts_->controller->status() : std::nullopt;
  if (!status)
    return done(admin::json_response(200, standby_json(options_.node_id, parts_->quorum.leader(home_))));
  answer_with([status = std::move(*status),
               image = parts_->images.shared(home_)] { return status_json(status, *image); },
              std::move(done));
}

void AdminSide::answer_partition(std::string_view query, Done done) {
  if (!parts_) return done(admin::error_response(503, "the node is starting"));
  const std::string_view topic = http::query_value(query, "topic"),
                         number = http::query_value(query, "partition");
  PartitionId partition;
  const auto end = std::from_chars(number.data(), number.data() + number.size(), partition.value);
  if (topic.empty() || end.ec != std::errc() || end.ptr != number.data() + number.size())
    return done(admin::error_response(400, "give a topic and a partition: ?topic=orders&partition=0"));
  auto history = parts_->controller ? parts_->controller->history(topic, partition) : std::nullopt;
  if (!history)
    return done(admin::json_response(200, standby_json(options_.node_id, parts_->quorum.leader(home_))));
  if (!history->now && history->transitions.empty())
    return done(admin::error_response(404, "the partition does not exist and was not deleted recently"));
  answer_with([history = std::move(*history)] { return history_json(history); }, std::move(done));
}

metrics::Scrape AdminSide::describe_node() const {
  if (!parts_) return {options_.node_id};
  return {options_.node_id, parts_->images.shared(home_), parts_->quorum.leader(home_) == options_.node_id};
}

}  // namespace moldau::server
