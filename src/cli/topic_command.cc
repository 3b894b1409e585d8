#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>

#include "cli/commands.h"
#include "cli/topic_deletion.h"
#include "client/topics.h"
#include "operations/admin/config_keys.h"
#include "operations/admin/configs.h"
#include "operations/admin/reassignments.h"
#include "operations/admin/replica_lag.h"
#include "operations/admin/replica_usage.h"
#include "operations/admin/topic_changes.h"
#include "operations/admin/topic_summaries.h"
#include "operations/storage/segment_holds.h"

namespace moldau::cli {
namespace {

bool is_unknown(const TopicInfo& topic) {
  return topic.error == ErrorCode::kUnknownTopicOrPartition;
}

int64_t count_placeholders(const TopicInfo& topic) {
  int64_t count = 0;
  for (const PartitionInfo& p : topic.partitions) count += client::count_placeholders(p);
  return count;
}

void warn_of_placeholders(Session& session, const std::vector<TopicInfo>& topics) {
  for (const TopicInfo& topic : topics)
    if (const int64_t count = count_placeholders(topic); count > 0)
      session.warn(
          fmt::format("{} has {} placeholder replica{}, because too few brokers are active for replication "
                      "factor {}. A placeholder holds no data until another broker joins",
                      topic.name, count, count == 1 ? "" : "s", topic.partitions.front().replicas.size()));
}

// ---- create

struct CreateOptions {
  std::vector<std::string> names, configs;
  std::string replicas;
  int32_t partitions = -1;
  int32_t replication_factor = -1;
  bool if_not_exists = false, dry_run = false;
};

// "1:2,2:3": the brokers of partition 0, of partition 1, …
Result<std::vector<std::vector<int32_t>>> parse_replicas(std::string_view text) {
  std::vector<std::vector<int32_t>> out(1);
  const char* p = text.data();
  const char* const end = p + text.size();
  while (true) {
    const auto number = std::from_chars(p, end, out.back().emplace_back());
    p = number.ptr;
    if (number.ec != std::errc() || (p != end && *p != ':' && *p != ','))
      return fail(ErrorCode::kInvalidRequest,
                  fmt::format("{}: must list the brokers of each partition, as in 1:2,2:3", text));
    if (p == end) return out;
    if (*p++ == ',') out.emplace_back();
  }
}

Result<std::vector<NewTopic>> new_topics(const CreateOptions& options) {
  NewTopic topic{"", options.partitions, options.replication_factor};
  if (!options.replicas.empty()) {
    TRY_ASSIGN(topic.replicas, parse_replicas(options.replicas));
  }
  for (const std::string& config : options.configs) {
    TRY_ASSIGN(const auto pair, split_pair("--config", config));
    topic.configs.emplace_back(pair.first, pair.second);
  }
  std::vector<NewTopic> topics;
  for (const std::string& name : options.names) topics.emplace_back(topic).name = name;
  return topics;
}

Status create(Session& session, const CreateOptions& options) {
  if (!options.dry_run)
    expect_new_partitions(session.cluster, std::ssize(options.names) * options.partitions);
  TRY_ASSIGN(const auto topics, new_topics(options));
  for (const auto& given : topics.front().configs)
    if (const auto warning = unknown_key_warning(ConfigKind::kTopic, given.first)) session.warn(*warning);
  if (options.dry_run) TRY(session.cluster.learn_brokers());
  TRY_ASSIGN(const auto outcomes, create_topics(session.cluster, topics, options.dry_run));
  Table table{"topics", {"topic", "id", "partitions", "replication_factor"}, {}};
  std::vector<std::string> created;
  std::string layout;  // the same for all topics
  for (const TopicOutcome& topic : outcomes) {
    if (topic.is(ErrorCode::kTopicAlreadyExists) && options.if_not_exists) continue;
    if (topic.error_code != 0) {
      session.failed(answer_error(topic.name, topic.error_code, topic.error_message));
      continue;
    }
    created.emplace_back(topic.name);
    if (topic.partitions > 0)
      layout = fmt::format(" with {} and replication factor {}", count_phrase(topic.partitions, "partition"),
                           topic.replication_factor);
    if (const auto active = std::ssize(session.cluster.brokers());
        options.dry_run && options.replicas.empty() && topic.replication_factor > active)
      session.warn(
          fmt::format("{} would have placeholder replicas: replication factor {} exceeds the number of "
                      "active brokers, {}",
                      topic.name, topic.replication_factor, active));
    table.rows.push_back({topic.name, topic.id.is_zero() ? Cell() : Cell(topic.id.text()),
                          topic.partitions < 0 ? Cell() : Cell(topic.partitions),
                          topic.replication_factor < 0 ? Cell() : Cell(topic.replication_factor)});
  }
  if (!options.dry_run)
    warn_of_placeholders(session, wait_until_shown(session.cluster, created, std::not_fn(is_unknown)));
  session.conclude(fmt::format("{} {}{}.", options.dry_run ? "Would create" : "Created",
                               names_phrase("topic", created), layout),
                   table);
  if (created.empty() && session.exit_code == kDone)
    session.conclude(fmt::format("Nothing was changed: the cluster already has {}.",
                                 names_phrase("topic", options.names)));
  if (options.dry_run) session.note_dry_run();
  return {};
}

// ---- list

ReplicaUsage sizes_with_warnings(Session& session) {
  ReplicaUsage usage = read_replica_usage(session.cluster, session.cluster.timeout());
  for (const auto& [broker, error] : usage.failures) session.warn("sizes are missing from " + error.message);
  return usage;
}

struct TopicListOptions {
  bool exclude_internal = false, sizes = false, deleted = false;
};

Status list(Session& session, const TopicListOptions& options) {
  if (options.deleted) return list_deleted_topics(session);
  TRY_ASSIGN(const auto topics, all_topics(session.cluster));
  const TopicSummaries summaries = summarize_topics(
      session.cluster, topics, options.sizes ? std::optional(session.cluster.timeout()) : std::nullopt);
  for (const auto& [broker, error] : summaries.failures)
    session.warn("sizes are missing from " + error.message);
  Table table{"topics", {"topic", "partitions", "replication_factor", "internal"}, {}};
  if (options.sizes) table.columns.insert(table.columns.end(), {"size", "size_of_all_replicas"});
  for (size_t i = 0; i < topics.size(); ++i) {
    const TopicSummary& summary = summaries.topics[i];
    if (summary.internal && options.exclude_internal) continue;
    table.rows.push_back({topics[i].name, static_cast<int64_t>(topics[i].partitions.size()),
                          summary.replication_factor, summary.internal});
    if (options.sizes)
      table.rows.back().insert(table.rows.back().end(),
                               {size_cell(summary.size), size_cell(summary.size_of_all_replicas)});
  }
  if (options.sizes)
    std::ranges::stable_sort(table.rows, std::greater(), [](const std::vector<Cell>& row) {
      const int64_t* size = std::get_if<int64_t>(&row[row.size() - 2].data);
      return size ? *size : -1;
    });
  print(session.out, session.format, table);
  return {};
}

// ---- describe

struct DescribeOptions {
  std::vector<std::string> names;
  bool under_replicated = false, unavailable = false, holds = false, sizes = false;
};

bool is_shown(const PartitionInfo& partition, const DescribeOptions& options) {
  if (!options.under_replicated && !options.unavailable) return true;
  return (options.under_replicated && partition.under_replicated()) ||
         (options.unavailable && !partition.has_leader());
}

Result<std::vector<TopicInfo>> described_topics(Session& session, const DescribeOptions& options) {
  if (options.names.empty()) return all_topics(session.cluster);
  TRY_ASSIGN(auto topics, named_topics(session.cluster, options.names));
  std::erase_if(topics, [&](const TopicInfo& topic) {
    if (topic.error != ErrorCode::kNone) session.failed(no_topic(topic));
    return topic.error != ErrorCode::kNone;
  });
  return topics;
}

// Not from leaders that are known not to respond.
std::vector<OffsetQuery> first_and_last(const std::vector<TopicInfo>& topics,
                                        const std::set<BrokerId>& unresponsive) {
  std::vector<OffsetQuery> out;
  for (const TopicInfo& topic : topics)
    for (const PartitionInfo& partition : topic.partitions)
      if (!unresponsive.contains(partition.leader))
        for (const int64_t which : {kEarliest, kLatest}) out.push_back({topic.name, partition.index, which});
  return out;
}

Table lag_table(const TopicInfo& topic, const std::vector<LaggingReplica>& lagging,
                const DescribeOptions& options) {
  Table table{"lagging_replicas", {"partition", "replica", "log_end_offset", "lag", "state"}, {}};
  for (const LaggingReplica& replica : lagging) {
    if (!is_shown(*topic.partition(replica.partition), options)) continue;
    const std::string_view state = replica.lag == 0                    ? "longest log"
                                   : replica.error == ErrorCode::kNone ? "lags"
                                   : replica.error == ErrorCode::kBrokerNotAvailable
                                       ? "does not answer"
                                       : error_name(replica.error);
    table.rows.push_back({replica.partition, replica.broker.value, replica.log_end, replica.lag, state});
  }
  return table;
}

Status describe(Session& session, const DescribeOptions& options) {
  TRY_ASSIGN(const auto topics, described_topics(session, options));
  std::vector<ConfigResource> resources;
  for (const TopicInfo& topic : topics) resources.push_back({ConfigKind::kTopic, topic.name});
  TRY_ASSIGN(const auto configs, describe_configs(session.cluster, resources));
  std::vector<const TopicInfo*> quorum_topics;
  for (size_t t = 0; t < topics.size(); ++t)
    if (quorum_required_acks(configs[t])) quorum_topics.push_back(&topics[t]);
  const ReplicaLags lags = find_replica_lags(session.cluster, quorum_topics);
  std::set<BrokerId> unresponsive = lags.unresponsive;
  TRY_ASSIGN(const auto offsets,
             find_offsets_quickly(session.cluster, first_and_last(topics, lags.unresponsive), unresponsive));
  const auto factors = replication_factors(session.cluster, topics, unresponsive);
  const SegmentHolds holds = options.holds ? find_segment_holds(session.cluster, topics) : SegmentHolds();
  for (const std::string& warning : holds.warnings) session.warn(warning);
  const ReplicaUsage usage = options.sizes ? sizes_with_warnings(session) : ReplicaUsage();
  std::vector<Description> out;
  size_t next = 0, next_lags = 0;
  for (size_t t = 0; t < topics.size(); ++t) {
    const TopicInfo& topic = topics[t];
    const auto k = quorum_required_acks(configs[t]);
    const std::vector<LaggingReplica>* lagging = k ? &lags.by_topic[next_lags++] : nullptr;
    Table table{
        "partitions",
        {"partition", "leader", "leader_epoch", "replicas", "isr", "offline", "start_offset", "end_offset"},
        {}};
    if (options.sizes) table.columns.emplace_back("size");
    if (options.holds) table.columns.emplace_back("hold");
    for (const PartitionInfo& p : topic.partitions) {
      std::optional<int64_t> start, end;
      if (!lags.unresponsive.contains(p.leader)) {
        start = offsets[next++].known();
        end = offsets[next++].known();
      }
      if (!is_shown(p, options)) continue;
      table.rows.push_back({p.index, p.has_leader() ? Cell(p.leader.value) : Cell(), p.leader_epoch,
                            p.replicas, p.isr, p.offline, start, end});
      if (options.sizes) table.rows.back().push_back(size_cell(usage.size_of(topic.name, p)));
      const auto hold = holds.by_partition.find({topic.name, p.index});
      if (options.holds)
        table.rows.back().push_back(hold == holds.by_partition.end() ? Cell() : Cell(hold->second));
    }
    if (table.rows.empty() && (options.under_replicated || options.unavailable)) continue;
    std::vector<std::string> overrides;
    for (const ConfigEntry& entry : configs[t].entries)
      if (entry.source == config::Source::kTopic)
        overrides.push_back(entry.name + "=" + entry.value.value_or(""));
    const size_t replicas = factors.at(topic.name);
    Description d;
    d.fields = {{"topic", topic.name},
                {"id", topic.id.is_zero() ? Cell() : Cell(topic.id.text())},
                {"internal", topic.internal || is_system_topic(topic.name)},
                {"partition_count", static_cast<int64_t>(topic.partitions.size())},
                {"replication_factor", static_cast<int64_t>(replicas)},
                {session.format == Format::kJson ? "vacant_replicas" : "placeholders",
                 placeholders_cell(count_placeholders(topic))},
                {"configs", overrides}};
    d.tables.push_back(std::move(table));
    if (lagging) {
      d.fields.push_back({"quorum_required_acks", std::min(*k, static_cast<int64_t>(replicas))});
      d.tables.push_back(lag_table(topic, *lagging, options));
    }
    out.push_back(std::move(d));
  }
  print(session.out, session.format, out);
  session.warn_unresponsive(unresponsive, "the offsets of its replicas");
  return {};
}

// ---- alter

struct AlterOptions {
  std::vector<std::string> names;
  int32_t partitions = 0;
  bool dry_run = false;
};

Status alter(Session& session, const AlterOptions& options) {
  if (!options.dry_run)
    expect_new_partitions(session.cluster, std::ssize(options.names) * options.partitions);
  std::vector<std::pair<std::string, int32_t>> wanted;
  for (const std::string& name : options.names) wanted.emplace_back(name, options.partitions);
  TRY_ASSIGN(const auto outcomes, grow_topics(session.cluster, wanted, options.dry_run));
  Table table{"topics", {"topic", "partitions"}, {}};
  std::vector<std::string> grown;
  for (const TopicOutcome& topic : outcomes) {
    if (topic.error_code != 0)
      session.failed(answer_error(topic.name, topic.error_code, topic.error_message));
    else
      table.rows.push_back({grown.emplace_back(topic.name), options.partitions});
  }
  if (!options.dry_run) {
    const auto shown = wait_until_shown(session.cluster, grown, [&](const TopicInfo& topic) {
      return std::cmp_greater_equal(topic.partitions.size(), options.partitions);
    });
    warn_of_placeholders(session, shown);
  }
  session.conclude(fmt::format("{} {} to {}.", options.dry_run ? "Would grow" : "Grew",
                               names_phrase("topic", grown), count_phrase(options.partitions, "partition")),
                   table);
  if (options.dry_run) session.note_dry_run();
  return {};
}

void add_create(CommandLine& line) {
  auto options = std::make_shared<CreateOptions>();
  CLI::App& app = line.add("create", "create topics", [options](Session& s) { return create(s, *options); });
  app.add_option("TOPIC", options->names, "topic names")->required();
  app.add_option("-p,--partitions", options->partitions,
                 "the number of partitions; default: the brokers' num.partitions");
  app.add_option("-r,--replication-factor", options->replication_factor,
                 "the number of replicas; default: one on each broker, up to 3")
      ->check(CLI::Range(INT16_MIN, INT16_MAX).description(""));
  app.add_option("--replica-assignment", options->replicas,
                 "the brokers of each partition, as in 1:2,2:3; replaces -p and -r");
  app.add_option("-c,--config", options->configs, "a topic configuration, as key=value; may be repeated")
      ->allow_extra_args(false);
  app.add_flag("--if-not-exists", options->if_not_exists, "do not fail if a topic already exists");
  app.add_flag("--dry-run", options->dry_run, "validate the request and change nothing");
}

void add_describe(CommandLine& line) {
  auto options = std::make_shared<DescribeOptions>();
  CLI::App& app = line.add("describe", "show the partitions, leaders, replicas and offsets of topics",
                           [options](Session& s) { return describe(s, *options); });
  app.add_option("TOPIC", options->names, "topic names; default: all topics");
  app.add_flag("--under-replicated", options->under_replicated,
               "show only partitions with replicas outside the ISR");
  app.add_flag("--unavailable", options->unavailable, "show only partitions without a leader");
  app.add_flag("--sizes", options->sizes, "also show the bytes on disk of each partition's largest replica");
  app.add_flag("--holds", options->holds, "also show what keeps the oldest segment on each leader's disk");
}

void add_alter(CommandLine& line) {
  auto options = std::make_shared<AlterOptions>();
  CLI::App& app =
      line.add("alter", "add partitions to topics", [options](Session& s) { return alter(s, *options); });
  app.add_option("TOPIC", options->names, "topic names")->required();
  app.add_option("-p,--partitions", options->partitions, "the new total number of partitions")->required();
  app.add_flag("--dry-run", options->dry_run, "validate the request and change nothing");
}

}  // namespace

void add_topic_actions(CommandLine& line) {
  add_create(line);
  auto listed = std::make_shared<TopicListOptions>();
  CLI::App& list_app = line.add("list", "list all topics", [listed](Session& s) { return list(s, *listed); });
  list_app.add_flag("--exclude-internal", listed->exclude_internal,
                    "omit internal topics such as __consumer_offsets");
  list_app.add_flag("--sizes", listed->sizes, "also show the bytes on disk, the largest topic first");
  list_app.add_flag("--deleted", listed->deleted, "show the deleted topics that can be undeleted instead")
      ->excludes("--exclude-internal", "--sizes");
  add_describe(line);
  add_alter(line);
  add_topic_deletion_actions(line);
}

}  // namespace moldau::cli
