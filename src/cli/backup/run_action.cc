#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <mutex>
#include <ostream>

#include "backup/store/pruner.h"
#include "backup/take/backup.h"
#include "base/metrics/prometheus_text.h"
#include "cli/backup/backup_actions.h"
#include "cli/backup/saved_settings.h"
#include "cli/times.h"
#include "client/endpoints.h"

namespace moldau::cli {
namespace {

struct BackupRunOptions {
  BackupStore store;
  TopicChoice topics{};
  std::string keep{}, metrics{};
  double interval_s = 60;
  bool once = false, credentials = false;
};

// The store's thread reads them.
class BackupFigures {
 public:
  void set(const backup::Backup::Progress& progress, const std::optional<backup::PointSummary>& point,
           int64_t failures) {
    const std::scoped_lock lock(mutex_);
    progress_ = progress;
    point_ = point;
    failures_ = failures;
  }

  std::string text(WallMs now) {
    const std::scoped_lock lock(mutex_);
    metrics::PrometheusText out(2048);
    out.gauge("moldau_backup_has_point", "Whether the backup has a point that can be restored.",
              int64_t{progress_.newest_point ? 1 : 0});
    if (progress_.newest_point)
      out.gauge("moldau_backup_point_age_seconds", "Age of the newest point.",
                static_cast<double>(now - *progress_.newest_point) / 1000);
    if (point_) {
      out.gauge("moldau_backup_point_atomic", "Whether the newest point has only whole transactions.",
                int64_t{point_->is_atomic ? 1 : 0});
      out.gauge("moldau_backup_behind_partitions", "Partitions that end before the time of the newest point.",
                point_->behind);
    }
    out.counter("moldau_backup_copied_bytes_total", "Bytes of record batches that were copied.",
                progress_.copied_bytes);
    out.counter("moldau_backup_skipped_offsets_total", "Offsets that were deleted before they were copied.",
                progress_.skipped_offsets);
    out.counter("moldau_backup_failures_total", "Steps that have failed, and are repeated.", failures_);
    return out.take();
  }

 private:
  std::mutex mutex_;
  backup::Backup::Progress progress_;
  std::optional<backup::PointSummary> point_;
  int64_t failures_ = 0;
};

class BackupRunner {
 public:
  BackupRunner(Session& session, const BackupRunOptions& options, StoreThread& store,
               mirror::NameFilter filter, int64_t keep_ms)
      : session_(session),
        options_(options),
        store_(store),
        interval_(from_seconds(options.interval_s)),
        settings_(session, options.credentials),
        backup_({session.cluster, store, std::move(filter), store.random(), session.wall_ms, session.warner(),
                 [this] { return between_fetches(); },
                 [this](backup::Point& point) { return settings_.add_to(point); }}) {
    if (keep_ms > 0) pruner_.emplace(store, keep_ms);
  }

  Status run() {
    TRY(serve_metrics());
    TRY(session_.cluster.learn_brokers());  // a wrong address or login ends the command
    for (Status begun; !(begun = begin());) {
      if (options_.once || is_stopped_() || !is_of_absent_broker(begun.error())) return begun;
      note(begun);
      pause_until(now() + std::min(kRound, interval_));
    }
    publish();
    const Status ended = options_.once ? run_once() : run_until_stopped();
    if (!is_stopped_()) return ended;
    TRY(backup_.commit());
    return options_.once ? ended : Status();
  }

 private:
  static constexpr Duration kRound = std::chrono::seconds(5);

  Instant now() const { return session_.cluster.wire().now(); }

  void pause_until(Instant end) {
    while (now() < end && !is_stopped_())
      session_.cluster.wire().pause(std::min<Duration>(end - now(), std::chrono::milliseconds(200)));
  }

  // The store's errors have the last two codes. At the start, they mean that its file is wrong.
  static bool is_of_absent_broker(const Error& error) {
    using enum ErrorCode;
    return error.code == kBrokerNotAvailable ||
           (is_retriable(error.code) && error.code != kKafkaStorageError && error.code != kCorruptMessage);
  }

  Status begin() {
    // A missing permission should show before this process takes the place of a running one.
    backup::Point unused;
    TRY(settings_.add_to(unused));
    TRY(check_choice());
    return backup_.begin(options_.topics.include == TopicChoice().include, options_.once);
  }

  // A backup that keeps running may wait for a topic.
  Status check_choice() {
    TRY_ASSIGN(const auto topics, all_topics(session_.cluster));
    std::vector<std::string_view> names;
    names.reserve(topics.size());
    for (const TopicInfo& topic : topics) names.emplace_back(topic.name);
    const std::string typo = unmatched_choice(options_.topics, names);
    if (!typo.empty() && options_.once) return fail(ErrorCode::kUnknownTopicOrPartition, typo);
    if (!typo.empty()) session_.warn(typo + " yet");
    return {};
  }

  Status serve_metrics() {
    if (options_.metrics.empty()) return {};
    TRY_ASSIGN(const auto at, parse_endpoints("--metrics", options_.metrics, 9405));
    return store_.serve_metrics(
        at.front(), [figures = figures_, wall_ms = session_.wall_ms] { return figures->text(wall_ms()); });
  }

  Status run_once() {
    TRY(take_point());
    TRY(prune(Instant::max()));
    if (point_ && point_->behind > 0) session_.exit_code = kRefused;
    return {};
  }

  Status run_until_stopped() {
    for (Instant due = now(); !is_stopped_();) {
      const Instant began = now();
      progress_.restart(backup_.progress().copied_bytes);
      const bool is_due = began >= due;
      const Status done = is_due ? take_point() : backup_.catch_up();
      if (done && is_due) due = std::max(due + interval_, began + (interval_ / 2));
      if (!done && backup::Backup::is_final(done.error())) return done;
      const Instant next = done ? std::min(due, began + kRound) : now() + std::min(kRound, interval_);
      note(done ? prune(std::max(next, now() + std::chrono::seconds(1))) : done);
      pause_until(next);
    }
    return {};
  }

  Status take_point() {
    TRY_ASSIGN(point_, backup_.take_point());
    if (pruner_) pruner_->on_point();
    publish();
    const backup::PointSummary& point = *point_;
    if (session_.format == Format::kJson)
      session_.out << fmt::format(
          R"({{"point":"{}","atomic":{},"topics":{},"groups":{},"offsets":{},"behind":{},"skipped":{}}})",
          time_text(point.time_ms), point.is_atomic, point.topics, point.groups, point.offsets, point.behind,
          point.skipped);
    else
      session_.out << fmt::format("point {}: {}, {}, {}; {}", time_text(point.time_ms),
                                  count_phrase(point.topics, "topic"), count_phrase(point.offsets, "offset"),
                                  count_phrase(point.groups, "group"),
                                  point.is_atomic ? "atomic" : "not atomic");
    session_.out << '\n' << std::flush;
    return {};
  }

  Status prune(Instant until) {
    for (bool has_more = pruner_.has_value(); has_more && now() < until && !is_stopped_();) {
      TRY_ASSIGN(has_more, pruner_->step());
    }
    return {};
  }

  void note(const Status& outcome) {
    if (is_stopped_()) return;
    failures_ += outcome ? 0 : 1;
    publish();
    const std::string problem = outcome ? "" : outcome.error().message;
    if (std::exchange(problem_, problem) != problem && !outcome) session_.warn(problem + "; trying again");
  }

  void publish() { figures_->set(backup_.progress(), point_, failures_); }

  Status between_fetches() {
    publish();
    progress_.report("copied", backup_.progress().copied_bytes, [this] {
      return fmt::format("; {} left", count_phrase(backup_.offsets_left(), "offset"));
    });
    if (is_stopped_())
      return fail(ErrorCode::kOperationNotAttempted, "interrupted; run the command again to continue");
    return {};
  }

  Session& session_;
  const BackupRunOptions& options_;
  StoreThread& store_;
  const Duration interval_;
  const std::function<bool()> is_stopped_ = session_.catch_stop_signals();
  SettingsSaver settings_;
  backup::Backup backup_;
  std::optional<backup::Pruner> pruner_;
  ProgressLines progress_{session_.warner()};
  const std::shared_ptr<BackupFigures> figures_ = std::make_shared<BackupFigures>();
  std::optional<backup::PointSummary> point_;
  int64_t failures_ = 0;
  std::string problem_;
};

Status run_backup(Session& session, const BackupRunOptions& options) {
  const std::optional<int64_t> keep_ms = options.keep.empty() ? 0 : parse_short_duration_ms(options.keep);
  if (!keep_ms || (*keep_ms == 0 && !options.keep.empty()))
    return invalid_request(fmt::format("--keep {} is no duration such as 14d or 36h", options.keep));
  TRY_ASSIGN(mirror::NameFilter filter, filter_of(options.topics));
  TRY_ASSIGN(const auto store, StoreThread::open(options.store, session.warner()));
  return BackupRunner(session, options, *store, std::move(filter), *keep_ms).run();
}

}  // namespace

void add_backup_run(CommandLine& line, TierFileReader read_file) {
  auto options = std::make_shared<BackupRunOptions>(BackupStore{read_file});
  CLI::App& app =
      line.add("run", "copy a cluster into a store and take a point every minute, until it is stopped",
               [options](Session& s) { return run_backup(s, *options); });
  add_store_options(app, options->store);
  app.add_option("--keep", options->keep,
                 "delete the points that are so much older than the newest, as in 14d; default: none");
  add_seconds_option(app, "--interval", options->interval_s, 0.1,
                     "the time between two points: seconds, or as in 5m");
  app.add_flag("--once", options->once, "end after one point");
  add_topic_choice(app, options->topics);
  app.add_flag("--credentials", options->credentials,
               "also save the users' SCRAM credentials, which makes the store a secret");
  app.add_option("--metrics", options->metrics, "serve /metrics at this host:port");
}

}  // namespace moldau::cli
