#include "sim/undo/backup_workload.h"

#include <fmt/format.h>

#include <list>

#include "backup/restore/restore.h"
#include "backup/store/pruner.h"
#include "backup/take/backup.h"
#include "sim/clients/partition_tail.h"
#include "sim/clients/script_wire.h"
#include "sim/transactions/transactional_producer.h"
#include "sim/undo/failing_bucket.h"
#include "sim/undo/point_check.h"

namespace moldau::sim {
namespace {

constexpr const char* kRestoredTopic = "restored";

class BackupWorkload final : public Workload {
 public:
  BackupWorkload(ClusterWorld& cluster, const ClientWorld& clients) : cluster_(cluster), clients_(clients) {}

  void start() override { wire_.start(); }
  void begin_faults() override { disturbs_ = true; }
  void calm_down() override { disturbs_ = false; }
  std::vector<ProgressGoal> progress_goals() const override { return {}; }

  void finish(const RunUntil& run_until) override {
    const auto await = [&](std::string_view what, const std::function<bool()>& holds) {
      if (!run_until(holds) && cluster_.report().clean())
        cluster_.report().violate("liveness",
                                  fmt::format("all has healed, and {} never comes; {}", what, problem_));
      return cluster_.report().clean();
    };
    restore_at_ = {};
    const int64_t atomic_before = atomic_points_;
    if (!await("the end of the restore", [this] { return is_restored_; }) ||
        !await("an atomic point", [&] { return atomic_points_ > atomic_before; }))
      return;
    is_stopped_ = true;
    check_points(SIZE_MAX);
    clients_.lane.post([this] { read_restored(); });
    const auto has_read = [this](const PartitionTail& tail) {
      return tail.position() >=
             cluster_.invariants().find(kRestoredTopic, tail.partition().partition)->committed_end();
    };
    if (!await("the end of the restored topic",
               [&] { return !tails_.empty() && std::ranges::all_of(tails_, has_read); }))
      return;
    for (size_t i = 0; i < expected_.size(); ++i)
      if (found_.at(i) != expected_[i].committed)
        cluster_.report().violate("equal restore",
                                  fmt::format("partition {} has {} transactions, and the point {}", i,
                                              found_.at(i).size(), expected_[i].committed.size()));
  }

 private:
  bool has_ended() const { return is_stopped_ || wire_.is_ending(); }
  Status unless_killed() const {
    return has_ended() || bucket_.calls_left == 0 ? invalid_request("it was killed") : Status();
  }

  void run() {
    while (!has_ended()) {
      client::Cluster cluster(wire_, wire_.cluster_options());
      bucket_.calls_left = disturbs_ && clients_.prng.chance(50) ? clients_.prng.between(1, 60) : -1;
      const Status ended = point_ && !is_restored_ ? restore(cluster) : back_up(cluster);
      if (!ended) problem_ = ended.error().message;
      wire_.pause(from_ms(clients_.prng.between(1, 500)));
    }
  }

  // ---- the backup

  Status back_up(client::Cluster& cluster) {
    backup::Backup backup({cluster, bucket_, mirror::NameFilter(".*", "__.*"), clients_.prng.next(),
                           [this] { return clients_.lane.clock().wall_ms(); },
                           [](const std::string& /*line*/) {}, [this] { return unless_killed(); },
                           [](backup::Point& /*point*/) { return Status(); }, std::chrono::seconds(1)});
    backup::Pruner pruner(bucket_, keep_ms_);
    TRY(backup.begin(true, false));
    for (int64_t rounds = clients_.prng.between(1, 8); rounds > 0 && (!point_ || is_restored_); --rounds) {
      bucket_.failure_percent = disturbs_ && clients_.prng.chance(30) ? 10 : 0;
      const Status done = clients_.prng.chance(30) ? backup.catch_up() : take_point(backup, pruner);
      bucket_.failure_percent = 0;
      TRY(unless_killed());
      if (!done) problem_ = done.error().message;
      wire_.pause(from_ms(clients_.prng.between(1, 1200)));
    }
    return {};
  }

  Status take_point(backup::Backup& backup, backup::Pruner& pruner) {
    TRY_ASSIGN(const backup::PointSummary point, backup.take_point());
    TRY(unless_killed());
    clients_.rare.met(point.is_atomic ? "backup: an atomic point" : "backup: a point that is not atomic");
    atomic_points_ += point.is_atomic ? 1 : 0;
    check_points(1);
    pruner.on_point();
    for (bool has_more = true; has_more;) {
      TRY_ASSIGN(has_more, pruner.step());
    }
    return {};
  }

  // Of the newest ones. It also chooses the point to restore.
  void check_points(size_t count) {
    const uint64_t percent = std::exchange(bucket_.failure_percent, 0);
    const int64_t calls = std::exchange(bucket_.calls_left, -1);
    const std::vector<backup::ListedPoint> points = backup::list_points(bucket_).value();
    for (const backup::ListedPoint& listed : std::span(points).last(std::min(count, points.size()))) {
      backup::Decoded<backup::Point> point = backup::read_point(bucket_, listed.entry).value();
      std::vector<SavedTransactions> saved = check_point(cluster_, bucket_, point.message);
      if (point_ || saved.empty() || cluster_.world().now() < restore_at_) continue;
      point_ = std::move(point);
      expected_ = std::move(saved);
    }
    bucket_.failure_percent = percent;
    bucket_.calls_left = calls;
  }

  // ---- the restore

  Status restore(client::Cluster& cluster) {
    const backup::Point& point = point_.value().message;
    const auto saved = std::ranges::find(point.topics, kTransactionTopic, &backup::SavedTopic::name);
    backup::Restore restore({cluster,
                             bucket_,
                             point,
                             {{&*saved, kRestoredTopic}},
                             cluster_.plan().replicas,
                             [](const std::string& /*line*/) {},
                             [this](int64_t /*done*/, int64_t /*total*/) { return unless_killed(); }});
    const Result<int64_t> checked = restore.check();
    // The last attempt has ended without knowing it.
    is_restored_ = has_loaded_ && !checked && checked.error().code == ErrorCode::kTopicAlreadyExists;
    TRY(checked);
    if (restore.continues())
      clients_.rare.met("backup: a restore continues");
    else if (clients_.prng.chance(80))
      bucket_.calls_left = clients_.prng.between(1, 6);
    TRY(restore.create_topics());
    TRY(restore.load());
    has_loaded_ = true;
    TRY(restore.finish());
    is_restored_ = true;
    return {};
  }

  void read_restored() {
    for (int32_t i = 0; i < kTransactionPartitions; ++i)
      tails_.emplace_back(clients_, Destination{Destination::Kind::kPartition, kRestoredTopic, i}, true,
                          [this, i](const RecordView& record) {
                            if (const TransactionNumber read = transaction_of(record); read.number > 0)
                              found_.at(static_cast<size_t>(i)).insert(read);
                          });
  }

  ClusterWorld& cluster_;
  const ClientWorld& clients_;
  FailingBucket bucket_{clients_};
  const int64_t keep_ms_ = clients_.prng.between(1, 8000);
  Instant restore_at_ = cluster_.world().now() + from_ms(clients_.prng.between(0, 8000));
  std::optional<backup::Decoded<backup::Point>> point_;  // to restore
  std::vector<SavedTransactions> expected_;
  std::array<std::set<TransactionNumber>, kTransactionPartitions> found_;
  std::list<PartitionTail> tails_;
  int64_t atomic_points_ = 0;
  bool disturbs_ = false, has_loaded_ = false, is_restored_ = false, is_stopped_ = false;
  std::string problem_;
  ScriptWire wire_{clients_, [this] { run(); }};
};

}  // namespace

std::unique_ptr<Workload> make_backup_workload(ClusterWorld& cluster, const ClientWorld& clients) {
  return std::make_unique<BackupWorkload>(cluster, clients);
}

}  // namespace moldau::sim
