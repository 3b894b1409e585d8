#include "sim/registry/registry_workload.h"

#include <fmt/format.h>

#include <deque>

#include "http/client/client.h"
#include "metadata/topic_names.h"
#include "sim/clients/topic_requests.h"
#include "sim/invariants/allowances.h"
#include "sim/registry/validated_producer.h"

namespace moldau::sim {
namespace {

constexpr int kRegistryClients = 3;
constexpr std::string_view kListingPath = "/schemas?deleted=true";

struct RegistryRequest {
  std::string method;
  std::string path;
  json::Value body = nullptr;
};

// Sends one request at a time, each to any broker.
class RegistryCaller {
 public:
  using Done = std::function<void(int status, const json::Value& body)>;  // status 0: no response

  explicit RegistryCaller(const ClientWorld& world)
      : world_(world), http_(world.lane, world.runtime.transport()) {}

  void send(const RegistryRequest& request, Done done) {
    http::ClientRequest sent{
        .to = {world_.brokers[world_.prng.below(world_.brokers.size())].host, kRegistryPort},
        .method = request.method,
        .target = request.path,
        .body = request.body.is_null() ? "" : json::serialize(request.body),
        .timeout = std::chrono::seconds(2)};
    request_ =
        http_.send(std::move(sent), [this, done = std::move(done)](const http::ClientResult& response) {
          const int status = response ? response->status : 0;
          json::Value body = response ? json::parse(response->body).value_or(nullptr) : nullptr;
          timer_ = world_.lane.after(std::chrono::milliseconds(world_.prng.below(80)),
                                     [done, status, body = std::move(body)] { done(status, body); });
        });
  }
  void stop() {
    request_.reset();
    timer_.cancel();
  }

 private:
  const ClientWorld& world_;
  http::Client http_;
  std::shared_ptr<void> request_;
  io::Timer timer_;
};

class RegistryWorkload final : public Workload {
 public:
  RegistryWorkload(ClusterWorld& cluster, const ClientWorld& clients)
      : cluster_(cluster), world_(clients), admin_(clients), ledger_(clients.report) {
    for (int i = 0; i < kRegistryClients; ++i) callers_.emplace_back(clients);
  }

  // Mostly the brokers take over a topic that is compacted soon. Otherwise the first request creates it.
  void start() override {
    const auto run_all = [this] {
      for (RegistryCaller& caller : callers_) step(caller);
      producer_.start();
    };
    if (world_.prng.chance(20)) return run_all();
    if (cluster_.plan().quorum_acks) configs_["quorum.required.acks"] = "2";
    ensure_topic(admin_, {kSchemasTopic, 1, 3, configs_}, run_all);
  }

  std::vector<ProgressGoal> progress_goals() const override {
    return {{"schemas", 2, [this] { return registrations_; }, true},
            {"validated records", 2, [this] { return producer_.accepted(); }, true}};
  }

  void finish(const RunUntil& run_until) override {
    run_until_ = &run_until;
    is_ending_ = true;
    producer_.stop();
    if (!run_until([this] { return stopped_callers_ == kRegistryClients; }))
      return stalled("its clients do not end");
    erase_the_highest_id();
    const json::Value before = insist({"GET", std::string(kListingPath)});
    if (!world_.report.clean()) return;
    ledger_.on_listing(before, ledger_.kept_ids().size());
    replace_the_leader();
    const json::Value after = insist({"GET", std::string(kListingPath)});
    if (world_.report.clean() && after != before)
      world_.report.violate("registry: replay",
                            json::serialize(before) + " has become " + json::serialize(after));
    register_for_good(std::string(kKeptSubject), ++last_number_ + 1'000'000);
    for (RegistryCaller& caller : callers_) caller.stop();
  }

 private:
  uint64_t below(uint64_t limit) const { return world_.prng.below(limit); }

  // The numbers come from a small window, so that several clients register the same schema at once.
  RegistryRequest draw_registration(const std::string& subject) {
    if (below(4) == 0) ++last_number_;
    json::Object body{{"schema", numbered_schema(last_number_ + static_cast<int>(below(2)),
                                                 subject != kKeptSubject && below(2) == 0)}};
    if (subject == "user")
      body["references"] =
          json::Array{json::Object{{"name", "library"}, {"subject", "library"}, {"version", 1 + below(3)}}};
    return {"POST", "/subjects/" + subject + "/versions", std::move(body)};
  }

  void step(RegistryCaller& caller) {
    if (is_ending_) return void(++stopped_callers_);
    const uint64_t kind = below(100);
    const std::string subject = std::array{"library", "user", "other"}.at(below(3));
    if (kind < 55) return add_version(caller, kind < 20 ? std::string(kKeptSubject) : subject);
    kind < 80 ? remove(caller, subject) : look_up(caller);
  }

  void add_version(RegistryCaller& caller, const std::string& subject) {
    const RegistryRequest request = draw_registration(subject);
    send(caller, request, [this, subject, request](int status, const json::Value& response) {
      if (status != 200) return;
      ++registrations_;
      ledger_.on_registered(subject, request.body, response);
    });
  }

  void remove(RegistryCaller& caller, const std::string& subject) {
    const std::string version = below(2) == 0 ? "" : fmt::format("/versions/{}", 1 + below(3));
    send(caller, {"DELETE", fmt::format("/subjects/{}{}?permanent={}", subject, version, below(2) == 0)},
         [this](int status, const json::Value& response) {
           if (status == 200) world_.rare.met("registry: a deletion");
           if (json::serialize(response).contains("42206"))
             world_.rare.met("registry: a reference prevents a deletion");
         });
  }

  void look_up(RegistryCaller& caller) {
    const std::vector<int32_t>& kept = ledger_.kept_ids();
    if (below(2) == 0 || kept.empty())
      return send(caller, {"GET", std::string(kListingPath)},
                  [this, known = kept.size()](int status, const json::Value& versions) {
                    if (status == 200) ledger_.on_listing(versions, known);
                  });
    const int32_t id = below(2) == 0 ? kept.back() : kept[below(kept.size())];
    send(caller, {"GET", fmt::format("/schemas/ids/{}", id)},
         [this, id](int status, const json::Value& found) {
           if (status == 200 || status == 404) ledger_.on_lookup(id, status == 200 ? &found : nullptr);
         });
  }

  void send(RegistryCaller& caller, const RegistryRequest& request, RegistryCaller::Done check) {
    caller.send(request, [this, &caller, check = std::move(check)](int status, const json::Value& body) {
      check(status, body);
      if (json::serialize(body).contains("schema resume")) return resume(caller, body);
      step(caller);
    });
  }

  void excuse_suspension(const json::Value& refusal) {
    const auto& met = world_.rare.counts();
    const bool has_lost_bytes = met.contains("damage: a partition") ||
                                std::ranges::any_of(cluster_.nodes(), [](const ClusterWorld::Node& node) {
                                  return node.lost_disks > 0;
                                });
    const auto crashed_brokers = std::ranges::count_if(
        cluster_.nodes(), [](const ClusterWorld::Node& node) { return node.is_broker && node.has_crashed; });
    if (met.contains("recovery: a new quorum") || (has_lost_bytes && crashed_brokers >= 2))
      return allow(world_.rare, Allowance::kSuspendedRegistry);
    world_.report.violate("registry: liveness", json::serialize(refusal));
  }

  RegistryRequest resumption() const {
    return {"PUT", "/moldau/next-id", json::Object{{"nextId", ledger_.highest_id() + 1000}}};
  }

  // As the operator.
  void resume(RegistryCaller& caller, const json::Value& refusal) {
    excuse_suspension(refusal);
    caller.send(resumption(), [this, &caller](int /*status*/, const json::Value& /*body*/) { step(caller); });
  }

  // ---- after the faults

  void stalled(std::string_view what) {
    if (world_.report.clean())
      world_.report.violate("liveness", fmt::format("all has healed, and the registry fails: {}", what));
  }

  // Repeats the request until it gets a status below 500.
  json::Value insist(const RegistryRequest& request) {
    std::optional<json::Value> result;
    json::Value last;
    std::function<void()> attempt = [&] {
      callers_.front().send(request, [&](int status, const json::Value& body) {
        last = body;
        if (json::serialize(body).contains("schema resume")) {
          excuse_suspension(body);
          return callers_.front().send(resumption(),
                                       [&](int /*status*/, const json::Value& /*body*/) { attempt(); });
        }
        if (status == 0 || status >= 500) return attempt();
        result = body;
      });
    };
    if (!world_.report.clean()) return nullptr;
    world_.lane.post(attempt);
    if (!(*run_until_)([&] { return result.has_value(); }))
      stalled(request.path + ": " + json::serialize(last));
    callers_.front().stop();
    return result.value_or(nullptr);
  }

  void register_for_good(const std::string& subject, int number) {
    const RegistryRequest request{"POST", "/subjects/" + subject + "/versions",
                                  json::Object{{"schema", numbered_schema(number, false)}}};
    const json::Value response = insist(request);
    if (json::find(&response, "id")) return ledger_.on_registered(subject, request.body, response);
    stalled(json::serialize(response));
  }

  // Further writes roll the log, until compaction has removed the schema and its tombstone.
  void erase_the_highest_id() {
    register_for_good("last", 2'000'000);
    insist({"DELETE", "/subjects/last"});
    insist({"DELETE", "/subjects/last?permanent=true"});
    for (const Instant until = world_.lane.clock().now() + std::chrono::seconds(4);
         world_.report.clean() && world_.lane.clock().now() < until;)
      insist({"PUT", "/config/unused", json::Object{{"compatibility", "FULL"}}});
  }

  void replace_the_leader() {
    const TopicImage* topic = cluster_.invariants().image()->topic(kSchemasTopic);
    ClusterWorld::Node* leader =
        topic ? cluster_.by_id(topic->partition(PartitionId(0))->leader.value) : nullptr;
    if (!leader || !world_.report.clean()) return;
    cluster_.stop_cleanly(*leader);
    if (!(*run_until_)([this] {
          cluster_.revive();
          return cluster_.is_settled();
        }))
      stalled("its leader does not return");
  }

  ClusterWorld& cluster_;
  const ClientWorld& world_;
  RoutingClient admin_;
  RegistryLedger ledger_;
  ValidatedProducer producer_{world_, ledger_};
  std::deque<RegistryCaller> callers_;
  std::map<std::string, std::string> configs_{{"cleanup.policy", "compact"},
                                              {"min.insync.replicas", "2"},
                                              {"internal.segment.bytes", "3000"},
                                              {"delete.retention.ms", "100"},
                                              {"min.cleanable.dirty.ratio", "0.01"}};
  const RunUntil* run_until_ = nullptr;  // during finish()
  int64_t registrations_ = 0;
  int last_number_ = 0;
  int stopped_callers_ = 0;
  bool is_ending_ = false;
};

}  // namespace

std::unique_ptr<Workload> make_registry_workload(ClusterWorld& cluster, const ClientWorld& clients) {
  return std::make_unique<RegistryWorkload>(cluster, clients);
}

}  // namespace moldau::sim
