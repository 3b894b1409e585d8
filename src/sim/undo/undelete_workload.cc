#include "sim/undo/undelete_workload.h"

#include <fmt/format.h>

#include <list>

#include "client/groups.h"
#include "operations/admin/topic_changes.h"
#include "operations/undelete/deleted_topics.h"
#include "protocol/messages/offset_commit.h"
#include "sim/clients/partition_tail.h"
#include "sim/clients/script_wire.h"
#include "sim/compaction/keyed_producer.h"

namespace moldau::sim {
namespace {

constexpr const char* kUndeletedTopic = "undeleted";
constexpr const char* kUndeletedGroup = "undeleted-group";

class UndeleteWorkload final : public Workload {
 public:
  UndeleteWorkload(ClusterWorld& cluster, const ClientWorld& clients,
                   std::map<std::string, std::string> topic_configs)
      : cluster_(cluster), clients_(clients), configs_(std::move(topic_configs)) {
    for (const bool transactional : {false, true})
      producers_.emplace_back(clients, ledger_, transactional, kUndeletedTopic);
  }

  void start() override {
    ensure_topic(admin_, {kUndeletedTopic, 1, static_cast<int16_t>(cluster_.plan().replicas), configs_},
                 [this] {
                   std::ranges::for_each(producers_, &KeyedProducer::start);
                   wire_.start();
                 });
  }
  void calm_down() override { deletes_ = false; }
  std::vector<ProgressGoal> progress_goals() const override { return {}; }

  void finish(const RunUntil& run_until) override {
    const auto await = [&](std::string_view rule, const std::function<bool()>& holds) {
      if (!run_until(holds)) violate(rule, "all has healed; " + problem_);
      return cluster_.report().clean();
    };
    const auto has_stopped = [this] {
      std::ranges::for_each(producers_, &KeyedProducer::stop);
      return std::ranges::all_of(producers_, &KeyedProducer::stopped);
    };
    has_position_ = false;
    if (!await("lost log", [this] { return topic() != nullptr; }) ||
        !await("lost position", [this] { return has_position_; }) || !await("liveness", has_stopped))
      return;
    clients_.lane.post([this] { read(); });
    const PartitionLedger& log = *cluster_.invariants().find(kUndeletedTopic, 0);
    if (!await("hanging transaction", [&] { return tail_ && tail_->position() >= log.committed_end(); }))
      return;
    if (const auto fault = ledger_.check_table(table_, 0)) violate(fault->rule, fault->text);
  }

 private:
  void violate(std::string_view rule, const std::string& text) {
    if (cluster_.report().clean())
      cluster_.report().violate(rule, fmt::format("{}-0: {}", kUndeletedTopic, text));
  }

  const TopicImage* topic() const { return cluster_.invariants().image()->topic(kUndeletedTopic); }

  void read() {
    tail_.emplace(clients_, Destination{Destination::Kind::kPartition, kUndeletedTopic}, true,
                  [this](const RecordView& record) {
                    const auto write = record.value.transform(
                        [](Bytes value) { return std::stoul(std::string(as_text(value))); });
                    table_[std::string(as_text(record.key.value_or(Bytes())))] = write;
                    if (const auto fault = write ? ledger_.check_read(*write) : std::nullopt)
                      violate(fault->rule, fault->text);
                  });
  }

  void run() {
    client::Cluster cluster(wire_, wire_.cluster_options());
    while (!wire_.is_ending()) {
      const Status done = topic() ? commit_and_delete(cluster, topic()->id) : undelete(cluster);
      problem_ = done ? "" : done.error().message;
      wire_.pause(from_ms(clients_.prng.between(1, clients_.prng.chance(30) ? 30 : 2500)));
    }
  }

  Status commit_and_delete(client::Cluster& cluster, Uuid id) {
    const client::TopicPartitionName partition{kUndeletedTopic, 0};
    TRY_ASSIGN(auto positions, client::committed_offsets(cluster, kUndeletedGroup));
    if (positions[partition] < position_)
      return invalid_request(fmt::format("the position is {}, not {}", positions[partition], position_));
    has_position_ = true;
    if (!deletes_) return {};
    TRY(commit(cluster, position_ + 1));
    ++position_;
    const std::pair<std::string, Uuid> target(kUndeletedTopic, id);
    TRY(client::delete_topics(cluster, {&target, 1}));
    return {};
  }

  // The number is no position in the log. With this epoch, no election moves it.
  static Status commit(client::Cluster& cluster, int64_t number) {
    protocol::OffsetCommitRequest request{.group_id = kUndeletedGroup};
    request.topics.push_back({.name = kUndeletedTopic});
    request.topics.back().partitions.push_back(
        {.committed_offset = number, .committed_leader_epoch = INT32_MAX});
    TRY_ASSIGN(const auto reply,
               client::ask_coordinator(cluster, kUndeletedGroup, request, client::first_commit_error,
                                       client::kOffsetCommitVersions));
    const ErrorCode error = client::first_commit_error(reply.message);
    return error == ErrorCode::kNone ? Status() : fail(error);
  }

  static Status undelete(client::Cluster& cluster) {
    TRY_ASSIGN(const client::UndeletePlan plan, client::plan_undelete(cluster, kUndeletedTopic, Uuid()));
    return plan.loss.empty() ? client::undelete_topic(cluster, plan) : invalid_request(plan.loss);
  }

  ClusterWorld& cluster_;
  const ClientWorld& clients_;
  const std::map<std::string, std::string> configs_;
  RoutingClient admin_{clients_};
  KeyLedger ledger_;
  KeyLedger::Table table_;
  std::list<KeyedProducer> producers_;
  std::optional<PartitionTail> tail_;
  int64_t position_ = 0;  // the last that was acknowledged
  bool deletes_ = true, has_position_ = false;
  std::string problem_;
  ScriptWire wire_{clients_, [this] { run(); }};
};

}  // namespace

std::unique_ptr<Workload> make_undelete_workload(ClusterWorld& cluster, const ClientWorld& clients,
                                                 std::map<std::string, std::string> topic_configs) {
  return std::make_unique<UndeleteWorkload>(cluster, clients, std::move(topic_configs));
}

}  // namespace moldau::sim
