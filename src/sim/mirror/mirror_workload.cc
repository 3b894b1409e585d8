#include "sim/mirror/mirror_workload.h"

#include <fmt/format.h>

#include <list>

#include "mirror/settings.h"
#include "mirror/topic_mark.h"
#include "protocol/messages/alter_mirror.h"
#include "sim/clients/partition_tail.h"
#include "sim/cluster/fault_limits.h"
#include "sim/compaction/keyed_producer.h"

namespace moldau::sim {
namespace {

constexpr const char* kSourceClusterId = "dGhlLW90aGVyLWNsdXN0ZQ";

// The producers of the topic in one cluster, and what a consumer finds there.
struct MirrorSide {
  MirrorSide(const ClientWorld& of, std::string_view topic, int64_t first_key) : clients(of) {
    for (const bool transactional : {false, true})
      producers.emplace_back(clients, ledger, transactional, topic, first_key);
  }

  void start() {
    if (!std::exchange(has_started, true)) std::ranges::for_each(producers, &KeyedProducer::start);
  }
  bool stop() {
    std::ranges::for_each(producers, &KeyedProducer::stop);
    return std::ranges::all_of(producers, &KeyedProducer::stopped);
  }
  void read(std::string_view topic) {
    tail.emplace(clients, Destination{Destination::Kind::kPartition, std::string(topic)}, true,
                 [this](const RecordView& record) {
                   records[record.offset.value] = {std::string(as_text(record.key.value_or(Bytes()))),
                                                   record.value.transform([](Bytes value) {
                                                     return std::stoul(std::string(as_text(value)));
                                                   })};
                 });
  }
  bool has_read(int64_t end) const { return tail && tail->position() >= end; }

  const ClientWorld& clients;
  KeyLedger ledger;
  std::list<KeyedProducer> producers;
  bool has_started = false;
  std::optional<PartitionTail> tail;
  std::map<int64_t, std::pair<std::string, std::optional<size_t>>> records;
};

SimNode& add_source_node(SimWorld& world) {
  config::Properties properties = single_node_properties(kMirrorSource);
  properties["log.flush.interval.messages"] = properties["transaction.state.log.num.partitions"] = "1";
  properties["log.cleaner.backoff.ms"] = properties["log.initial.task.delay.ms"] = "500";
  properties["log.message.timestamp.after.max.ms"] = std::to_string(INT64_MAX);
  return world.add_node(kMirrorSource,
                        [properties](io::Runtime& runtime) {
                          return std::make_unique<NodeProcess>(runtime, properties, kSourceClusterId);
                        },
                        {.lanes = 1});
}

class MirrorWorkload final : public Workload {
 public:
  MirrorWorkload(ClusterWorld& cluster, const ClientWorld& clients,
                 const std::map<std::string, std::string>& topic_configs)
      : cluster_(cluster), clients_(clients), machine_(add_source_node(cluster.world())) {
    for (const auto& [key, value] : topic_configs)
      settings_[std::string(mirror::kTopicConfigPrefix) + key] = value;
    settings_[std::string(mirror::kSourceClusterId)] = kSourceClusterId;
    settings_[std::string(mirror::kReplicationFactor)] = std::to_string(cluster.plan().replicas);
    if (is_compacted_)
      source_configs_.insert({{"cleanup.policy", "compact"},
                              {"segment.ms", "500"},
                              {"min.cleanable.dirty.ratio", "0.01"},
                              {"delete.retention.ms", "100000000000000"}});
  }

  void start() override {
    ensure_topic(source_admin_, {topic_, 1, 1, source_configs_}, [this] {
      source_.start();
      ensure_feature(admin_, kMirrorFeature, 1, [this] { step(); });
    });
  }
  void begin_faults() override { disturbs_ = true; }
  void calm_down() override { disturbs_ = awaits_absence_ = false; }
  std::vector<ProgressGoal> progress_goals() const override { return {}; }

  void finish(const RunUntil& run_until) override {
    const auto await = [&](std::string_view what, const std::function<bool()>& holds) {
      if (!run_until(holds)) violate("liveness", fmt::format("all has healed, and {} never comes", what));
      return cluster_.report().clean();
    };
    const auto has_written = [](const KeyedProducer& producer) { return producer.committed() > 0; };
    stop_at_ = {};
    if (!await("a write after the mirror's stop",
               [&] { return std::ranges::all_of(local_.producers, has_written); }) ||
        !await("the end of the producers", [&] { return local_.stop() && source_.stop(); }))
      return;
    clients_.lane.post([this] { source_.read(topic_), local_.read(topic_); });
    if (await("the end of the topic",
              [&] { return source_.has_read(seal_.stop.value) && local_.has_read(local_end()); }))
      check();
  }

 private:
  void violate(std::string_view rule, const std::string& text) {
    if (cluster_.report().clean()) cluster_.report().violate(rule, fmt::format("{}-0: {}", topic_, text));
  }

  int64_t local_end() {
    const PartitionLedger* ledger = cluster_.invariants().find(topic_, 0);
    return ledger ? ledger->committed_end() : 0;
  }

  void step_later() {
    admin_.pause(600, [this] { step(); });
  }

  void command(std::string_view action) {
    protocol::AlterMirrorRequest request{.name = kMirrorSource, .action = action};
    for (const auto& [key, value] : settings_) request.settings.push_back({key, value});
    admin_.send({}, request, 0, [this](const protocol::AlterMirrorResponse* /*response*/) { step_later(); });
  }

  // A mirror that is created meanwhile gets a placeholder.
  void take_broker_away() {
    ClusterWorld::Node& node = cluster_.nodes()[clients_.prng.below(cluster_.nodes().size())];
    if (!disturbs_ || !node.is_broker || !node.running() || !may_die(cluster_)) return;
    awaits_absence_ = false;
    cluster_.crash(node, Crash::kProcessKill);
    cluster_.world().after(from_ms(clients_.prng.between(3000, 8000)),
                           [&cluster = cluster_, &node, losses = node.machine->disk().power_losses()] {
                             // An outage decides itself which nodes return.
                             if (node.machine->disk().power_losses() == losses) cluster.start(node);
                           });
  }

  void count_placeholders() {
    const TopicImage* topic = cluster_.invariants().image()->topic(topic_);
    const PartitionRegistration* partition = topic ? topic->partition(PartitionId(0)) : nullptr;
    const bool has = partition && partition->replicas.contains(BrokerId(-1));
    if (std::exchange(has_placeholder_, has) && !has && local_end() > 0)
      clients_.rare.met("mirror: a broker filled the placeholder of a copy with records");
  }

  void step() {
    Prng& prng = clients_.prng;
    if (!machine_.running())
      cluster_.world().start(machine_);
    else if (disturbs_ && prng.chance(5))
      cluster_.world().crash(machine_, prng.chance(70) ? Crash::kProcessKill : Crash::kPowerLoss);
    if (awaits_absence_) {
      take_broker_away();
      return step_later();
    }
    count_placeholders();
    const auto mark = mirror::TopicMark::read(*cluster_.invariants().image(), topic_);
    if (!mark) return ensure_feature(admin_, kMirrorFeature, 1, [this] { command("create"); });
    if (const std::string_view failure = mark->failure(PartitionId(0)); !failure.empty() && !is_stopping_)
      violate("no false failure", std::string(failure));
    if (const auto seal = mark->seal(PartitionId(0))) {
      if (!local_.has_started) clients_.rare.met("mirror: it has stopped");
      seal_ = *seal;
      source_.stop();
      local_.start();
      return step_later();
    }
    const bool is_due = cluster_.world().now() >= stop_at_;
    is_stopping_ |= is_due && !is_planned_;
    if (is_stopping_) return command("stop");
    if (mark->state == mirror::State::kPaused) return command("resume");
    if (is_due && source_.stop()) return await_equal_ends();
    disturbs_&& prng.chance(3) ? command("pause") : step_later();
  }

  void await_equal_ends() {
    source_admin_.send({Destination::Kind::kBroker, kMirrorSource}, read_committed_request(topic_, 0, 0, 1),
                       12, [this](const protocol::FetchResponse* response) {
                         if (response && !response->responses.empty()) {
                           const auto& ends = response->responses[0].partitions.at(0);
                           is_stopping_ = ends.error_code == 0 &&
                                          ends.last_stable_offset == ends.high_watermark &&
                                          ends.high_watermark == local_end();
                         }
                         step_later();
                       });
  }

  void check() {
    KeyLedger::Table copied, own;
    for (const auto& [offset, record] : local_.records) {
      const bool is_copied = offset < seal_.stop.value;
      const std::optional<size_t>& write = (is_copied ? copied : own)[record.first] = record.second;
      if (const auto fault = write ? (is_copied ? source_ : local_).ledger.check_read(*write) : std::nullopt)
        violate(fault->rule, fault->text);
    }
    if (const auto fault = local_.ledger.check_table(own, 0)) violate(fault->rule, fault->text);
    if (const auto fault = is_planned_ ? source_.ledger.check_table(copied, 0) : std::nullopt)
      violate(fault->rule, fault->text);
    if (seal_.aborted() > 0) clients_.rare.met("mirror: the stop aborted a transaction");
    if (!is_compacted_) compare_records();
  }

  void compare_records() {
    for (MirrorSide* side : {&source_, &local_})
      side->records.erase(side->records.lower_bound(seal_.stop.value), side->records.end());
    const auto is_transactional = [](const auto& entry) {
      return entry.second.first.starts_with("transactional");
    };
    int64_t last_decided = -1;
    for (const auto& entry : local_.records)
      if (is_transactional(entry)) last_decided = entry.first;
    if (seal_.aborted() > 0)
      std::erase_if(source_.records,
                    [&](const auto& entry) { return is_transactional(entry) && entry.first > last_decided; });
    if (source_.records != local_.records)
      violate("equal copy", fmt::format("below offset {}, the source has {} records, and the copy {}",
                                        seal_.stop.value, source_.records.size(), local_.records.size()));
  }

  ClusterWorld& cluster_;
  const ClientWorld& clients_;
  SimNode& machine_;
  const ClientWorld source_clients_{clients_.runtime,
                                    clients_.lane,
                                    clients_.prng,
                                    {{kMirrorSource, 9092}},
                                    clients_.report,
                                    clients_.rare,
                                    clients_.was_well,
                                    clients_.has_lost_records,
                                    clients_.may_have_forgotten};
  const bool is_compacted_ = cluster_.plan().compaction;
  const bool is_planned_ = is_compacted_ || clients_.prng.chance(30);
  const std::string_view topic_ = is_compacted_ ? "keyed-copy" : "copy";
  Instant stop_at_ = cluster_.world().now() + from_ms(clients_.prng.between(2000, 14'000));
  std::map<std::string, std::string> settings_, source_configs_{{"retention.ms", "-1"}};
  MirrorSide source_{source_clients_, topic_, 0}, local_{clients_, topic_, 1'000'000};
  RoutingClient admin_{clients_}, source_admin_{source_clients_};
  bool awaits_absence_ = cluster_.plan().under_replicated && clients_.prng.chance(70);
  bool disturbs_ = false, is_stopping_ = false, has_placeholder_ = false;
  mirror::Seal seal_;
};

}  // namespace

std::unique_ptr<Workload> make_mirror_workload(ClusterWorld& cluster, const ClientWorld& clients,
                                               const std::map<std::string, std::string>& topic_configs) {
  return std::make_unique<MirrorWorkload>(cluster, clients, topic_configs);
}

}  // namespace moldau::sim
