#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <istream>
#include <ostream>

#include "base/input_limit.h"
#include "base/text_decoder.h"
#include "cli/commands.h"
#include "cli/line_reader.h"
#include "cli/reassign_load.h"
#include "cli/reassign_progress.h"
#include "cli/watch.h"
#include "client/admin/reassign_plan.h"
#include "client/admin/reassignments.h"
#include "client/admin/throttles.h"
#include "client/admin/transfer.h"

namespace moldau::cli {
namespace {

Result<std::string> read_plan_from_input(Session& session) {
  if (session.interactive) session.warn("waiting for the plan on standard input; Ctrl-D ends it");
  LineReader lines(session.in, true);
  std::string text;
  for (std::string line;; text += line + "\n") {
    TRY_ASSIGN(const bool has_line, lines.next(line));
    if (!has_line) return text;
    TRY(check_input_size(text.size() + line.size(), "the plan"));
    make_room_for_input(text, line.size() + 1);
  }
}

Result<std::vector<Move>> read_plan(Session& session, const std::string& path) {
  TRY_ASSIGN(const std::string bytes, path == "-" ? read_plan_from_input(session) : session.read_file(path));
  TRY_ASSIGN(const std::string text, decode_text(bytes));
  return parse_moves(text);
}

// ---- plan, start

struct PlanOptions {
  std::vector<std::string> topics;
  std::vector<int32_t> from, to;
  int32_t replication_factor = 0;
  std::string file;
  bool balance = false;
  LoadOptions load;
  int64_t throttle = 0;  // bytes per second; 0: none
};

// With --by, `samples` gets the measured load.
Result<std::vector<Move>> make_plan(Session& session, const PlanOptions& options,
                                    std::optional<LoadSamples>& samples) {
  if (!options.file.empty()) return read_plan(session, options.file);
  if (options.from.empty() && options.to.empty() && options.replication_factor == 0 && !options.balance)
    return fail(
        ErrorCode::kInvalidRequest,
        "no moves were given: use --from, --to, --replication-factor, --balance, or --file with a plan");
  if (!options.load.measures.empty()) {  // first, because the replicas may change meanwhile
    TRY(session.cluster.learn_brokers());
    samples = measure_load(session, options.load);
  }
  TRY_ASSIGN(auto topics, all_topics(session.cluster));  // also for what the brokers carry
  TRY_ASSIGN(const auto running, running_reassignments(session.cluster));
  apply_targets(running, topics);
  for (const std::string& name : options.topics)
    if (std::ranges::find(topics, name, &TopicInfo::name) == topics.end())
      return std::unexpected(no_topic({.name = name, .error = ErrorCode::kUnknownTopicOrPartition}));
  std::vector<Broker> brokers;
  for (const auto& [id, broker] : session.cluster.brokers()) brokers.push_back(broker);
  MoveWish wish{
      options.topics, {options.from.begin(), options.from.end()}, {options.to.begin(), options.to.end()}, {}};
  if (options.replication_factor > 0) wish.replication_factor = options.replication_factor;
  if (!options.balance) return plan_moves(topics, brokers, wish);
  TRY_ASSIGN(BalancedPlan balanced,
             samples ? plan_load_moves(topics, brokers, wish, *samples, options.load.wish())
                     : plan_balanced_moves(topics, brokers, wish));
  if (samples)
    warn_if_uneven(session, cost_of(topics, balanced.moves, *samples), wish, options.load.wish().goal);
  if (balanced.pinned > 0)
    session.warn(
        fmt::format("partitions left as they are because a replica is a placeholder, or on a fenced or "
                    "excluded broker: {}",
                    balanced.pinned));
  return std::move(balanced.moves);
}

// A new plan takes these moves as done. An empty `topics` selects all.
Result<std::vector<Move>> running_moves(Session& session, const std::vector<std::string>& topics) {
  TRY_ASSIGN(const auto running, running_reassignments(session.cluster));
  std::vector<Move> moves;
  for (const Reassignment& r : running) {
    if (!topics.empty() && std::ranges::find(topics, r.topic) == topics.end()) continue;
    moves.push_back({r.topic, r.partition, r.replicas});
    for (const int32_t id : r.removing) std::erase(moves.back().replicas, id);
  }
  return moves;
}

Status plan(Session& session, const PlanOptions& options) {
  std::optional<LoadSamples> samples;
  TRY_ASSIGN(const auto moves, make_plan(session, options, samples));
  if (session.format == Format::kJson) {  // as `start --file` and kafka-reassign-partitions take it
    session.out << moves_json(moves) << '\n';
    return {};
  }
  TRY_ASSIGN(auto topics, all_topics(session.cluster));
  Table table{"moves", {"topic", "partition", "replicas", "target"}, {}};
  for (const Move& move : moves) {
    const PartitionInfo* now = find_partition(topics, move.topic, move.partition);
    table.rows.push_back({move.topic, move.partition, now ? Cell(now->replicas) : Cell(), move.replicas});
  }
  if (moves.empty()) {
    TRY_ASSIGN(const auto running, running_moves(session, options.topics));
    session.out << (running.empty()
                        ? "nothing has to move\n"
                        : "no further moves are needed; `moldau reassign list` shows those that still run\n");
  } else {
    print(session.out, session.format, table);
  }
  if (!samples && !moves.empty()) samples = measure_load(session, options.load);
  if (!samples) return {};
  if (const auto running = running_reassignments(session.cluster)) apply_targets(*running, topics);
  print_cost(session, cost_of(topics, moves, *samples), options.load.wish().goal);
  return {};
}

struct Outcome {
  std::vector<std::string> columns;
  std::function<std::vector<Cell>(size_t wish)> row;
};

// Those that the cluster took are printed, of the others each has its line on standard error.
Status alter(Session& session, const std::vector<ReassignmentWish>& wishes, bool allow_factor,
             const Outcome& shown, std::vector<std::vector<Cell>> more_rows = {}) {
  Table table{"reassignments", shown.columns, std::move(more_rows)};
  if (!wishes.empty()) {
    TRY_ASSIGN(const auto answers, alter_reassignments(session.cluster, wishes, allow_factor));
    for (size_t i = 0; i < answers.size(); ++i) {
      if (answers[i].error == ErrorCode::kNone)
        table.rows.push_back(shown.row(i));
      else
        session.failed({answers[i].error, answers[i].message});
    }
  }
  if (!table.rows.empty() || session.format == Format::kJson) print(session.out, session.format, table);
  return {};
}

Status move_between_log_dirs(Session& session, std::map<ReplicaId, std::string> paths) {
  TRY_ASSIGN(const auto refused, alter_log_dirs(session.cluster, std::move(paths)));
  for (const Error& error : refused) session.failed(error);
  return {};
}

// An error for each replica that is not in its target directory.
std::vector<Error> unfinished_moves(const std::map<ReplicaId, std::string>& targets,
                                    const std::map<ReplicaId, ReplicaLocation>& locations) {
  std::vector<Error> errors;
  for (const auto& [replica, path] : targets) {
    const auto& [topic, partition, broker] = replica;
    const auto at = locations.find(replica);
    if (at == locations.end())
      errors.push_back(
          {ErrorCode::kReplicaNotAvailable,
           fmt::format("{}-{}: the move to {} is not confirmed: broker {} is down, or does not list "
                       "the replica. A broker resumes its moves when it starts",
                       topic, partition, path, broker)});
    else if (at->second.path != path)
      errors.push_back(
          {ErrorCode::kKafkaStorageError,
           fmt::format("{}-{}: the move to {} failed or was cancelled, and the replica is still in "
                       "{}. The target may be full; the log of broker {} has the reason",
                       topic, partition, path, at->second.path, broker)});
  }
  return errors;
}

// Waits until no replica moves between log directories, then removes that throttle. The command fails if a replica of
// `targets`, or one that was seen moving, has not arrived.
Status await_log_dir_moves(Session& session, std::map<ReplicaId, std::string> targets = {}) {
  bool suspected = false;  // one look may fall into a switch, or miss a slow broker
  for (int64_t reported = 0;; session.cluster.wire().pause(std::chrono::milliseconds(500))) {
    TRY_ASSIGN(const auto locations, replica_locations(session.cluster));
    int64_t moving = 0;
    for (const auto& [replica, location] : locations) {
      if (location.future_path.empty()) continue;
      targets[replica] = location.future_path;
      ++moving;
    }
    if (moving > 0) {
      suspected = false;
      if (std::exchange(reported, moving) != moving)
        session.warn(fmt::format("replicas moving between log directories: {}", moving));
      continue;
    }
    const std::vector<Error> errors = unfinished_moves(targets, locations);
    if (!errors.empty() && !std::exchange(suspected, true)) continue;
    for (const Error& error : errors) session.failed(error);
    return set_log_dir_throttle(session.cluster, nullptr, std::nullopt);
  }
}

// Waits until no reassignment runs, then removes the replication throttles.
Status await_reassignments(Session& session) {
  for (std::string reported;; session.cluster.wire().pause(std::chrono::milliseconds(500))) {
    auto running = running_reassignments(session.cluster);
    for (Retry retry(session.cluster); !running && retry.again(running.error());)
      running = running_reassignments(session.cluster);
    if (!running) return std::unexpected(running.error());
    if (running->empty()) {
      TRY_ASSIGN(const bool removed, remove_throttles(session.cluster));
      if (removed) return {};
      continue;
    }
    std::string line = transfer_summary(session.cluster, *running);
    if (line != reported) session.warn(line);
    reported = std::move(line);
  }
}

Status wait_for_moves(Session& session) {
  TRY(await_reassignments(session));
  TRY(await_log_dir_moves(session));
  print(session.out, session.format, Description{{{"running_reassignments", 0}, {"throttled", false}}, {}});
  return {};
}

using MoveTargets = std::map<std::string, std::map<int32_t, std::vector<int32_t>>>;  // by topic and partition

// A cancelled reassignment leaves the list of running ones just as a completed one does.
void check_targets_reached(Session& session, const MoveTargets& targets) {
  if (targets.empty()) return;
  const auto missed = [&](const TopicInfo& topic) {
    std::vector<int32_t> indexes;
    const auto wanted = targets.find(topic.name);
    if (wanted == targets.end()) return indexes;
    for (const auto& [index, replicas] : wanted->second)
      if (const PartitionInfo* now = topic.partition(index);
          now && !std::ranges::is_permutation(now->replicas, replicas))
        indexes.push_back(index);
    return indexes;
  };
  std::vector<std::string> names;
  names.reserve(targets.size());
  for (const auto& [name, partitions] : targets) names.push_back(name);
  for (const TopicInfo& topic :
       wait_until_shown(session.cluster, names, [&](const TopicInfo& seen) { return missed(seen).empty(); }))
    for (const int32_t index : missed(topic))
      session.failed(
          {ErrorCode::kNoReassignmentInProgress,
           fmt::format("{}-{} is not on its target brokers: the reassignment was cancelled or replaced",
                       topic.name, index)});
}

Status start(Session& session, const PlanOptions& options) {
  std::optional<LoadSamples> samples;
  TRY_ASSIGN(const auto moves, make_plan(session, options, samples));
  std::vector<ReassignmentWish> wishes;
  for (const Move& move : moves) wishes.push_back({move.topic, move.partition, move.replicas});
  std::map<ReplicaId, std::string> log_dirs;  // of the partitions whose reassignment is accepted
  MoveTargets targets;
  if (options.throttle != 0 && moves.empty()) {  // the moves of an earlier run get this run's rate
    TRY_ASSIGN(const auto running, running_moves(session, options.topics));
    for (const Move& move : running) targets[move.topic][move.partition] = move.replicas;
  }
  const Outcome shown{{"topic", "partition", "target"}, [&](size_t i) {
                        targets[moves[i].topic][moves[i].partition] = moves[i].replicas;
                        log_dirs.merge(log_dirs_of(moves[i]));
                        return std::vector<Cell>{moves[i].topic, moves[i].partition, moves[i].replicas};
                      }};
  if (options.throttle == 0 || (wishes.empty() && targets.empty())) {
    TRY(alter(session, wishes, true, shown));
    return move_between_log_dirs(session, std::move(log_dirs));
  }
  Status done = set_throttles(session.cluster, wishes, options.throttle);
  if (done) done = alter(session, wishes, true, shown);
  std::set<int32_t> brokers;
  for (const auto& [replica, path] : log_dirs) brokers.insert(std::get<2>(replica));
  if (done && !brokers.empty()) done = set_log_dir_throttle(session.cluster, &brokers, options.throttle);
  if (done) done = move_between_log_dirs(session, log_dirs);
  if (session.exit_code != kDone) log_dirs.clear();  // a refused move is reported only once
  if (done) {
    session.warn("waiting to remove the throttle; after an interruption, `moldau reassign wait` does that");
    done = await_reassignments(session);
  }
  if (done) check_targets_reached(session, targets);
  if (done && !brokers.empty()) done = await_log_dir_moves(session, std::move(log_dirs));
  if (!done) session.warn("the throttle may still be set; `moldau reassign wait` removes it");
  return done;
}

// ---- list, cancel

Status list_reassignments(Session& session) {
  TRY_ASSIGN(const auto running, running_reassignments(session.cluster));
  Table table{"reassignments", {"topic", "partition", "replicas", "adding", "removing"}, {}};
  for (const Reassignment& r : running)
    table.rows.push_back({r.topic, r.partition, r.replicas, r.adding, r.removing});
  print(session.out, session.format, table);
  return {};
}

struct CancelOptions {
  std::vector<std::string> topics;
  std::string file;
  bool all = false;
};

using PartitionNames = std::set<std::pair<std::string, int32_t>>;

// Returns the partitions that were moving.
Result<PartitionNames> cancel_log_dir_moves(Session& session,
                                            const std::function<bool(const ReplicaId&)>& chosen) {
  TRY_ASSIGN(const auto locations, replica_locations(session.cluster));
  std::map<ReplicaId, std::string> paths;
  PartitionNames partitions;
  for (const auto& [replica, location] : locations) {
    if (location.future_path.empty() || !chosen(replica)) continue;
    paths[replica] = location.path;
    partitions.emplace(std::get<0>(replica), std::get<1>(replica));
  }
  TRY(move_between_log_dirs(session, std::move(paths)));
  return partitions;
}

Status cancel(Session& session, const CancelOptions& options) {
  if (options.topics.empty() && options.file.empty() && !options.all)
    return fail(ErrorCode::kInvalidRequest,
                "nothing to cancel was given: name topics, or use --file with the plan, or --all");
  std::vector<Move> moves;
  if (!options.file.empty()) {
    TRY_ASSIGN(moves, read_plan(session, options.file));
  }
  std::map<ReplicaId, std::string> planned;
  for (const Move& move : moves) planned.merge(log_dirs_of(move));
  PartitionNames only_log_dirs;  // cancelled, and not being reassigned
  if (options.file.empty() || !planned.empty()) {
    const auto chosen = [&](const ReplicaId& replica) {
      if (!options.file.empty()) return planned.contains(replica);
      return options.all || std::ranges::find(options.topics, std::get<0>(replica)) != options.topics.end();
    };
    TRY_ASSIGN(only_log_dirs, cancel_log_dir_moves(session, chosen));
  }
  TRY_ASSIGN(const auto running, running_reassignments(session.cluster));
  for (const Reassignment& r : running) only_log_dirs.erase({r.topic, r.partition});
  std::vector<std::vector<Cell>> rows;
  for (const auto& [topic, partition] : only_log_dirs) rows.push_back({topic, partition});
  std::vector<ReassignmentWish> wishes;
  if (!options.file.empty()) {
    for (const Move& move : moves)
      if (!only_log_dirs.contains({move.topic, move.partition}))
        wishes.push_back({move.topic, move.partition, std::nullopt});
  } else {
    for (const Reassignment& r : running)
      if (options.all || std::ranges::find(options.topics, r.topic) != options.topics.end())
        wishes.push_back({r.topic, r.partition, std::nullopt});
    for (const std::string& topic : options.topics)
      if (std::ranges::find(running, topic, &Reassignment::topic) == running.end() &&
          std::ranges::none_of(only_log_dirs, [&](const auto& p) { return p.first == topic; }))
        session.warn(fmt::format("no reassignment of topic {} is in progress", topic));
  }
  return alter(session, wishes, true,
               {{"topic", "partition"},
                [&](size_t i) {
                  return std::vector<Cell>{wishes[i].topic, wishes[i].partition};
                }},
               std::move(rows));
}

// ---- progress

Status progress(Session& session, const std::string& file, const WatchOptions& options) {
  std::vector<Move> plan;
  if (!file.empty()) {
    TRY_ASSIGN(plan, read_plan(session, file));
  }
  ReassignmentProgress progress(session, std::move(plan));
  return watch(session, options, [&progress] { return progress.show(); });
}

void add_plan_options(CLI::App& app, PlanOptions& options) {
  app.add_option("TOPIC", options.topics, "topics whose replicas move; default: all");
  app.add_option("--from", options.from,
                 "brokers to move replicas off, as in 1,2; default with --to: all other brokers")
      ->delimiter(',');
  app.add_option("--to", options.to, "brokers that may receive replicas; default: all that are not in --from")
      ->delimiter(',');
  app.add_option("-r,--replication-factor", options.replication_factor,
                 "the new number of replicas; default: unchanged")
      ->check(CLI::Range(1, 32767));
  app.add_option("-f,--file", options.file,
                 "read a plan in the JSON format of kafka-reassign-partitions; - is standard input")
      ->type_name("FILE");
  app.add_flag("--balance", options.balance, "even out replicas and preferred leaders over brokers and racks")
      ->excludes("--file");
  add_load_options(app, options.load);
}

}  // namespace

void add_reassign_actions(CommandLine& line) {
  auto planned = std::make_shared<PlanOptions>();
  add_plan_options(
      line.add("plan", "show which replicas would move; --format json prints a plan for start --file",
               [planned](Session& s) { return plan(s, *planned); }),
      *planned);
  auto started = std::make_shared<PlanOptions>();
  CLI::App& start_app = line.add("start", "move replicas; this replaces a partition's running reassignment",
                                 [started](Session& s) { return start(s, *started); });
  add_plan_options(start_app, *started);
  add_size_option(start_app, "--throttle", started->throttle,
                  "limit the moves to this many bytes per second on each broker, as in 50MB; waits, then "
                  "removes the limit");
  line.add("wait", "wait until no reassignment runs, then remove the replication throttles", wait_for_moves);
  line.add("list", "list the running reassignments", list_reassignments);
  auto file = std::make_shared<std::string>();
  auto watched = std::make_shared<std::shared_ptr<WatchOptions>>();
  CLI::App& shown = line.add("progress", "show the progress and the remaining time of reassignments",
                             [file, watched](Session& s) { return progress(s, *file, **watched); });
  shown
      .add_option("-f,--file", *file,
                  "show the partitions of this plan, including completed ones; - is standard input")
      ->type_name("FILE");
  *watched = add_watch_options(shown);
  auto cancelled = std::make_shared<CancelOptions>();
  CLI::App& ended = line.add("cancel", "cancel reassignments and keep the original replicas",
                             [cancelled](Session& s) { return cancel(s, *cancelled); });
  ended.add_option("TOPIC", cancelled->topics, "topics whose reassignments are cancelled");
  ended
      .add_option("-f,--file", cancelled->file, "cancel the reassignments of this plan; - is standard input")
      ->type_name("FILE");
  ended.add_flag("--all", cancelled->all, "cancel all running reassignments");
}

}  // namespace moldau::cli
