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
#include "operations/admin/assignments.h"
#include "operations/admin/disk_space.h"
#include "operations/admin/reassign_plan.h"
#include "operations/admin/reassignments.h"
#include "operations/admin/throttles.h"
#include "operations/admin/transfer.h"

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
  bool balance = false, yes = false;
  LoadOptions load;
  int64_t throttle = 0;  // bytes per second; 0: none
};

MoveWish wish_of(const PlanOptions& options, const std::set<int32_t>& cordoned) {
  MoveWish wish{
      options.topics, {options.from.begin(), options.from.end()}, {options.to.begin(), options.to.end()}, {}};
  if (options.replication_factor > 0) wish.replication_factor = options.replication_factor;
  if (options.balance) wish.goal = options.load.goal();
  wish.cordoned = cordoned;
  wish.max_disk_percent = options.load.max_disk_percent;
  return wish;
}

struct PlannedMoves {
  std::vector<Move> moves;
  Assignments view;                    // that they were planned from
  std::optional<LoadSamples> samples;  // with --balance
  std::set<int32_t> cordoned;
};

// The partitions of `view.running` that are of these topics, or of any if there are none. A new plan takes their moves as done.
std::vector<Move> running_moves(const Assignments& view, const std::vector<std::string>& topics) {
  std::vector<Move> moves;
  for (const Reassignment& r : view.running) {
    if (!topics.empty() && std::ranges::find(topics, r.topic) == topics.end()) continue;
    moves.push_back({r.topic, r.partition, r.replicas});
    for (const int32_t id : r.removing) std::erase(moves.back().replicas, id);
  }
  return moves;
}

Result<PlannedMoves> make_plan(Session& session, const PlanOptions& options) {
  PlannedMoves planned;
  if (!options.file.empty()) {
    TRY_ASSIGN(planned.moves, read_plan(session, options.file));
    return planned;
  }
  if (options.from.empty() && options.to.empty() && options.replication_factor == 0 && !options.balance)
    return fail(
        ErrorCode::kInvalidRequest,
        "no moves were given: use --from, --to, --replication-factor, --balance, or --file with a plan");
  if (options.balance) {  // first, because the replicas may change meanwhile
    TRY(session.cluster.learn_brokers());
    planned.samples = measure_load(session, options.load);
  }
  TRY_ASSIGN(planned.view, current_assignments(session.cluster));
  const std::vector<TopicInfo> topics = planned.view.targets();
  for (const std::string& name : options.topics)
    if (std::ranges::find(topics, name, &TopicInfo::name) == topics.end())
      return std::unexpected(no_topic({.name = name, .error = ErrorCode::kUnknownTopicOrPartition}));
  planned.cordoned = cordoned_brokers(session.cluster);
  for (const int32_t id : planned.cordoned)
    session.warn(fmt::format("broker {} gets no replicas, because of cordoned.log.dirs", id));
  const MoveWish wish = wish_of(options, planned.cordoned);
  TRY_ASSIGN(MovePlan plan,
             plan_moves(topics, planned.view.brokers, wish, planned.samples ? &*planned.samples : nullptr));
  if (!options.load.measures.empty())
    warn_if_uneven(session, cost_of(topics, plan.moves, *planned.samples), wish);
  if (plan.pinned > 0)
    session.warn(
        fmt::format("partitions left as they are because a replica is a placeholder, or on a fenced or "
                    "excluded broker: {}",
                    plan.pinned));
  planned.moves = std::move(plan.moves);
  return planned;
}

Status plan(Session& session, const PlanOptions& options) {
  TRY_ASSIGN(PlannedMoves planned, make_plan(session, options));
  const std::vector<Move>& moves = planned.moves;
  if (session.format == Format::kJson) {  // as `start --file` and kafka-reassign-partitions take it
    session.out << moves_json(moves) << '\n';
    return {};
  }
  if (!options.file.empty()) {
    TRY_ASSIGN(planned.view, read_assignments(session.cluster));
  }
  Table table{"moves", {"topic", "partition", "replicas", "target"}, {}};
  for (const Move& move : moves) {
    const PartitionInfo* now = find_partition(planned.view.topics, move.topic, move.partition);
    table.rows.push_back({move.topic, move.partition, now ? Cell(now->replicas) : Cell(), move.replicas});
  }
  if (!moves.empty())
    print(session.out, session.format, table);
  else if (running_moves(planned.view, options.topics).empty())
    session.out << "nothing has to move\n";
  else
    session.out << "no further moves are needed; `moldau reassign list` shows those that still run\n";
  if (!planned.samples && !moves.empty()) planned.samples = measure_load(session, options.load);
  if (planned.samples)
    print_cost(session, cost_of(planned.view.targets(), moves, *planned.samples), options.load.goal());
  return {};
}

// Returns the positions of the wishes that the cluster took. Each other one gets a line on standard error, unless
// `is_overtaken` says of its error that a change in the cluster has made the wish needless.
Result<std::vector<size_t>> alter(Session& session, std::span<const ReassignmentWish> wishes,
                                  bool allow_factor, const std::function<bool(ErrorCode)>& is_overtaken) {
  auto answers = alter_reassignments(session.cluster, wishes, allow_factor);
  for (Retry retry(session.cluster);
       !answers && answers.error().code == ErrorCode::kNotController && retry.again(answers.error());)
    answers = alter_reassignments(session.cluster, wishes, allow_factor);
  if (!answers) return std::unexpected(answers.error());
  std::vector<size_t> taken;
  for (size_t i = 0; i < wishes.size(); ++i) {
    const ReassignmentAnswer& answer = (*answers)[i];
    if (answer.error == ErrorCode::kNone)
      taken.push_back(i);
    else if (!is_overtaken(answer.error))
      session.failed({answer.error, answer.message});
  }
  return taken;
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
    return remove_log_dir_throttle(session.cluster);
  }
}

using MoveTargets = MovedPartitions;

// Waits until no reassignment runs. Then it removes the throttle of `own`, which stay throttled to `rate` until then, or without a
// rate all throttles.
Status await_reassignments(Session& session, const MoveTargets& own = {}, int64_t rate = 0,
                           const std::map<int32_t, ThrottleKeys>& former = {}) {
  Cluster& cluster = session.cluster;
  std::string reported;
  const auto look = [&]() -> Result<bool> {
    TRY_ASSIGN(auto running, running_reassignments(cluster));
    if (running.empty() && rate == 0) return remove_throttles(cluster);
    if (running.empty()) {
      TRY(end_throttles(cluster, own, former));
      return true;
    }
    std::string line = transfer_summary(cluster, running);
    if (line != reported) session.warn(line);
    reported = std::move(line);
    std::erase_if(running, [&](const Reassignment& r) { return !own.contains({r.topic, r.partition}); });
    if (!running.empty()) TRY(keep_throttles(cluster, running, rate));
    return false;
  };
  for (;; cluster.wire().pause(std::chrono::milliseconds(500))) {
    Result<bool> ended = look();
    for (Retry retry(cluster); !ended && retry.again(passing(ended.error()));) ended = look();
    if (!ended) return std::unexpected(ended.error());
    if (*ended) return {};
  }
}

Status wait_for_moves(Session& session) {
  TRY(await_reassignments(session));
  TRY(await_log_dir_moves(session));
  session.conclude("No reassignment is running, and no throttle is set.",
                   Description{{{"running_reassignments", 0}, {"throttled", false}}, {}});
  return {};
}

class ReassignmentStart {
 public:
  ReassignmentStart(Session& session, const PlanOptions& options)
      : session_(session), cluster_(session.cluster), options_(options) {}

  Status run() {
    TRY_ASSIGN(planned_, make_plan(session_, options_));
    TRY(check());
    const std::vector<Move> running =
        options_.file.empty() ? running_moves(planned_.view, options_.topics) : std::vector<Move>();
    if (options_.throttle != 0 && planned_.moves.empty())  // the moves of an earlier run get this run's rate
      for (const Move& move : running) targets_[{move.topic, move.partition}] = move.replicas;
    if (options_.throttle != 0 && (!planned_.moves.empty() || !targets_.empty()))
      return run_throttled(planned_.moves);
    TRY(send(planned_.moves));
    TRY(move_between_log_dirs(session_, std::move(log_dirs_)));
    if (!targets_.empty())
      session_.conclude(fmt::format(
          "Started to reassign {}; `moldau reassign wait` returns when that is done.", partitions()));
    else if (planned_.moves.empty())
      say_that_nothing_moves(!running.empty());
    return {};
  }

 private:
  Status check() {
    const std::vector<ReassignmentWish> wishes = wishes_of(planned_.moves);
    if (options_.file.empty())
      return options_.topics.empty()
                 ? session_.allow(losses_of_replicas(wishes, planned_.view.targets()), options_.yes)
                 : Status();
    TRY_ASSIGN(planned_.view, read_assignments(cluster_));
    TRY_ASSIGN(const auto errors, check_plan(cluster_, planned_.view, wishes));
    for (const Error& error : errors) session_.failed(error);
    return errors.empty() ? Status() : fail(ErrorCode::kInvalidReplicaAssignment, "nothing was started");
  }

  void say_that_nothing_moves(bool are_moves_running) {
    if (!session_.is_read_by_person())
      session_.warn(are_moves_running ? "no further moves are needed" : "nothing has to move");
    session_.conclude(
        are_moves_running
            ? "No further moves are needed; `moldau reassign wait` waits for those that still run."
            : "Nothing has to move.");
  }

  std::string partitions() const { return count_phrase(std::ssize(targets_), "partition"); }

  // Unless the user asks for a factor, the controller refuses a move that was planned before another one changed it.
  Status send(const std::vector<Move>& moves) {
    const bool is_given = !options_.file.empty();
    const auto is_deleted = [&](ErrorCode error) {
      return !is_given && error == ErrorCode::kUnknownTopicOrPartition;
    };
    TRY_ASSIGN(const auto taken,
               alter(session_, wishes_of(moves), is_given || options_.replication_factor > 0, is_deleted));
    Table table{"reassignments", {"topic", "partition", "target"}, {}};
    for (const size_t i : taken) {
      targets_[{moves[i].topic, moves[i].partition}] = moves[i].replicas;
      log_dirs_.merge(log_dirs_of(moves[i]));
      table.rows.push_back({moves[i].topic, moves[i].partition, moves[i].replicas});
    }
    if (session_.format == Format::kJson || (!table.rows.empty() && !session_.is_read_by_person()))
      print(session_.out, session_.format, table);
    return {};
  }

  Status run_throttled(const std::vector<Move>& moves) {
    const Status done = move_and_wait(moves);
    if (!done) {
      if (!end_throttles(cluster_, throttled_, former_rates_) || !log_dir_brokers_.empty())
        session_.warn("the throttle may still be set; `moldau reassign wait` removes it");
      return done;
    }
    if (session_.exit_code != kDone) return {};
    const std::string_view next =
        options_.balance ? "; `moldau elect preferred --all` now evens out the leaders" : "";
    if (!session_.is_read_by_person())
      session_.warn(fmt::format("reassigned {} and removed the throttle", partitions()));
    session_.conclude(fmt::format("Reassigned {} and removed the throttle{}.", partitions(), next));
    return {};
  }

  Status move_and_wait(const std::vector<Move>& moves) {
    former_rates_ = known_throttle_rates(cluster_);
    throttled_ = targets_;
    for (const Move& move : moves) throttled_[{move.topic, move.partition}] = move.replicas;
    TRY(set_throttles(cluster_, wishes_of(moves), options_.throttle));
    TRY(send(moves));
    for (const auto& [replica, path] : log_dirs_) log_dir_brokers_.insert(std::get<2>(replica));
    if (!log_dir_brokers_.empty()) TRY(set_log_dir_throttle(cluster_, log_dir_brokers_, options_.throttle));
    TRY(move_between_log_dirs(session_, log_dirs_));
    if (session_.exit_code != kDone) log_dirs_.clear();  // a refused move is reported only once
    session_.warn(
        "waiting for the moves. They go on after an interruption, and Moldau's controller removes their "
        "throttle");
    TRY(await_reassignments(session_, throttled_, options_.throttle, former_rates_));
    check_targets_reached();
    return log_dir_brokers_.empty() ? Status() : await_log_dir_moves(session_, std::move(log_dirs_));
  }

  // A cancelled reassignment leaves the list of running ones just as a completed one does. One that was replaced, as by the
  // same command at the same time, is a failure only if the partition is not where the options want it.
  void check_targets_reached() {
    const auto view = read_assignments(cluster_);
    if (!view) return;
    MoveTargets misplaced;
    const auto rest = plan_moves(view->targets(), view->brokers, wish_of(options_, planned_.cordoned),
                                 planned_.samples ? &*planned_.samples : nullptr);
    for (const Move& move : rest ? std::span(rest->moves) : std::span<const Move>())
      misplaced[{move.topic, move.partition}];
    for (const auto& [name, replicas] : targets_) {
      const PartitionInfo* now = find_partition(view->topics, name.first, name.second);
      if (!now || std::ranges::is_permutation(now->replicas, replicas)) continue;
      if (options_.file.empty() && rest && (!misplaced.contains(name) || was_rebalanced(name.first, *now)))
        continue;
      session_.failed(
          {ErrorCode::kNoReassignmentInProgress,
           fmt::format("{}-{} is not on its target brokers: the reassignment was cancelled or replaced",
                       name.first, name.second)});
    }
  }

  // Another balance has chosen other brokers. A new plan may still move the partition, because topics come and go.
  bool was_rebalanced(const std::string& topic, const PartitionInfo& now) const {
    const PartitionInfo* before = find_partition(planned_.view.topics, topic, now.index);
    return options_.balance && before && !std::ranges::is_permutation(now.replicas, before->replicas);
  }

  Session& session_;
  Cluster& cluster_;
  const PlanOptions& options_;
  PlannedMoves planned_;
  MoveTargets targets_, throttled_;
  std::map<int32_t, ThrottleKeys> former_rates_;
  std::map<ReplicaId, std::string> log_dirs_;  // of the partitions whose reassignment is accepted
  std::set<int32_t> log_dir_brokers_;
};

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

// `log_dir_moves` were cancelled before. A reassignment that the command has found itself may have ended since.
Status send_cancellations(Session& session, std::span<const ReassignmentWish> wishes, bool are_given,
                          const PartitionNames& log_dir_moves) {
  TRY_ASSIGN(const auto taken, alter(session, wishes, true, [are_given](ErrorCode error) {
               return !are_given && (error == ErrorCode::kNoReassignmentInProgress ||
                                     error == ErrorCode::kUnknownTopicOrPartition);
             }));
  Table table{"reassignments", {"topic", "partition"}, {}};
  for (const auto& [topic, partition] : log_dir_moves) table.rows.push_back({topic, partition});
  for (const size_t i : taken) table.rows.push_back({wishes[i].topic, wishes[i].partition});
  session.conclude(
      fmt::format("Cancelled the reassignment of {}.", count_phrase(std::ssize(table.rows), "partition")),
      table);
  if (table.rows.empty() && session.exit_code == kDone)
    session.conclude("There was no reassignment to cancel.");
  return {};
}

// With a mistyped name, the reassignment that the user means goes on, so the command must not succeed.
void report_nothing_to_cancel(Session& session, const std::string& name) {
  if (const auto topic = existing_topic(session.cluster, name); !topic) return session.failed(topic.error());
  session.warn(fmt::format("no reassignment of topic {} is in progress", name));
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
        report_nothing_to_cancel(session, topic);
  }
  return send_cancellations(session, wishes, !options.file.empty(), only_log_dirs);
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
                                 [started](Session& s) { return ReassignmentStart(s, *started).run(); });
  add_plan_options(start_app, *started);
  add_size_option(
      start_app, "--throttle", started->throttle,
      "limit the moves to this many bytes per second on each broker, as in 50MB, and wait for them");
  start_app.add_flag("-y,--yes", started->yes,
                     "do not ask before lowering the replication factor of all topics; a script needs this");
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
