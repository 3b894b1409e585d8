#include "cli/operate/all_commands.h"

#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/init/init_action.h"
#include "cli/operate/decommission.h"
#include "cli/operate/demotion.h"
#include "cli/operate/elect_action.h"
#include "cli/operate/health_actions.h"
#include "cli/operate/quorum_actions.h"
#include "cli/quota/quota_command.h"
#include "cli/trim/trim_action.h"

namespace moldau::cli {
namespace {

constexpr double kCheckTimeoutSeconds = 5;

void add_check_options(CLI::App& app, WaitOptions& options, const std::string& goal) {
  CLI::Option* wait = app.add_flag("--wait", options.wait, "repeat the check until " + goal);
  add_seconds_option(app, "--max-wait", options.max_wait_s, 0, "when --wait gives up: seconds, or as in 1h")
      ->needs(wait);
  // The actions of a command share one timeout, so it is changed only when this action is chosen.
  app.preparse_callback([&app](size_t) { app.get_option("--timeout")->default_val(kCheckTimeoutSeconds); });
}

void add_node_id(CLI::App& app, int32_t& id, const std::string& description) {
  app.add_option("ID", id, description)->required()->check(CLI::Range(0, INT32_MAX));
}

void add_cluster_actions_with_health(CommandLine& line) {
  add_cluster_actions(line);
  auto options = std::make_shared<WaitOptions>();
  add_check_options(line.add("health", "check controllers, brokers and partitions; exit code 1 if unhealthy",
                             [options](Session& s) { return check_health(s, *options); }),
                    *options, "the cluster is healthy");
  add_init_action(line);
}

void add_topic_actions_with_trim(CommandLine& line) {
  add_topic_actions(line);
  add_trim_action(line);
}

void add_safe_to_stop(CommandLine& line) {
  auto node = std::make_shared<int32_t>(0);
  auto options = std::make_shared<WaitOptions>();
  CLI::App& app =
      line.add("safe-to-stop",
               "check that partitions and the quorum stay available without a node; exit code 1 if not",
               [node, options](Session& s) { return check_safe_to_stop(s, *node, *options); });
  add_node_id(app, *node, "the node id of a broker or controller");
  add_check_options(app, *options, "it is safe");
}

void add_decommission(CommandLine& line) {
  auto options = std::make_shared<DecommissionOptions>();
  CLI::App& app =
      line.add("decommission", "move all replicas off a broker, and unregister it once it has stopped",
               [options](Session& s) { return decommission_broker(s, *options); });
  add_node_id(app, options->broker, "the broker's id");
  add_size_option(app, "--throttle", options->throttle,
                  "limit the moves to this many bytes per second on each broker, as in 50MB");
  app.add_flag("--drain-only", options->drain_only,
               "end when the broker has no replicas; leave it registered");
  app.add_flag("--dry-run", options->dry_run, "show the moves and change nothing");
}

void add_broker_actions(CommandLine& line) {
  line.add("list", "list the brokers, like `moldau cluster brokers`", list_brokers);
  add_safe_to_stop(line);
  auto broker = std::make_shared<int32_t>(0);
  add_node_id(line.add("demote", "move all leaderships off a broker, which keeps its replicas in sync",
                       [broker](Session& s) { return demote_broker(s, *broker); }),
              *broker, "the broker's id");
  add_node_id(line.add("promote", "let a demoted broker lead again",
                       [broker](Session& s) { return promote_broker(s, *broker); }),
              *broker, "the broker's id");
  add_decommission(line);
}

void add_election(CommandLine& line, const std::string& name, const std::string& description,
                  ElectionType type) {
  auto scope = std::make_shared<ElectionScope>();
  auto dry_run = std::make_shared<bool>(false);
  CLI::App& app = line.add(name, description, [type, scope, dry_run](Session& s) {
    return *dry_run ? preview_unclean_elections(s, *scope) : elect_leaders(s, type, *scope);
  });
  app.add_option("TOPIC", scope->topics, "topics whose partitions get an election");
  app.add_option("-p,--partition", scope->partitions, "only these partitions of the topic, as in 0,3")
      ->delimiter(',')
      ->allow_extra_args(false);
  app.add_flag("--all", scope->all, "all partitions of all topics");
  if (type == ElectionType::kUnclean)
    app.add_flag("--dry-run", *dry_run, "show the candidates and what would be lost, and change nothing");
}

void add_elect_actions(CommandLine& line) {
  add_election(line, "preferred", "make the first replica the leader, if it is in sync",
               ElectionType::kPreferred);
  add_election(line, "unclean",
               "give offline partitions a leader that is not in sync; may lose acknowledged records",
               ElectionType::kUnclean);
}

void add_quorum_actions(CommandLine& line) {
  line.add("describe", "show the leader, the voters and the observers", show_quorum);
  auto options = std::make_shared<VoterOptions>();
  CLI::App& add = line.add("add", "make a running controller a voter",
                           [options](Session& s) { return add_voter(s, *options); });
  add.add_option("--listener", options->listeners,
                 "its controller listener, NAME://host:port; may be repeated")
      ->required()
      ->allow_extra_args(false);
  CLI::App& remove = line.add("remove", "remove a voter, unless the others would have no majority",
                              [options](Session& s) { return remove_voter(s, *options); });
  remove.add_flag("--unregister", options->unregister, "forget a former voter that has stopped for good");
  for (CLI::App* app : {&add, &remove}) {
    add_node_id(*app, options->id, "the controller's node id");
    app->add_option("--directory-id", options->directory_id,
                    "its directory id; default: the one that the leader knows");
  }
}

std::vector<ClientCommand> list_commands() {
  std::vector<ClientCommand> commands(client_commands().begin(), client_commands().end());
  for (ClientCommand& command : commands) {
    if (command.add_actions == add_cluster_actions) command.add_actions = add_cluster_actions_with_health;
    if (command.add_actions == add_topic_actions) command.add_actions = add_topic_actions_with_trim;
  }
  commands.push_back({"broker", "list, demote or decommission brokers; check that a node is safe to stop",
                      add_broker_actions});
  commands.push_back({"elect", "elect preferred or unclean partition leaders", add_elect_actions});
  commands.push_back(
      {"quorum", "describe the controller quorum, and add or remove voters", add_quorum_actions});
  commands.push_back(quota_command());
  return commands;
}

}  // namespace

std::span<const ClientCommand> all_commands() {
  static const std::vector<ClientCommand> commands = list_commands();
  return commands;
}

}  // namespace moldau::cli
