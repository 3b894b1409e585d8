#include "cli/debug/debug_command.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <sstream>

#include "base/assert.h"
#include "base/escape.h"
#include "cli/command_line.h"
#include "cli/operate/all_commands.h"
#include "config/secrets.h"
#include "operations/admin/config_keys.h"
#include "operations/admin/text_reports.h"

namespace moldau::cli {
namespace {

// A section that cannot be read has the reason instead: a bundle is needed most when parts of the cluster are down.
class Bundle {
 public:
  explicit Bundle(Session& session) : session_(session), cluster_(session.cluster) {}

  Status write() {
    TRY_ASSIGN(const io::Endpoint at, cluster_.reachable());
    const Status has_brokers = cluster_.learn_brokers();
    if (has_brokers) {
      add_cluster();
    } else {
      session_.warn("the bundle covers only this node: " + has_brokers.error().message);
      for (const auto& [name, kind] : kTexts)
        add(fmt::format("{} of {}:{}", name, at.host, at.port), request_node_text(cluster_, kind));
    }
    if (session_.format == Format::kJson) print(session_.out, Format::kJson, sections_);
    return {};
  }

 private:
  static constexpr std::pair<std::string_view, ReportKind> kTexts[] = {
      {"version", ReportKind::kVersion}, {"log", ReportKind::kLog}, {"metrics", ReportKind::kMetrics}};

  void add_cluster() {
    add_command("cluster", {"health"});
    add_command("cluster", {"describe"});
    add_command("quorum", {"describe"});
    add_command("controller", {"status"});
    add_command("reassign", {"list"});
    add_command("topic", {"describe"});
    for (const auto& entry : std::map(cluster_.brokers()))
      add(fmt::format("configuration of broker {}", entry.first.value), configuration(entry.first));
    for (const auto& [name, kind] : kTexts)
      for (const auto& [id, text] : request_broker_texts(cluster_, kind, cluster_.timeout()))
        add(fmt::format("{} of broker {}", name, id.value), text);
  }

  void add_command(const std::string& name, const std::vector<std::string>& arguments) {
    CommandLine line(name, "");
    std::ranges::find(all_commands(), name, &ClientCommand::name)->add_actions(line);
    std::ostringstream out;
    int code = kDone;
    const CommandLine::Chosen* chosen = line.parse(arguments, out, out, code);
    ASSERT(chosen, "a bundle runs only valid commands");
    Session inner{cluster_, {}, Format::kTable, chosen->command, session_.in, out, out, session_.wall_ms};
    if (const Status done = chosen->run(inner); !done) inner.failed(done.error());
    add(chosen->command, out.str());
  }

  Result<std::string> configuration(BrokerId id) {
    const ConfigResource resource{ConfigKind::kBroker, std::to_string(id.value)};
    TRY_ASSIGN(const auto configs, describe_configs(cluster_, {&resource, 1}));
    if (const auto& error = configs.front().error) return std::unexpected(*error);
    std::string text;
    for (const ConfigEntry& entry : configs.front().entries) {
      if (entry.source == config::Source::kDefault) continue;
      const std::string value = entry.value.value_or("");
      const bool hidden =
          entry.sensitive || config::has_url_login(value) || may_be_secret(resource.kind, entry.name);
      text += escape_controls(fmt::format("{}={}  ({})", entry.name, hidden ? "[hidden]" : value,
                                          source_name(entry.source))) +
              '\n';
    }
    return text;
  }

  void add(const std::string& title, const Result<std::string>& content) {
    if (!content) session_.warn(fmt::format("left out the {}: {}", title, content.error().message));
    const std::string text = content ? *content : "missing: " + content.error().message;
    if (session_.format == Format::kJson) return sections_.fields.push_back({title, text});
    session_.out << "==== " << title << '\n';
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) session_.out << escape_controls(line) << '\n';
    session_.out << '\n';
  }

  Session& session_;
  Cluster& cluster_;
  Description sections_;
};

}  // namespace

ClientCommand debug_command() {
  return {"debug", "collect what a bug report needs", [](CommandLine& line) {
            CLI::App& app = line.add(
                "bundle",
                "print health, versions, configurations, metrics and recent log lines, without secrets "
                "or records",
                [](Session& session) { return Bundle(session).write(); });
            app.get_option("--timeout")->default_val(3);  // each section may wait for a hung node
          }};
}

}  // namespace moldau::cli
