#include "cmd/recovery_commands.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <ostream>

#include "base/escape.h"
#include "cli/command_line.h"
#include "cli/operate/all_commands.h"
#include "cli/times.h"
#include "cmd/read_node_options.h"
#include "cmd/running_quorum.h"
#include "io/posix/posix_file_system.h"
#include "io/posix/posix_sources.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/reports.h"
#include "server/recovery/quorum_recovery.h"
#include "server/recovery/read_node.h"
#include "server/storage.h"

namespace moldau::cmd {
namespace {

constexpr int64_t kMaxBackupBytes = int64_t{2} << 30;

struct RecoveryArguments {
  NodeConfiguration node;
  std::optional<std::string> backup;
  std::vector<std::string> node_files;
  std::vector<int32_t> without;
  bool dynamic = false, dry_run = false;
};

Result<server::NodeOptions> options_with_environment(NodeConfiguration node) {
  for (char** variable = environ; *variable != nullptr; ++variable) node.environment.emplace_back(*variable);
  return read_node_options(node);
}

Result<NodeBackup> load_backup(const std::string& path) {
  io::PosixFileSystem files;
  const int64_t at_most = files.read_whole(path, std::ssize(kBackupMagic)) == kBackupMagic
                              ? kMaxBackupBytes
                              : std::ssize(kBackupMagic);
  TRY_ASSIGN(const std::string bytes, server::with_storage_error(files.read_whole(path, at_most)));
  auto backup = decode_backup(as_bytes(bytes));
  if (!backup) return invalid_config(path + " " + backup.error().message);
  return backup;
}

cli::Table copies_table(std::span<const NodeBackup> backups) {
  cli::Table table{"copies", {"node", "epoch", "end_offset", "last_change", "topics", "logs", "damage"}, {}};
  for (const NodeBackup& backup : backups) {
    const ClusterImage& image = backup.image;
    const auto if_copy = [&](const cli::Cell& cell) { return image.empty() ? cli::Cell() : cell; };
    table.rows.push_back({backup.node.value, if_copy(image.epoch().value), if_copy(image.end().offset.value),
                          if_copy(cli::time_text(image.last_timestamp())),
                          if_copy(static_cast<int64_t>(image.topics().size())),
                          backup.stopped ? cli::Cell(static_cast<int64_t>(backup.logs.size())) : cli::Cell(),
                          backup.damage.empty() ? cli::Cell() : cli::Cell(backup.damage)});
  }
  return table;
}

Result<NodeBackup> fetch_backup(client::Cluster& cluster) {
  protocol::DescribeClusterRequest request;
  request.report = std::to_underlying(ReportKind::kMetadataBackup);
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  const auto error = static_cast<ErrorCode>(reply->error_code);
  if (error == ErrorCode::kClusterAuthorizationFailed)
    return fail(error,
                "not authorized; a backup contains credentials, and needs ClusterAction on the cluster");
  if (error != ErrorCode::kNone && error != ErrorCode::kInvalidRequest)
    return std::unexpected(client::answer_error("the backup", reply->error_code, reply->error_message));
  if (reply->report.empty())
    return fail(ErrorCode::kUnsupportedVersion,
                "this broker is Apache Kafka. Use another one, or --config on a stopped node");
  auto backup = decode_backup(reply->report);
  if (!backup) return invalid_config("the broker's backup " + backup.error().message);
  return backup;
}

Result<NodeBackup> read_local_backup(const NodeConfiguration& configuration) {
  TRY_ASSIGN(const server::NodeOptions options, options_with_environment(configuration));
  io::PosixFileSystem files;
  TRY_ASSIGN(server::StoppedNode node, server::read_stopped_node(files, options));
  return std::move(node.backup);
}

Status write_backup(cli::Session& session, const RecoveryArguments& given, bool local) {
  io::PosixFileSystem files;
  const std::string& path = *given.backup;
  // The backup of a wiped node must not replace the last good one.
  if (files.exists(path).value_or(false)) return invalid_config(path + " exists. Give another name");
  TRY_ASSIGN(const NodeBackup backup, local ? read_local_backup(given.node) : fetch_backup(session.cluster));
  ::umask(S_IRWXG | S_IRWXO);  // it contains credentials
  TRY(server::with_storage_error(files.replace(path, as_bytes(encode_backup(backup)))));
  if (backup.image.empty())
    session.warn("this node has no readable metadata; the file only lists its partition logs");
  cli::print(
      session.out, session.format,
      cli::Description{{{"file", path}, {"cluster_id", backup.cluster_id}}, {copies_table({&backup, 1})}});
  return {};
}

Result<server::RecoveryRequest> recovery_request(const RecoveryArguments& given, NodeBackup own) {
  server::RecoveryRequest request{.without = given.without, .dynamic = given.dynamic};
  if (given.backup) {
    TRY_ASSIGN(request.backup, load_backup(*given.backup));
  }
  for (const std::string& path : given.node_files) {
    TRY_ASSIGN(NodeBackup node, load_backup(path));
    if (node.node != own.node)
      request.nodes.push_back(std::move(node));
    else if (is_older(own.image, node.image))
      return invalid_config(path +
                            " has newer metadata than this node's directories. Use it with moldau metadata "
                            "restore, or leave it out");
  }
  request.nodes.push_back(std::move(own));
  std::ranges::sort(request.nodes, {}, &NodeBackup::node);
  return request;
}

cli::Description describe_recovery(const server::RecoveryRequest& request, const server::RecoveryPlan& plan,
                                   const std::optional<std::string>& kept) {
  const ClusterImage& image = plan.source.image;
  cli::Table notes{"notes", {"note"}, {}};
  notes.rows.push_back(
      {fmt::format("configurations, ACLs, users and quotas return to {}: any later change is lost",
                   cli::time_text(image.last_timestamp()))});
  notes.rows.push_back(
      {std::string("retention and compaction are paused, except on brokers of Apache Kafka or older "
                   "releases. Check their settings, "
                   "then run moldau config alter broker default --set log.cleanup.paused=false")});
  notes.rows.push_back(
      {std::string("unclean.leader.election.enable is set to false for the whole cluster, so that each "
                   "partition waits for all its replicas")});
  if (!request.without.empty())
    notes.rows.push_back(
        {fmt::format("newer metadata on nodes {} is lost, and so are topics that only they know",
                     fmt::join(request.without, ", "))});
  for (const std::string& note : plan.recovered.notes) notes.rows.push_back({note});
  return {{{"cluster_id", plan.source.cluster_id},
           {"source_node", plan.source.node.value},
           {"source_end_offset", image.end().offset.value},
           {"quorum", plan.dynamic ? "dynamic" : "static"},
           {"topics", static_cast<int64_t>(plan.recovered.image.topics().size())},
           {"missing_nodes", plan.missing},
           {"replaced_files", kept}},
          {copies_table(request.nodes), std::move(notes)}};
}

// Returns what the operator does next.
Result<std::string> recover_quorum(const RecoveryArguments& given, cli::Format format, std::ostream& out) {
  TRY_ASSIGN(const server::NodeOptions options, options_with_environment(given.node));
  io::PosixFileSystem files;
  io::PosixRandom random;
  const WallMs now = io::PosixClock().wall_ms();
  TRY_ASSIGN(const server::StoppedNode own, server::read_stopped_node(files, options));
  TRY_ASSIGN(const server::RecoveryRequest request, recovery_request(given, own.backup));
  TRY_ASSIGN(const server::RecoveryPlan plan, server::plan_recovery(options, request, random, now));
  TRY(check_no_running_quorum(server::other_controllers(options)));
  std::optional<std::string> kept;
  if (!given.dry_run && plan.missing.empty()) {
    TRY_ASSIGN(kept, server::install_recovery(files, random, options, plan, now));
  }
  cli::print(out, format, describe_recovery(request, plan, kept));
  if (!plan.missing.empty())
    return invalid_config(
        fmt::format("nothing was changed: nodes {0} may have newer metadata or other logs. Stop each, run "
                    "moldau metadata backup --config there, "
                    "and add the files. If their disks are lost, add --without {0}",
                    fmt::join(plan.missing, ",")));
  if (given.dry_run) return "dry run: nothing was changed";
  return fmt::format("start this node first, then all others. Do not run this command on them. {}",
                     plan.dynamic
                         ? "This node is the only voter: add the other controllers with moldau quorum add"
                         : "The first election needs every voter");
}

CLI::Option* add_stopped_node_options(CLI::App& app, NodeConfiguration& node) {
  CLI::Option* file =
      app.add_option("-c,--config", node.file,
                     "the stopped node's server.properties; '' for a node that is started without a file")
          ->type_name("FILE");
  app.add_option("--override", node.overrides, "key=value, as for moldau start; may be repeated")
      ->allow_extra_args(false)
      ->needs(file);
  return file;
}

void add_backup_path(CLI::App& app, RecoveryArguments& given, const std::string& description) {
  app.add_option("BACKUP", given.backup.emplace(), description)
      ->required()
      ->check([](const std::string& name) { return std::string(name.empty() ? "must not be empty" : ""); });
}

cli::LocalAction recovery_action(const char* command, const std::shared_ptr<RecoveryArguments>& given) {
  return [command, given](cli::Format format, std::ostream& out, std::ostream& err) {
    const auto next = recover_quorum(*given, format, out);
    out.flush();
    err << command << ": " << escape_controls(next ? *next : next.error().message) << '\n';
    return next ? cli::kDone : cli::kRefused;
  };
}

void add_recovery_options(CLI::App& app, RecoveryArguments& given) {
  app.add_option("NODE_FILE", given.node_files,
                 "what moldau metadata backup --config has just written on each other stopped node");
  add_stopped_node_options(app, given.node)->required();
  app.add_option("--without", given.without,
                 "nodes that have no file because their disks are lost, as in 2,3")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(CLI::Range(0, INT32_MAX));
  app.add_flag("--dynamic", given.dynamic,
               "replace a static quorum with a dynamic one, whose only voter is this controller");
  app.add_flag("--dry-run", given.dry_run, "compare the copies, show what may be lost, and change nothing");
}

void add_metadata_actions(cli::CommandLine& line) {
  auto saved = std::make_shared<RecoveryArguments>();
  auto local = std::make_shared<bool>(false);
  CLI::App& backup =
      line.add("backup", "save the metadata of a running broker, or with --config of a stopped node",
               [saved, local](cli::Session& session) { return write_backup(session, *saved, *local); });
  add_backup_path(backup, *saved, "the file to create");
  add_stopped_node_options(backup, saved->node)
      ->excludes("--bootstrap-server")
      ->each([local](const std::string&) { *local = true; });

  auto restored = std::make_shared<RecoveryArguments>();
  CLI::App& restore = line.add_local("restore", "rebuild the quorum on one stopped controller, from a backup",
                                     recovery_action("moldau metadata restore", restored));
  add_backup_path(restore, *restored, "the metadata to restore");
  add_recovery_options(restore, *restored);
}

void add_quorum_actions_with_recover(cli::CommandLine& line) {
  std::ranges::find(cli::all_commands(), "quorum", &cli::ClientCommand::name)->add_actions(line);
  auto given = std::make_shared<RecoveryArguments>();
  add_recovery_options(
      line.add_local("recover",
                     "rebuild a lost quorum on one stopped controller, from the newest surviving metadata",
                     recovery_action("moldau quorum recover", given)),
      *given);
}

}  // namespace

cli::ClientCommand metadata_command() {
  return {"metadata", "back up and restore the cluster's metadata", add_metadata_actions};
}

cli::ClientCommand with_quorum_recover(cli::ClientCommand command) {
  if (command.name != "quorum") return command;
  return {command.name, "describe the controller quorum, change its voters, or recover it",
          add_quorum_actions_with_recover};
}

}  // namespace moldau::cmd
