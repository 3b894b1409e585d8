#include <fmt/format.h>

#include "cli/storage/storage_actions.h"
#include "client/topics.h"
#include "config/alteration.h"
#include "config/tier/skipped_offsets.h"
#include "metadata/topic_names.h"
#include "operations/admin/configs.h"
#include "operations/storage/storage_nodes.h"

namespace moldau::cli {
namespace {

struct SkipPlan {
  std::map<int32_t, std::vector<health::ReportedDamage>> ranges, remote_ranges;  // by broker
  std::vector<std::string> risks;  // why an intact copy may exist
};

StorageQuery skip_query(StorageAction action, const SkipArguments& arguments) {
  StorageQuery query = storage_query(action, arguments.topic);
  query.partition_index = arguments.partition;
  query.first_offset = arguments.first;
  query.last_offset = arguments.last;
  query.force = arguments.force;
  return query;
}

Result<bool> is_to_be_skipped(const health::ReportedDamage& range, int32_t broker,
                              const SkipArguments& arguments) {
  if (range.last_offset < arguments.first || range.first_offset > arguments.last) return false;
  if (range.first_offset >= arguments.first && range.last_offset <= arguments.last) return true;
  return fail(ErrorCode::kOffsetOutOfRange,
              fmt::format("the damaged range on broker {} is {}-{}; --offsets must cover all of it", broker,
                          range.first_offset, range.last_offset));
}

Result<SkipPlan> plan_skip(StorageNodes& nodes, const std::set<int32_t>& replicas,
                           const SkipArguments& arguments) {
  SkipPlan plan;
  for (const auto& [id, report] : nodes.ask(replicas, skip_query(StorageAction::kDescribe, arguments))) {
    if (!report) {
      if (report.error().code == ErrorCode::kClusterAuthorizationFailed)
        return std::unexpected(report.error());
      // A replica without reports can still be fetched from, and the state of each range has the outcome.
      if (report.error().code != ErrorCode::kUnsupportedVersion) plan.risks.push_back(report.error().message);
      continue;
    }
    for (const health::ReportedDamage& range : report->damage) {
      TRY_ASSIGN(const bool wanted, is_to_be_skipped(range, id, arguments));
      if (!wanted) continue;
      if (range.state != health::kNoIntactCopy) plan.risks.push_back(range.text(id));
      plan.ranges[id].push_back(range);
    }
    for (const health::ReportedDamage& range : report->remote_damage) {
      if (range.state != health::kRemoteRecords) continue;
      TRY_ASSIGN(const bool wanted, is_to_be_skipped(range, id, arguments));
      if (wanted) plan.remote_ranges[id].push_back(range);
    }
  }
  return plan;
}

Status approve_skip(Session& session, const SkipPlan& plan, const SkipArguments& arguments) {
  for (const std::string& risk : plan.risks) session.warn(risk);
  if (plan.ranges.empty() && plan.remote_ranges.empty())
    return fail(ErrorCode::kOffsetOutOfRange,
                fmt::format("no replica reports damage in {}-{} at offsets {}-{}; `moldau storage damage` "
                            "lists what is known, and `moldau storage scrub` looks for more",
                            arguments.topic, arguments.partition, arguments.first, arguments.last));
  if (!plan.remote_ranges.empty() && !arguments.force)
    return fail(ErrorCode::kPolicyViolation,
                "nothing was skipped, because the bucket's versions, a backup or another replica's disk may "
                "have the records. Restore the object, or give the records up with --force");
  if (!plan.risks.empty() && !arguments.force)
    return fail(
        ErrorCode::kPolicyViolation,
        "nothing was skipped, because an intact copy may exist. Start all replicas and wait for the repair, "
        "or give the records up with --force");
  if (arguments.dry_run || arguments.yes) return {};
  if (session.interactive &&
      session.confirm(fmt::format("The damaged records of {}-{} at offsets {}-{} will be lost. Skip them?",
                                  arguments.topic, arguments.partition, arguments.first, arguments.last)))
    return {};
  return fail(ErrorCode::kPolicyViolation,
              session.interactive ? "cancelled; nothing was skipped"
                                  : "nothing was skipped; --yes confirms that the records are given up");
}

// Once one replica has skipped a range, the others may copy that as a repair, and refuse the request meanwhile.
Status skip_on_replica(Session& session, StorageNodes& nodes, int32_t broker,
                       const SkipArguments& arguments) {
  for (Retry retry(session.cluster);;) {
    const auto skipped = nodes.ask({broker}, skip_query(StorageAction::kSkip, arguments)).at(broker);
    if (skipped) return {};
    const Error& error = skipped.error();
    const bool denied = error.code == ErrorCode::kClusterAuthorizationFailed ||
                        error.code == ErrorCode::kTopicAuthorizationFailed;
    if (denied || !retry.again(ErrorCode::kRequestTimedOut, "this error to pass: " + error.message))
      return std::unexpected(error);
    TRY_ASSIGN(const SkipPlan left, plan_skip(nodes, {broker}, arguments));
    if (left.ranges.empty() && left.risks.empty()) return {};
  }
}

// Lists only what is damaged now, so that later damage within --offsets is not passed in silence.
Status skip_in_store(Cluster& cluster, const SkipPlan& plan, const std::string& topic) {
  std::set<std::string> elements;
  for (const auto& [id, ranges] : plan.remote_ranges)
    for (const health::ReportedDamage& range : ranges)
      elements.insert(
          config::SkippedOffsets::Range{range.partition, range.first_offset, range.last_offset}.text());
  if (elements.empty()) return {};
  const std::string list = fmt::format("{}", fmt::join(elements, ","));
  return client::alter_config(cluster, {client::ConfigKind::kTopic, topic}, "topic " + topic,
                              config::kRemoteSkippedOffsets, config::Operation::kAppend, list);
}

}  // namespace

Status skip_damage(Session& session, const SkipArguments& arguments) {
  if (arguments.topic == kClusterMetadataTopic)
    return fail(ErrorCode::kInvalidRequest,
                "records of the metadata log cannot be skipped; see docs/runbooks/damaged-log.md");
  TRY_ASSIGN(const auto topics, named_topics(session.cluster, std::span(&arguments.topic, 1)));
  if (!topics.empty() && topics.front().error != ErrorCode::kNone)
    return std::unexpected(no_topic(topics.front()));
  const PartitionInfo* partition = find_partition(topics, arguments.topic, arguments.partition);
  if (!partition)
    return fail(ErrorCode::kUnknownTopicOrPartition,
                fmt::format("topic {} has no partition {}", arguments.topic, arguments.partition));
  std::set<int32_t> replicas(partition->replicas.begin(), partition->replicas.end());
  std::erase_if(replicas, [](int32_t id) { return id < 0; });  // placeholders
  StorageNodes nodes(session.cluster, session.cluster.timeout());
  TRY_ASSIGN(const SkipPlan plan, plan_skip(nodes, replicas, arguments));
  TRY(approve_skip(session, plan, arguments));

  std::vector<int32_t> order;  // the leader first: consumers wait for it
  for (const auto& [id, ranges] : plan.ranges)
    order.insert(id == partition->leader.value ? order.begin() : order.end(), id);
  Table table{"skipped", {"node", "topic", "partition", "first_offset", "last_offset"}, {}};
  const auto add_rows = [&](int32_t id, const std::vector<health::ReportedDamage>& ranges) {
    for (const health::ReportedDamage& range : ranges)
      table.rows.push_back({id, range.topic, range.partition, range.first_offset, range.last_offset});
  };
  if (!arguments.dry_run) TRY(skip_in_store(session.cluster, plan, arguments.topic));
  for (const auto& [id, ranges] : plan.remote_ranges) add_rows(id, ranges);
  for (const int32_t id : order) {
    if (const Status skipped = arguments.dry_run ? Status() : skip_on_replica(session, nodes, id, arguments);
        !skipped) {
      session.failed(skipped.error());
      continue;
    }
    add_rows(id, plan.ranges.at(id));
  }
  print(session.out, session.format, table);
  if (arguments.dry_run)
    session.note_dry_run();
  else if (!table.rows.empty())
    session.conclude(
        fmt::format("Consumers of {}-{} now skip these offsets.", arguments.topic, arguments.partition));
  return {};
}

}  // namespace moldau::cli
