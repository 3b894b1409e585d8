#include "cli/txn/txn_command.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <ostream>

#include "cli/command_line.h"
#include "client/topics.h"
#include "operations/admin/hanging_search.h"
#include "operations/admin/transaction_requests.h"

namespace moldau::cli {
namespace {

constexpr int64_t kMinuteMs = 60'000;

Status run_list(Session& session, const TransactionFilter& filter) {
  std::vector<Error> failures;
  TRY_ASSIGN(const auto listed, list_transactions(session.cluster, filter, failures));
  Table table{"transactions", {"transactional_id", "coordinator", "producer_id", "state"}, {}};
  for (const ListedTransaction& t : listed)
    table.rows.push_back({t.transactional_id, t.coordinator.value, t.producer_id, t.state});
  print(session.out, session.format, table);
  for (const Error& failure : failures) session.failed(failure);
  return {};
}

Description description_of(const TransactionDescription& t, WallMs now) {
  Table partitions{"partitions", {"topic", "partition"}, {}};
  for (const TopicPartitionName& p : t.partitions) partitions.rows.push_back({p.topic, p.partition});
  const bool started = t.start_time >= 0;
  // The coordinator keeps the start time of a completed transaction, but not its end.
  const bool running = started && t.is_running();
  return {{{"transactional_id", t.transactional_id},
           {"coordinator", t.coordinator.value},
           {"producer_id", t.producer_id},
           {"producer_epoch", int32_t{t.producer_epoch}},
           {"state", t.state},
           {"timeout_ms", t.timeout_ms},
           {"start_time_ms", started ? Cell(t.start_time) : Cell()},
           {"duration_ms", running ? Cell(now - t.start_time) : Cell()}},
          {std::move(partitions)}};
}

Status run_describe(Session& session, const std::vector<std::string>& ids) {
  TRY(session.cluster.learn_brokers());
  std::vector<Description> descriptions;
  for (const std::string& id : ids) {
    if (const auto found = describe_transaction(session.cluster, id))
      descriptions.push_back(description_of(*found, session.wall_ms()));
    else
      session.failed(found.error());
  }
  print(session.out, session.format, descriptions);
  return {};
}

struct SearchScope {
  std::optional<std::string> topic;
  std::optional<int32_t> partition, broker;
};

Result<std::set<TopicPartitionName>> partitions_in(Cluster& cluster, const SearchScope& scope) {
  std::vector<TopicInfo> topics;
  if (scope.topic) {
    TRY_ASSIGN(TopicInfo topic, existing_topic(cluster, *scope.topic));
    if (scope.partition && !topic.partition(*scope.partition))
      return fail(ErrorCode::kUnknownTopicOrPartition,
                  fmt::format("topic {} has no partition {}", topic.name, *scope.partition));
    topics.push_back(std::move(topic));
  } else {
    TRY_ASSIGN(topics, all_topics(cluster));
  }
  if (scope.broker && !cluster.brokers().contains(BrokerId(*scope.broker)))
    return fail(ErrorCode::kBrokerNotAvailable,
                fmt::format("broker {} is unknown or fenced; `moldau cluster brokers` lists the brokers",
                            *scope.broker));
  std::set<TopicPartitionName> partitions;
  for (const TopicInfo& topic : topics) {
    for (const PartitionInfo& p : topic.partitions) {
      if (scope.partition && p.index != *scope.partition) continue;
      if (scope.broker && std::ranges::find(p.replicas, *scope.broker) == p.replicas.end()) continue;
      partitions.insert({topic.name, p.index});
    }
  }
  if (scope.topic && scope.broker && partitions.empty())
    return fail(
        ErrorCode::kReplicaNotAvailable,
        fmt::format("broker {} has no replica of {}", *scope.broker,
                    scope.partition ? partition_text({*scope.topic, *scope.partition}) : *scope.topic));
  return partitions;
}

struct FindOptions {
  SearchScope scope;
  int32_t max_timeout_minutes = 15;
};

Result<std::vector<OpenTransaction>> find_hanging(Session& session, const FindOptions& options) {
  Cluster& cluster = session.cluster;
  std::optional<BrokerId> replica;
  if (options.scope.broker) replica = BrokerId(*options.scope.broker);
  TRY_ASSIGN(const auto partitions, partitions_in(cluster, options.scope));
  return find_hanging_transactions(cluster, partitions, replica,
                                   session.wall_ms() - options.max_timeout_minutes * kMinuteMs);
}

Status run_find_hanging(Session& session, const FindOptions& options) {
  if (!options.scope.topic && !options.scope.broker)
    return invalid_request("give --topic or --broker-id, to limit the search");
  TRY_ASSIGN(const auto hanging, find_hanging(session, options));
  Table table{"transactions",
              {"topic", "partition", "producer_id", "producer_epoch", "coordinator_epoch", "start_offset",
               "last_timestamp", "idle_minutes"},
              {}};
  const WallMs now = session.wall_ms();
  for (const OpenTransaction& t : hanging)
    table.rows.push_back({t.partition.topic, t.partition.partition, t.producer_id, int32_t{t.producer_epoch},
                          t.coordinator_epoch, t.start_offset, t.last_timestamp,
                          idle_ms(t, now) / kMinuteMs});
  print(session.out, session.format, table);
  return {};
}

struct AbortOptions {
  OpenTransaction given;  // the partition, and either the start offset or the producer
  bool dry_run = false, yes = false;
};

Result<OpenTransaction> transaction_to_abort(Cluster& cluster, const OpenTransaction& given) {
  if (given.start_offset < 0 && given.producer_id < 0)
    return invalid_request(
        "give --start-offset, or else --producer-id, --producer-epoch and --coordinator-epoch");
  TRY_ASSIGN(const auto partitions,
             partitions_in(cluster, {given.partition.topic, given.partition.partition, std::nullopt}));
  if (given.start_offset < 0) return given;
  TRY_ASSIGN(const auto open, find_open_transactions(cluster, partitions, std::nullopt));
  const auto found = std::ranges::find(open, given.start_offset, &OpenTransaction::start_offset);
  if (found != open.end()) return *found;
  return fail(ErrorCode::kInvalidTxnState, fmt::format("no open transaction starts at offset {} of {}",
                                                       given.start_offset, partition_text(given.partition)));
}

// Why the abort may do harm; empty if the transaction is hanging.
std::string abort_risk(Cluster& cluster, const OpenTransaction& open) {
  const auto known = describe_producers_transactions(cluster, std::span(&open, 1));
  if (!known) return "cannot check that the transaction is hanging: " + known.error().message;
  const TransactionDescription* owner = owner_of(open, *known);
  if (!owner) return {};
  return fmt::format(
      "the transaction is not hanging: transactional id {} is in state {}. If it commits, its records in {} "
      "are lost",
      owner->transactional_id, owner->state, partition_text(open.partition));
}

Status run_abort(Session& session, const AbortOptions& options) {
  TRY_ASSIGN(const OpenTransaction open, transaction_to_abort(session.cluster, options.given));
  if (const std::string risk = options.yes ? "" : abort_risk(session.cluster, open); !risk.empty()) {
    session.warn(risk);
    if (!options.dry_run && !(session.interactive && session.confirm("Abort it anyway?")))
      return fail(ErrorCode::kInvalidTxnState,
                  "the transaction was not aborted; --yes aborts it without the check");
  }
  if (!options.dry_run) TRY(write_abort_marker(session.cluster, open));
  Table table{"aborted",
              {"topic", "partition", "producer_id", "producer_epoch", "coordinator_epoch", "start_offset"},
              {}};
  table.rows.push_back({open.partition.topic, open.partition.partition, open.producer_id,
                        int32_t{open.producer_epoch}, abort_coordinator_epoch(open),
                        open.start_offset < 0 ? Cell() : Cell(open.start_offset)});
  session.conclude(
      fmt::format("{} the transaction of producer {} in {}.", options.dry_run ? "Would abort" : "Aborted",
                  open.producer_id, partition_text(open.partition)),
      table);
  if (options.dry_run) session.note_dry_run();
  return {};
}

// CLI11 reads an empty value, as from an unset shell variable, as 0 or as an option that was not given.
std::string refuse_empty(const std::string& value) {
  return value.empty() ? "must not be empty" : "";
}

template <class Value>
CLI::Option* add_number(CLI::App& app, const std::string& name, Value& value, int64_t min, int64_t max,
                        const std::string& description) {
  return app.add_option(name, value, description)->check(CLI::Range(min, max).description(""));
}

void add_list(CommandLine& line) {
  auto filter = std::make_shared<TransactionFilter>();
  CLI::App& app = line.add("list", "list the transactional ids of all coordinators",
                           [filter](Session& s) { return run_list(s, *filter); });
  app.add_option("--state", filter->states, "list only ids in this state, such as Ongoing; may be repeated")
      ->allow_extra_args(false);
  accept_duration(
      add_number(app, "--duration-filter", filter->min_duration_ms, -1, INT64_MAX,
                 "list only transactions that started more than this many milliseconds ago; or as in 1h"),
      1);
  app.add_option("--transactional-id-pattern", filter->id_pattern,
                 "list only ids that match this RE2 regular expression as a whole");
}

void add_txn_describe(CommandLine& line) {
  auto ids = std::make_shared<std::vector<std::string>>();
  line.add("describe", "show the producer, state and partitions of transactional ids",
           [ids](Session& s) { return run_describe(s, *ids); })
      .add_option("ID", *ids, "transactional ids")
      ->required()
      ->check(refuse_empty);
}

void add_find_hanging(CommandLine& line) {
  auto options = std::make_shared<FindOptions>();
  CLI::App& app = line.add("find-hanging", "find open transactions that no coordinator will end",
                           [options](Session& s) { return run_find_hanging(s, *options); });
  CLI::Option* topic =
      app.add_option("--topic", options->scope.topic, "search this topic")->check(refuse_empty);
  add_number(app, "-p,--partition", options->scope.partition, 0, INT32_MAX, "search only this partition")
      ->needs(topic);
  add_number(app, "--broker-id", options->scope.broker, 0, INT32_MAX,
             "search this broker's replicas, instead of the leaders");
  accept_duration(
      add_number(app, "--max-transaction-timeout", options->max_timeout_minutes, 0, INT32_MAX,
                 "skip transactions whose last record is at most this many minutes old; or as in 1h"),
      kMinuteMs)
      ->capture_default_str();
}

void add_abort(CommandLine& line) {
  auto options = std::make_shared<AbortOptions>();
  OpenTransaction& given = options->given;
  CLI::App& app = line.add("abort", "abort a hanging transaction in one partition",
                           [options](Session& s) { return run_abort(s, *options); });
  app.add_option("--topic", given.partition.topic, "the topic")->required()->check(refuse_empty);
  add_number(app, "-p,--partition", given.partition.partition, 0, INT32_MAX, "the partition")->required();
  CLI::Option* start = add_number(app, "--start-offset", given.start_offset, 0, INT64_MAX,
                                  "the transaction's first offset, as find-hanging shows it");
  CLI::Option* producer = add_number(app, "--producer-id", given.producer_id, 0, INT64_MAX,
                                     "name the transaction by its producer, for brokers before Kafka 3.0")
                              ->excludes(start);
  producer->needs(
      add_number(app, "--producer-epoch", given.producer_epoch, 0, INT16_MAX, "the producer's epoch")
          ->needs(producer));
  producer->needs(add_number(app, "--coordinator-epoch", given.coordinator_epoch, -1, INT32_MAX,
                             "the coordinator epoch of the producer's last marker, or -1")
                      ->needs(producer));
  app.add_flag("--dry-run", options->dry_run, "show the transaction and change nothing");
  app.add_flag("-y,--yes", options->yes, "do not check that the transaction is hanging");
}

void add_txn_actions(CommandLine& line) {
  add_list(line);
  add_txn_describe(line);
  add_find_hanging(line);
  add_abort(line);
}

}  // namespace

ClientCommand txn_command() {
  return {"txn", "list and describe transactions, and find and abort hanging ones", add_txn_actions};
}

}  // namespace moldau::cli
