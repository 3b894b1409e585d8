#include "server/options/coordinator_options.h"

#include <algorithm>

#include "base/ascii.h"
#include "config/value.h"

namespace moldau::server {
namespace {

membership::GroupTiming group_timing(const NodeOptions& options, const std::string& prefix) {
  const auto number = [&](const std::string& key) {
    return static_cast<int32_t>(options.integer(prefix + key));
  };
  const auto bounded = [&](const std::string& key) {
    return membership::BoundedMs{number(key), number("min." + key), number("max." + key)};
  };
  return {options.node_id, bounded("session.timeout.ms"), bounded("heartbeat.interval.ms"),
          bounded("assignment.interval.ms")};
}

consumer::Options consumer_options(const NodeOptions& options) {
  const auto number = [&](const std::string& key) {
    return static_cast<int32_t>(options.integer("group.consumer." + key));
  };
  consumer::Options out{group_timing(options, "group.consumer.")};
  const std::string protocols = lower_case(options.text("group.coordinator.rebalance.protocols"));
  out.enabled = std::ranges::count(config::split_list(protocols), std::string_view("consumer")) > 0;
  out.max_size = number("max.size");
  out.regex_refresh_interval_ms = number("regex.refresh.interval.ms");
  const std::string policy = lower_case(config::trim(options.text("group.consumer.migration.policy")));
  out.upgrade = policy == "upgrade" || policy == "bidirectional";
  out.downgrade = policy == "downgrade" || policy == "bidirectional";
  const std::string names = options.text("group.consumer.assignors");
  std::vector<const assignor::NamedAssignor*> assignors;
  for (const std::string_view name : config::split_list(names))
    if (const auto* known = assignor::find_assignor(name)) assignors.push_back(known);
  if (!assignors.empty()) out.assignors = std::move(assignors);
  return out;
}

streams::Options streams_options(const NodeOptions& options) {
  const auto number = [&](const std::string& key) {
    return static_cast<int32_t>(options.integer("group.streams." + key));
  };
  streams::Options out{group_timing(options, "group.streams.")};
  const std::string protocols = lower_case(options.text("group.coordinator.rebalance.protocols"));
  out.enabled = std::ranges::count(config::split_list(protocols), std::string_view("streams")) > 0;
  out.max_size = number("max.size");
  out.initial_delay_ms = number("initial.rebalance.delay.ms");
  out.standby_replicas = number("num.standby.replicas");
  out.max_standby_replicas = number("max.standby.replicas");
  out.task_offset_interval_ms = number("task.offset.interval.ms");
  out.min_task_offset_interval_ms = number("min.task.offset.interval.ms");
  out.acceptable_recovery_lag = options.integer("group.streams.acceptable.recovery.lag");
  out.rack_tags = options.text("group.streams.rack.aware.assignment.tags");
  return out;
}

// The keys have no range.
Codec codec_or_none(int32_t number) {
  return number >= 0 && number <= static_cast<int32_t>(Codec::kZstd) ? static_cast<Codec>(number)
                                                                     : Codec::kNone;
}

}  // namespace

CoordinatorOptions coordinator_options(const NodeOptions& options) {
  const auto number = [&](std::string_view key) { return static_cast<int32_t>(options.integer(key)); };
  CoordinatorOptions out;
  out.groups.classic.min_session_timeout_ms = number("group.min.session.timeout.ms");
  out.groups.classic.max_session_timeout_ms = number("group.max.session.timeout.ms");
  out.groups.classic.initial_rebalance_delay_ms = std::max(number("group.initial.rebalance.delay.ms"), 0);
  out.groups.classic.max_size = number("group.max.size");
  out.groups.offsets.metadata_max_length = number("offset.metadata.max.bytes");
  out.groups.offsets.retention_ms = options.integer("offsets.retention.minutes") * 60'000;
  out.groups.offsets.check_interval = from_ms(options.integer("offsets.retention.check.interval.ms"));
  out.groups.consumer = consumer_options(options);
  out.groups.streams = streams_options(options);
  out.shares = {
      group_timing(options, "group.share."), number("group.share.max.size"),
      std::max(number("group.share.initialize.retry.interval.ms"), number("offsets.commit.timeout.ms"))};
  out.commit_timeout = from_ms(options.integer("offsets.commit.timeout.ms"));
  out.load_buffer_bytes = number("offsets.load.buffer.size");
  out.codec = codec_or_none(number("offsets.topic.compression.codec"));
  return out;
}

TransactionOptions transaction_options(const NodeOptions& options) {
  const auto duration = [&](std::string_view key) { return from_ms(options.integer(key)); };
  TransactionOptions out;
  out.max_timeout_ms = static_cast<int32_t>(options.integer("transaction.max.timeout.ms"));
  out.load_buffer_bytes = static_cast<int32_t>(options.integer("transaction.state.log.load.buffer.size"));
  out.request_timeout = duration("request.timeout.ms");
  out.intervals = {duration("transaction.abort.timed.out.transaction.cleanup.interval.ms"),
                   duration("transaction.remove.expired.transaction.cleanup.interval.ms"),
                   options.integer("transactional.id.expiration.ms")};
  out.add_backoff = {duration("add.partitions.to.txn.retry.backoff.ms"),
                     std::min(duration("add.partitions.to.txn.retry.backoff.max.ms"), out.request_timeout)};
  out.listener = options.inter_broker_listener_name;
  return out;
}

share_state::Options share_state_options(const NodeOptions& options) {
  const auto number = [&](const std::string& key) {
    return static_cast<int32_t>(options.integer("share.coordinator." + key));
  };
  return {.log = {from_ms(number("write.timeout.ms")), number("load.buffer.size"),
                  codec_or_none(number("state.topic.compression.codec"))},
          .snapshots = {number("snapshot.update.records.per.snapshot"),
                        from_ms(number("cold.partition.snapshot.interval.ms")),
                        from_ms(number("state.topic.prune.interval.ms"))}};
}

api::AutoCreateOptions auto_create_options(const NodeOptions& options) {
  api::AutoCreateOptions out;
  out.enabled = options.boolean("auto.create.topics.enable");
  out.num_partitions = static_cast<int32_t>(options.integer("num.partitions"));
  if (options.is_set("default.replication.factor"))
    out.replication_factor = static_cast<int16_t>(options.integer("default.replication.factor"));
  out.offsets_partitions = static_cast<int32_t>(options.integer("offsets.topic.num.partitions"));
  out.request_timeout_ms = static_cast<int32_t>(options.integer("request.timeout.ms"));
  return out;
}

}  // namespace moldau::server
