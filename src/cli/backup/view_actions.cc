#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <ostream>

#include "backup/store/verification.h"
#include "backup/take/backup.h"
#include "base/escape.h"
#include "cli/backup/backup_actions.h"
#include "cli/times.h"

namespace moldau::cli {
namespace {

struct BackupViewOptions {
  BackupStore store;
  std::string at{};
  size_t last = 10;
  bool topics = false;
};

struct BackupView {
  const BackupViewOptions& options;
  backup::Bucket& bucket;
  std::vector<backup::ListedPoint> points;
  Format format;
  std::ostream& out;
  Warn warn;
};

Status list_saved_topics(const BackupView& view) {
  TRY_ASSIGN(const auto point, backup::read_point(view.bucket, view.points.back().entry));
  Table table{"topics", {"topic", "partitions", "offsets", "behind", "skipped"}, {}};
  for (const auto& topic : point->topics) {
    const backup::PointSummary summary = backup::summarize({.topics = {topic}});
    table.rows.push_back({topic.name, summary.partitions, summary.offsets, summary.behind, summary.skipped});
  }
  print(view.out, view.format,
        Description{{{"point", time_text(point->time_ms)}, {"cluster_id", point->cluster_id}},
                    {std::move(table)}});
  return {};
}

Status list_backup(const BackupView& view) {
  if (view.options.topics) return list_saved_topics(view);
  std::vector<backup::Bucket::Entry> entries;
  for (const backup::ListedPoint& point :
       std::span(view.points).last(std::min(view.points.size(), view.options.last)))
    entries.push_back(point.entry);
  Table table{"newest_points", {"point", "atomic", "topics", "groups", "offsets", "behind", "skipped"}, {}};
  Status listed;
  TRY(backup::for_each_object(view.bucket, entries, [&](size_t i, const Result<std::string>& got) {
    const auto point = backup::point_of(view.bucket, entries[i], got);
    if (!point) {
      listed = std::unexpected(point.error());
      return backup::is_damage(point.error()) ? Status() : listed;
    }
    const backup::PointSummary s = backup::summarize(point->message);
    table.rows.push_back(
        {time_text(s.time_ms), s.is_atomic, s.topics, s.groups, s.offsets, s.behind, s.skipped});
    return Status();
  }));
  print(view.out, view.format,
        Description{{{"points", std::ssize(view.points)},
                     {"oldest", time_text(view.points.front().time_ms)},
                     {"newest", time_text(view.points.back().time_ms)}},
                    {std::move(table)}});
  if (entries.size() < view.points.size())
    view.warn(fmt::format("only the newest {} of {} points are listed; --last lists more", entries.size(),
                          view.points.size()));
  return listed;
}

Status verify_backup(const BackupView& view) {
  const std::span<const backup::ListedPoint> points =
      std::span(view.points).last(view.options.at.empty() ? view.points.size() : 1);
  ProgressLines progress(view.warn);
  TRY_ASSIGN(const backup::Verification found, backup::verify_points(view.bucket, points, [&](int64_t bytes) {
               progress.report("read", bytes, [] { return ""; });
             }));
  Table table{"damage", {"problem", "partitions"}, {}};
  for (const auto& [cause, partitions] : found.damage)
    table.rows.push_back({cause, std::vector(partitions.begin(), partitions.end())});
  Description description{{{"result", found.damage.empty() ? "intact" : "damaged"},
                           {"points", std::ssize(points)},
                           {"whole_points", std::ssize(found.whole_points)},
                           {"newest_whole_point",
                            found.whole_points.empty() ? Cell() : Cell(time_text(found.whole_points.back()))},
                           {"read", size_cell(found.bytes)}},
                          {}};
  if (!table.rows.empty() || view.format == Format::kJson) description.tables.push_back(std::move(table));
  print(view.out, view.format, description);
  if (found.damage.empty()) return {};
  return fail(
      ErrorCode::kCorruptMessage,
      "later points may need the same objects, so put them back, or begin a backup under a new prefix");
}

Status export_backup(const BackupView& view) {
  TRY_ASSIGN(const auto point, backup::read_point(view.bucket, view.points.back().entry));
  view.out << as_text(point->settings);
  return {};
}

}  // namespace

void add_backup_views(CommandLine& line, TierFileReader read_file) {
  auto options = std::make_shared<BackupViewOptions>(BackupStore{read_file});
  const auto add = [&](const std::string& action, const std::string& description,
                       Status (*show)(const BackupView&)) {
    CLI::App& app = line.add_local(
        action, description, [options, action, show](Format format, std::ostream& out, std::ostream& err) {
          const Warn warn = [&](const std::string& text) {
            err << "moldau backup " << action << ": " << escape_controls(text) << '\n';
          };
          const auto run = [&]() -> Status {
            TRY_ASSIGN(const auto store, StoreThread::open(options->store, warn));
            TRY_ASSIGN(auto points, points_until(*store, options->at));
            return show({*options, *store, std::move(points), format, out, warn});
          };
          const Status done = run();
          out.flush();
          if (done) return kDone;
          warn(done.error().message);
          return done.error().code == ErrorCode::kInvalidRequest ? kWrongUse : kRefused;
        });
    add_store_options(app, options->store);
    return &app;
  };
  CLI::App* list = add("list", "show the newest points of a backup", list_backup);
  add_point_option(*list, options->at, "only the points up to this time");
  list->add_option("--last", options->last, "how many points to show")->capture_default_str();
  list->add_flag("--topics", options->topics, "show the topics of the newest of them instead");
  add_point_option(
      *add("verify", "read all that the points need, and name what is missing or damaged", verify_backup),
      options->at, "only the last point up to this time");
  add_point_option(*add("export", "print the saved settings as a file for apply", export_backup), options->at,
                   "those of the last point up to this time");
}

}  // namespace moldau::cli
