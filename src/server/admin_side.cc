#include "server/admin_side.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "admin/metrics_text.h"
#include "admin/process_sample.h"
#include "admin/responses.h"
#include "api/authorization.h"
#include "base/metrics/prometheus_text.h"
#include "io/fan_out.h"
#include "io/stall_watch.h"

namespace moldau::server {
namespace {

constexpr Duration kLiveWithin = std::chrono::seconds(5);
constexpr int64_t kLateTransactionMarginMs = 300'000;  // as in Kafka

}  // namespace

// One look at the node. Each lane writes its own part.
struct AdminSide::Collection {
  admin::NodeSample sample;
  std::vector<std::vector<std::shared_ptr<Partition>>> partitions;  // by lane
  Instant at;
  std::string text;
  std::string group_text;
};

AdminSide::AdminSide(io::Runtime& runtime, const NodeOptions& options, const NodeSecurity& security,
                     size_t descriptors)
    : runtime_(runtime),
      home_(runtime.control_lane()),
      options_(options),
      security_(security),
      start_time_s_(static_cast<double>(runtime.clock().wall_ms()) / 1000),
      sampled_at_(runtime.clock().now()),
      server_(home_, {.max_connections = std::min(descriptors, http::ServerOptions().max_connections)}),
      probes_(home_, runtime.pool(), options.node_id,
              static_cast<int32_t>(options.integer("min.insync.replicas"))) {
  server_.add(*this, http::Traffic::kMonitoring);
}

AdminSide::~AdminSide() = default;

Status AdminSide::listen() {
  if (!options_.admin_listener) return {};
  auto bound = server_.listen(security_.of_admin_port(), *options_.admin_listener);
  if (bound) {
    bound_ = *bound;
    return {};
  }
  const std::string at = options_.admin_listener->text();
  if (options_.is_set(kAdminListenerKey))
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
  probes_.start({parts_->quorum, parts_->peers, [this] { return parts_->raft.leader().endpoint; },
                 [this] { return parts_->images.shared(home_); },
                 [this](std::function<void(health::TlsFailures)> done) {
                   handshakes_.run(tls_targets(), std::move(done));
                 }});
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

void AdminSide::close() {
  probes_.stop();
  handshakes_.close();
  server_.close();
  if (console_) console_->close();
}

void AdminSide::serve_console(http::Handler& console) {
  console_ = &console;
  server_.add(console, http::Traffic::kApplication);
}

Result<std::shared_ptr<const ClusterImage>> AdminSide::image() const {
  if (shutting_down_) return fail(ErrorCode::kBrokerNotAvailable, "The node is shutting down.");
  if (!parts_)
    return fail(ErrorCode::kBrokerNotAvailable,
                "The node " + (starting_ ? starting_() : "is starting") + ".");
  return parts_->images.shared(home_);
}

void AdminSide::handle(http::Request request, Done done) {
  const std::string_view path = request.head.path, query = request.head.query;
  ASSERT(home_.inside());
  if (path == "/metrics") return scrape(std::move(done));
  if (path == "/ready") return answer_ready(std::move(done));
  if (path == "/live") return answer_live(std::move(done));
  if (path == "/health") return probes_.health(std::move(done));
  if (path == "/safe-to-stop") return probes_.safe_to_stop(query, std::move(done));
  if (path == "/controller") return answer_controller(std::move(done));
  if (path == "/controller/partition") return answer_partition(query, std::move(done));
  done({404, "text/plain; charset=utf-8",
        std::string(console_ ? "the console is at /; the other " : "the ") +
            "routes are /metrics, /ready, /live, /health, /safe-to-stop?broker=ID, /controller and "
            "/controller/partition?topic=T&partition=P\n"});
}

void AdminSide::answer_ready(Done done) const {
  if (shutting_down_) return done(admin::failed_check("ready", "the node is shutting down"));
  if (!parts_)
    return done(admin::failed_check("ready", "the node " + (starting_ ? starting_() : "is starting")));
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

// ---- metrics

admin::NodeSample AdminSide::sample_control_lane() const {
  admin::NodeSample sample;
  sample.node_id = options_.node_id;
  sample.version = options_.version;
  sample.start_time_s = start_time_s_;
  sample.running = parts_.has_value() && !shutting_down_;
  sample.min_insync_replicas = static_cast<int32_t>(options_.integer("min.insync.replicas"));
  sample.certificate_expiries = security_.certificate_expiries();
  const io::StallWatch* watch = runtime_.stall_watch();
  for (size_t lane = 0; watch && lane < watch->lanes(); ++lane) {
    sample.stalls.push_back({watch->is_stalled(lane), watch->stalls(lane)});
    sample.without_lanes |= watch->is_stalled(lane);
  }
  if (!parts_) return sample;
  sample.cluster_id = parts_->cluster_id;
  sample.quorum_leader = parts_->quorum.leader(home_);
  sample.raft = parts_->raft.sample();
  sample.image = parts_->images.shared(home_);
  if (parts_->controller) sample.log_end_elections = parts_->controller->log_end_elections();
  if (const auto found = parts_->controller ? parts_->controller->vacancies() : std::nullopt)
    sample.vacancies = {found->partitions, found->vacancies, found->catching_up, found->filled};
  if (parts_->broker) {
    sample.offline_directories = parts_->broker->directories().offline();
    sample.offline_replicas = parts_->broker->assignment().offline();
  }
  return sample;
}

void AdminSide::scrape(Done done) {
  admin::NodeSample sample = sample_control_lane();
  if (sample.without_lanes) {  // a collection that is under way waits for the stalled lane
    return runtime_.pool().call(
        home_,
        [&files = runtime_.files(), sample = std::move(sample)]() mutable {
          sample.process = admin::sample_process(files);
          return admin::metrics_text(sample, {});
        },
        [done = std::move(done)](std::string text) mutable {
          done({200, std::string(metrics::PrometheusText::kContentType), std::move(text)});
        });
  }
  waiting_.push_back(std::move(done));
  if (collecting_) return;
  collecting_ = std::make_shared<Collection>();
  collecting_->sample = std::move(sample);
  if (!parts_) return render(collecting_);
  const size_t lanes = runtime_.lanes().size();
  collecting_->sample.lanes.resize(runtime_.all_lanes().size());
  if (collecting_->sample.lanes.size() > lanes) sample_requests(lanes, collecting_->sample.lanes.back());
  collecting_->partitions.resize(lanes);
  // A lane may be blocked but not reported yet. Once it is, the scrapes that wait for it are answered without the lanes.
  std::vector<io::Task> end_watches;
  io::StallWatch* watch = runtime_.stall_watch();
  for (size_t lane = 0; watch && lane < lanes; ++lane) {
    end_watches.push_back(watch->or_when_stalled(lane, [this, watch, lane] {
      if (!watch->is_stalled(lane)) return;
      for (Done& waiting : std::exchange(waiting_, {})) scrape(std::move(waiting));
    }));
  }
  io::fan_out(
      home_, runtime_.lanes(),
      [this, collection = collecting_](size_t lane, io::Task finished) {
        sample_lane(collection, lane, std::move(finished));
      },
      [this, end_watches = std::move(end_watches)]() mutable {
        for (io::Task& end : end_watches) end();
        if (waiting_.empty()) return collecting_.reset();  // a stall has outdated it
        sample_groups();
      });
}

void AdminSide::sample_groups() {
  if (!parts_->broker) return render(collecting_);
  parts_->broker->group_lag().collect(home_, [this](std::string text) {
    collecting_->group_text = std::move(text);
    render(collecting_);
  });
}

void AdminSide::sample_requests(size_t lane, admin::LaneSample& into) const {
  parts_->clients.sample(lane, into);
  if (parts_->authorization) into.denials = parts_->authorization->denials(lane);
}

void AdminSide::sample_lane(const std::shared_ptr<Collection>& collection, size_t lane, io::Task finished) {
  admin::LaneSample& sample = collection->sample.lanes[lane];
  sample_requests(lane, sample);
  metrics::FetchCounters& fetched = parts_->fetch_counters[lane];
  fetched.keep_only([&](const Uuid& id) { return collection->sample.image->topic(id) != nullptr; });
  sample.fetched = fetched.total();
  sample.fetched_by_topic = fetched.by_topic();
  auto& list = collection->partitions[lane];
  if (parts_->broker) {
    PartitionLane& partitions = parts_->broker->partitions().lane(lane);
    sample.produced = partitions.host()->traffic;
    sample.transactions = parts_->broker->transactions().counts(lane);
    list.reserve(partitions.size());
    partitions.for_each([&](const std::shared_ptr<Partition>& partition) { list.push_back(partition); });
  }
  sample.partitions.reserve(list.size());
  slice(collection, lane, 0, std::move(finished));
}

void AdminSide::slice(const std::shared_ptr<Collection>& collection, size_t lane, size_t from,
                      io::Task finished) {
  auto& list = collection->partitions[lane];
  auto& samples = collection->sample.lanes[lane].partitions;
  const size_t to = std::min(list.size(), from + kSlice);
  const WallMs late_before = runtime_.lanes()[lane]->clock().wall_ms() -
                             options_.integer("transaction.max.timeout.ms") - kLateTransactionMarginMs;
  for (size_t i = from; i < to; ++i) {
    Partition& partition = *list[i];
    if (!partition.has_log()) continue;  // it went meanwhile
    const Log& log = partition.log();
    samples.push_back({partition.identity().id, log.log_start(), log.log_end(), partition.high_watermark(),
                       log.size(), partition.traffic(), static_cast<int64_t>(partition.waiting_acks())});
    samples.back().unstable = partition.high_watermark() - log.last_stable_offset(partition.high_watermark());
    samples.back().held_removals = partition.held_removals();
    samples.back().has_late_transaction =
        partition.leads() && log.producers().oldest_transaction_seen_ms().value_or(late_before) < late_before;
    if (!partition.leader() || !partition.leader()->uses_quorum()) continue;
    for (const FollowerState& follower : partition.leader()->followers())
      if (follower.verified) samples.back().followers.emplace_back(follower.id, follower.log_end);
  }
  if (to < list.size())
    return runtime_.lanes()[lane]->post(
        [this, collection, lane, to, finished = std::move(finished)]() mutable {
          slice(collection, lane, to, std::move(finished));
        });
  list.clear();  // on its lane: one may be the last to hold a partition
  finished();
}

// The first time since the process began, about.
void AdminSide::note_idle(Collection& collection) {
  if (!collection.sample.process.cpu_seconds) return;
  const double used = *collection.sample.process.cpu_seconds - cpu_seconds_;
  const double passed = std::chrono::duration<double>(collection.at - sampled_at_).count();
  const double lanes = static_cast<double>(runtime_.lanes().size());
  if (passed > 0) collection.sample.idle = std::clamp(1 - used / (passed * lanes), 0.0, 1.0);
  cpu_seconds_ += used;
  sampled_at_ = collection.at;
}

void AdminSide::render(const std::shared_ptr<Collection>& collection) {
  collection->at = home_.clock().now();
  if (parts_) collection->sample.throttles = parts_->clients.quotas().sample();
  runtime_.pool().run(
      home_,
      [this, collection] {
        collection->sample.process = admin::sample_process(runtime_.files());
        note_idle(*collection);
        requests_.update(collection->sample.lanes, collection->at);
        collection->text = admin::metrics_text(collection->sample, requests_) + collection->group_text;
        collection->sample.lanes.clear();
      },
      [this, collection] {
        collecting_.reset();
        auto waiting = std::exchange(waiting_, {});
        for (size_t i = 0; i < waiting.size(); ++i) {
          const bool last = i + 1 == waiting.size();
          waiting[i]({200, std::string(metrics::PrometheusText::kContentType),
                      last ? std::move(collection->text) : collection->text});
        }
      });
}

}  // namespace moldau::server
