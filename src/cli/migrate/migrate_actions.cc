#include "cli/migrate/migrate_actions.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <ostream>

#include "base/escape.h"
#include "cli/migrate/findings.h"

namespace moldau::cli {
namespace {

constexpr size_t kMaxCommandsInText = 20;  // of one finding; JSON has all

Table findings_table(std::string name, const std::vector<Finding>& findings) {
  Table table{std::move(name), {"check", "message", "commands"}, {}};
  for (const Finding& f : findings) table.rows.push_back({f.check, f.message, f.commands});
  return table;
}

// Not in columns: each command gets a line of its own, so that it can be copied.
void print_findings(std::ostream& out, std::string_view label, const std::vector<Finding>& findings) {
  for (const Finding& finding : findings) {
    out << label << ": " << escape_controls(finding.message) << '\n';
    const size_t shown = std::min(finding.commands.size(), kMaxCommandsInText);
    for (size_t i = 0; i < shown; ++i) out << "    " << escape_controls(finding.commands[i]) << '\n';
    if (shown < finding.commands.size())
      out << "    ... and " << finding.commands.size() - shown << " more; --format json lists all\n";
  }
}

Status run_migrate_check(Session& session, const StartChecks& checks, const std::string& file) {
  TRY_ASSIGN(MigrationFacts facts, read_migration_facts(session.cluster, checks.check_settings));
  facts.command_config = session.command_config;
  if (!file.empty()) facts.node = checks.read_node(file);
  const Findings found = judge_migration(facts);
  const size_t blockers = found.blockers.size();
  if (session.format == Format::kJson) {
    print(session.out, session.format,
          Description{
              {{"ready", blockers == 0}},
              {findings_table("blockers", found.blockers), findings_table("warnings", found.warnings)}});
  } else {
    print_findings(session.out, "blocker", found.blockers);
    print_findings(session.out, "warning", found.warnings);
    if (blockers == 0) session.out << "Nothing that was checked blocks the move to Moldau.\n";
  }
  if (file.empty())
    session.warn("to check a node's file and metadata log too, run this on each node with --config FILE");
  if (blockers == 0) return {};
  return fail(ErrorCode::kUnsupportedVersion,
              fmt::format("the cluster cannot move yet: {} blocker{}", blockers, blockers == 1 ? "" : "s"));
}

}  // namespace

void add_migrate_actions(CommandLine& line, StartChecks checks) {
  auto file = std::make_shared<std::string>();
  line.add("check",
           "list what blocks the move of a running Kafka cluster to Moldau; exit code 1 if anything does",
           [file, checks = std::move(checks)](Session& s) { return run_migrate_check(s, checks, *file); })
      .add_option("--config", *file,
                  "also check this node's server.properties, and the metadata log that it names")
      ->check([](const std::string& name) { return std::string(name.empty() ? "must not be empty" : ""); });
}

}  // namespace moldau::cli
