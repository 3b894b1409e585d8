#include "cli/storage/storage_actions.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "cli/command_line.h"
#include "cli/times.h"
#include "config/value.h"
#include "metadata/topic_names.h"
#include "operations/storage/storage_nodes.h"

namespace moldau::cli {
namespace {

Status list_damage(Session& session, const StorageScope& scope) {
  StorageNodes nodes(session.cluster, session.cluster.timeout());
  TRY_ASSIGN(const health::StorageReports reports, nodes.select(scope.node, scope.topic, session.skipper()));
  Table summary{"nodes", {"node", "damaged_ranges", "repaired_ranges", "unknown_logs", "last_scrub"}, {}};
  Table unknown{"unknown_logs", {"node", "path", "bytes", "reason"}, {}};
  for (const auto& [id, report] : reports) {
    summary.rows.push_back({id, report.damage_count + std::ssize(report.remote_damage), report.repaired,
                            report.unknown_log_count,
                            report.scrubbed_ms < 0 ? Cell() : Cell(time_text(report.scrubbed_ms))});
    for (const health::ReportedLog& log : report.unknown_logs)
      unknown.rows.push_back({id, log.path, log.bytes, log.reason});
  }
  print(session.out, session.format,
        Description{{}, {std::move(summary), damage_table(reports), std::move(unknown)}});
  advise_on_damage(session, reports);
  return {};
}

std::string refuse_empty_topic(const std::string& name) {
  return name.empty() ? "must not be empty" : "";
}

void add_storage_scope(CLI::App& app, StorageScope& scope) {
  app.add_option("TOPIC", scope.topic, "only this topic, or __cluster_metadata; default: all logs")
      ->check(refuse_empty_topic);
  app.add_option("--node", scope.node, "only the broker or controller with this id")
      ->check(CLI::Range(0, INT32_MAX));
}

void add_scrub_action(CommandLine& line) {
  auto arguments = std::make_shared<ScrubArguments>();
  CLI::App& app = line.add("scrub", "check the logs of running nodes now; exit code 1 if damage remains",
                           [arguments](Session& s) { return scrub_storage(s, *arguments); });
  add_storage_scope(app, arguments->scope);
  add_size_option(app, "--throttle", arguments->throttle,
                  "bytes per second that each node reads, as in 50MB; default: 128MiB");
  app.add_flag("--remote", arguments->remote,
               "check the records in tiered storage instead of the local files");
  app.add_flag("--cancel", arguments->cancel, "end the scrub that this command has started earlier")
      ->excludes("TOPIC")
      ->excludes("--throttle");
}

std::string read_skipped_offsets(const std::string& text, SkipArguments& into) {
  const size_t dash = text.find('-');
  const auto first = config::parse_integer(text.substr(0, dash));
  const auto last = dash == std::string::npos ? first : config::parse_integer(text.substr(dash + 1));
  if (!first || !last || *last < *first) return "must be FIRST-LAST, as in 100-199";
  into.first = *first;
  into.last = *last;
  return "";
}

void add_skip_action(CommandLine& line) {
  auto arguments = std::make_shared<SkipArguments>();
  CLI::App& app =
      line.add("skip", "give up damaged records that have no intact copy, so that readers can go on",
               [arguments](Session& s) { return skip_damage(s, *arguments); });
  app.add_option("TOPIC", arguments->topic, "the topic")->required()->check(refuse_empty_topic);
  app.add_option("-p,--partition", arguments->partition, "the partition")
      ->required()
      ->check(CLI::Range(0, INT32_MAX));
  app.add_option("--offsets")
      ->description("the first and the last offset, as in 100-199; intact records between them stay")
      ->type_name("RANGE")
      ->required()
      ->check([arguments](const std::string& text) { return read_skipped_offsets(text, *arguments); });
  app.add_flag("--dry-run", arguments->dry_run, "show what would be skipped and change nothing");
  app.add_flag("-y,--yes", arguments->yes, "do not ask for confirmation");
  app.add_flag("--force", arguments->force, "skip although another replica may have an intact copy");
}

void add_running_storage_actions(CommandLine& line) {
  add_scrub_action(line);
  auto scope = std::make_shared<StorageScope>();
  add_storage_scope(line.add("damage", "list known damage and unknown logs; exit code 1 if there is damage",
                             [scope](Session& s) { return list_damage(s, *scope); }),
                    *scope);
  add_skip_action(line);
  add_removed_action(line);
}

}  // namespace

ClientCommand storage_client_command() {
  return {"storage", "format and inspect directories, and find damage in logs", add_running_storage_actions};
}

Table damage_table(const health::StorageReports& reports) {
  Table table{
      "damage",
      {"node", "topic", "partition", "first_offset", "last_offset", "state", "waiting_for", "file", "cause"},
      {}};
  for (const auto& [id, report] : reports)
    for (const auto* list : {&report.damage, &report.remote_damage})
      for (const health::ReportedDamage& d : *list)
        table.rows.push_back({id, d.topic, d.partition, d.first_offset, d.last_offset, d.state, d.waiting_for,
                              d.file, d.cause});
  return table;
}

void advise_on_damage(Session& session, const health::StorageReports& reports) {
  constexpr size_t kMaxAdvice = 5;
  std::set<std::string> advice;
  for (const auto& [id, report] : reports) {
    if (report.damage_count > 0 || !report.remote_damage.empty()) session.exit_code = kRefused;
    if (report.damage_count > std::ssize(report.damage))
      session.warn(fmt::format("node {} has {} damaged ranges; only {} are listed", id, report.damage_count,
                               report.damage.size()));
    for (const health::ReportedDamage& d : report.damage)
      if (d.state == health::kNoIntactCopy && d.topic != kClusterMetadataTopic && advice.size() < kMaxAdvice)
        advice.insert(
            fmt::format("readers of {0}-{1} stop at offset {2}. To give the damaged records up, run "
                        "`moldau storage skip {0} --partition {1} --offsets {2}-{3}`",
                        d.topic, d.partition, d.first_offset, d.last_offset));
    for (const health::ReportedDamage& d : report.remote_damage)
      if (d.state == health::kRemoteRecords && advice.size() < kMaxAdvice)
        advice.insert(
            fmt::format("restore the damaged object in the store, or give its damaged records up with "
                        "`moldau storage skip {} --partition {} --offsets {}-{} --force`",
                        d.topic, d.partition, d.first_offset, d.last_offset));
  }
  for (const std::string& line : advice) session.warn(line);
}

}  // namespace moldau::cli
