#include "cli/restore/restore_action.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>

#include "cli/restore/store_bucket.h"
#include "config/value.h"
#include "metadata/topic_names.h"
#include "operations/admin/configs.h"
#include "operations/restore/restore_run.h"

namespace moldau::cli {
namespace {

// Prints how far a step is, at most once a second and at its end.
tiered::RestoreProgress restore_progress(Session& session, std::string step) {
  return [&session, step = std::move(step), printed = session.wall_ms()](size_t done, size_t total) mutable {
    if (done < total && session.wall_ms() - printed < 1000) return;
    printed = session.wall_ms();
    session.warn(fmt::format("{}: {} of {}", step, done, total));
  };
}

struct RestoreArguments {
  std::string topic, topic_id;
  TierFile file;
  std::vector<std::string> settings;
  int32_t partitions = 0, replication_factor = 0;  // 0: not given
  bool accept_loss = false, dry_run = false, yes = false;
};

Result<Uuid> id_to_restore(StoreBucket& bucket, const std::string& prefix,
                           const RestoreArguments& arguments) {
  if (!arguments.topic_id.empty()) return *Uuid::parse(arguments.topic_id);
  TRY_ASSIGN(const auto ids, tiered::find_topic_ids(bucket, prefix, arguments.topic));
  if (ids.size() == 1) return ids.front();
  if (ids.empty())
    return fail(ErrorCode::kUnknownTopicOrPartition,
                fmt::format("the store has no topic {} under the key prefix '{}'", arguments.topic, prefix));
  std::string message = "the store has several topics with this name. Choose one with --topic-id:";
  for (const Uuid& id : ids) message += " " + id.text();
  return fail(ErrorCode::kInvalidRequest, message);
}

Result<int32_t> partitions_to_restore(const tiered::RestorePlan& plan, int32_t given) {
  if (plan.partitions.empty())
    return fail(ErrorCode::kUnknownTopicOrPartition, "the store has no complete segment of this topic");
  const int32_t noted = plan.note ? plan.note->partition_count : 0;
  const int64_t least = std::max<int64_t>(noted, int64_t{plan.partitions.rbegin()->first.value} + 1);
  if (const int32_t count = given > 0 ? given : noted; count >= least) return count;
  return fail(ErrorCode::kInvalidPartitions,
              fmt::format("give the topic's partition count with --partitions; it is at least {}", least));
}

// Returns -1 unless the old cluster had more replicas than a new topic gets, so that the topic can grow like any other.
Result<int16_t> factor_to_restore(Cluster& cluster, int16_t former) {
  TRY_ASSIGN(const auto metadata, cluster.metadata({}));
  if (metadata->brokers.empty()) return former;
  const std::array broker{
      client::ConfigResource{client::ConfigKind::kBroker, std::to_string(metadata->brokers.front().node_id)}};
  TRY_ASSIGN(const auto described,
             client::describe_configs(cluster, broker,
                                      {std::vector<std::string_view>{"default.replication.factor"}}));
  const auto& entries = described.front().entries;  // none without the right to describe them
  const auto by_default =
      entries.empty() ? std::nullopt : config::parse_integer(entries.front().value.value_or(""));
  return former <= by_default ? int16_t{-1} : former;
}

Result<RestoreTarget> read_restore_target(Session& session, const RestoreArguments& arguments,
                                          TierFileReader read_file) {
  TRY(validate_topic_name(arguments.topic));
  tiered::TopicSettings given;
  for (const std::string& setting : arguments.settings) {
    TRY_ASSIGN(const auto pair, split_pair("--set", setting));
    given[std::string(pair.first)] = pair.second;
  }
  std::vector<std::string> warnings;  // `moldau tier check` prints them
  TRY_ASSIGN(const config::TierOptions options, read_file(arguments.file, warnings));
  TRY(session.cluster.learn_brokers());  // before the long part
  TRY_ASSIGN(const auto store, ConfiguredStore::open(options.store));
  StoreBucket bucket(*store);
  RestoreTarget target{.topic = arguments.topic};
  TRY_ASSIGN(target.id, id_to_restore(bucket, options.key_prefix, arguments));
  TRY_ASSIGN(target.plan, tiered::plan_restore(bucket, options.key_prefix, target.topic, target.id,
                                               restore_progress(session, "reading manifests")));
  TRY_ASSIGN(target.partitions, partitions_to_restore(target.plan, arguments.partitions));
  if (!target.plan.note)
    session.warn(
        "the store has no note from a Moldau leader: the topic's configuration is unknown, and deleted "
        "records may return");
  if (const int64_t absent = target.partitions - std::ssize(target.plan.partitions); absent > 0)
    session.warn(
        fmt::format("the store has no object of {} of the {} partitions: they have uploaded nothing, or this "
                    "copy of the bucket is incomplete",
                    absent, target.partitions));
  const tiered::LeaderNote note = target.plan.note.value_or(tiered::LeaderNote{.replication_factor = -1});
  target.replication_factor = static_cast<int16_t>(arguments.replication_factor);
  if (arguments.replication_factor == 0) {
    TRY_ASSIGN(target.replication_factor, factor_to_restore(session.cluster, note.replication_factor));
  }
  target.configs = tiered::restored_configs(note.configs, given);
  return target;
}

Description describe_restore(const RestoreTarget& target) {
  Table partitions{"partitions",
                   {"partition", "start_offset", "end_offset", "segments", "bytes", "aborted_transactions"},
                   {}};
  Table gaps{"gaps", {"partition", "first_offset", "last_offset"}, {}};
  const tiered::PartitionRestore empty;
  for (int32_t index = 0; index < target.partitions; ++index) {
    const auto found = target.plan.partitions.find(PartitionId(index));
    const tiered::PartitionRestore& partition = found == target.plan.partitions.end() ? empty : found->second;
    int64_t bytes = 0;
    for (const tiered::RemoteSegment& segment : partition.segments) bytes += segment.size_bytes;
    partitions.rows.push_back({index, partition.start.value, partition.end.value,
                               std::ssize(partition.segments), bytes,
                               std::ssize(partition.open_transactions)});
    for (const tiered::OffsetGap& gap : partition.gaps)
      gaps.rows.push_back({index, gap.first.value, gap.last.value});
  }
  std::vector<std::string> configs, retention;
  configs.reserve(target.configs.size());
  for (const auto& [key, value] : target.configs) configs.push_back(fmt::format("{}={}", key, value));
  if (target.plan.note)
    for (const auto& [key, value] : target.plan.note->configs)
      if (key.starts_with("retention.")) retention.push_back(fmt::format("{}={}", key, value));
  Table damage{"damage", {"problem"}, {}};
  for (const std::string& problem : target.plan.damage) damage.rows.push_back({problem});
  return {{{"topic", target.topic},
           {"id", target.id.text()},
           {"partition_count", target.partitions},
           {"configs", configs},
           {"former_retention", retention},
           {"unused_segments", target.plan.unused_segments}},
          {std::move(partitions), std::move(gaps), std::move(damage)}};
}

Status approve_restore(Session& session, const RestoreArguments& arguments, const tiered::RestorePlan& plan) {
  const bool has_gaps =
      std::ranges::any_of(plan.partitions, [](const auto& entry) { return !entry.second.gaps.empty(); });
  if ((has_gaps || !plan.damage.empty()) && !arguments.accept_loss)
    return fail(ErrorCode::kPolicyViolation,
                "nothing was restored, because objects are missing, damaged or from two histories. Correct "
                "that, or restore "
                "only the offsets shown with --accept-loss");
  if (arguments.dry_run || arguments.yes) return {};
  if (session.interactive &&
      session.confirm(
          "Two clusters with this topic delete each other's objects. Is the old cluster stopped for good?"))
    return {};
  return fail(ErrorCode::kPolicyViolation,
              "nothing was restored. Two clusters with this topic delete each other's objects; --yes "
              "confirms that the old cluster is stopped for good");
}

Status restore_topic(Session& session, const RestoreArguments& arguments, TierFileReader read_file) {
  TRY_ASSIGN(const RestoreTarget target, read_restore_target(session, arguments, read_file));
  RestoreRun restore(session.cluster, target, session.warner(),
                     std::bind_front(restore_progress, std::ref(session)), session.wall_ms);
  TRY(restore.check());
  Description description = describe_restore(target);
  if (session.format != Format::kJson)
    std::erase_if(description.tables, [](const Table& table) { return table.rows.empty(); });
  print(session.out, session.format, description);
  if (restore.continues())
    session.warn("continuing an earlier restore; its partition count, replicas and configuration stay");
  TRY(approve_restore(session, arguments, target.plan));
  if (arguments.dry_run) {
    session.note_dry_run();
    return {};
  }
  TRY(restore.run());
  if (target.configs.at("retention.ms") == "-1" && target.configs.at("retention.bytes") == "-1")
    session.warn(
        "retention is off, so that it cannot delete the restored records. Set it with `moldau config alter`");
  if (const Status readable = restore.verify(); !readable)
    return fail(readable.error().code, fmt::format("the topic is restored, but a test read failed ({}). "
                                                   "Check that the brokers use the same store and key prefix",
                                                   readable.error().message));
  session.warn(target.topic + " is restored");
  return {};
}

}  // namespace

void add_restore_action(CommandLine& line, TierFileReader read_file) {
  auto arguments = std::make_shared<RestoreArguments>();
  CLI::App& app = line.add(
      "restore", "restore a tiered topic from its bucket into a new cluster",
      [arguments, read_file](Session& session) { return restore_topic(session, *arguments, read_file); });
  app.add_option("TOPIC", arguments->topic, "the topic's name")->required();
  app.add_option("--config", arguments->file.path,
                 "a broker's properties file, for the store and its credentials");
  app.add_option("--override", arguments->file.overrides,
                 "key=value that overrides the file; may be repeated")
      ->allow_extra_args(false);
  app.add_option("--topic-id", arguments->topic_id, "needed if the store has several topics with this name")
      ->check([](const std::string& text) {
        return std::string(
            Uuid::parse(text).value_or(Uuid()).is_reserved() ? "must be a topic id of 22 characters" : "");
      });
  app.add_option("-p,--partitions", arguments->partitions,
                 "the number of partitions; needed if only Apache Kafka has uploaded")
      ->check(CLI::Range(1, INT32_MAX).description(""));
  app.add_option(
         "-r,--replication-factor", arguments->replication_factor,
         "the number of replicas; default: as for a new topic, or as in the old cluster if that is more")
      ->check(CLI::Range(1, INT16_MAX).description(""));
  app.add_option("--set", arguments->settings, "a topic configuration, as key=value; may be repeated")
      ->allow_extra_args(false);
  app.add_flag("--accept-loss", arguments->accept_loss,
               "skip damaged segments, and start each partition after its last gap");
  app.add_flag("--dry-run", arguments->dry_run, "show what would be restored and change nothing");
  app.add_flag("-y,--yes", arguments->yes, "confirm that the old cluster is stopped for good");
}

}  // namespace moldau::cli
