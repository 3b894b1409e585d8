#include "server/options/topic_options.h"

#include <algorithm>

#include "base/simulation_hooks.h"
#include "config/cleanup_pause.h"
#include "config/defaults.h"
#include "config/resolution.h"
#include "config/tier/tier_options.h"
#include "config/value.h"
#include "log/retention/deletion_rule.h"
#include "metadata/backup/lost_tiering.h"
#include "metadata/quorum_acks.h"
#include "metadata/quorum_opt_in.h"
#include "metadata/topic_traits.h"
#include "mirror/topic_mark.h"
#include "ports/configs.h"

namespace moldau::server {
namespace {

// A topic's values in force, by key.
class TopicValues {
 public:
  explicit TopicValues(std::map<std::string_view, std::string> values) : values_(std::move(values)) {}

  std::string_view text(std::string_view key) const {
    const auto at = values_.find(key);
    return at == values_.end() ? std::string_view{} : at->second;
  }
  int64_t integer(std::string_view key) const { return config::parse_integer(text(key)).value_or(0); }
  bool flag(std::string_view key) const { return config::parse_boolean(text(key)) == true; }
  double number(std::string_view key) const { return config::parse_number(text(key)).value_or(0); }

 private:
  std::map<std::string_view, std::string> values_;
};

LogOptions log_options(const config::BrokerValues& broker, const TopicValues& values) {
  LogOptions log;
  const int64_t internal_bytes = values.integer("internal.segment.bytes");  // Kafka's own door for tests
  log.segment_bytes =
      static_cast<int32_t>(internal_bytes > 0 ? internal_bytes : values.integer("segment.bytes"));
  log.segment_ms = values.integer("segment.ms");
  log.segment_jitter_ms = values.integer("segment.jitter.ms");
  log.segment_index_bytes = static_cast<int32_t>(values.integer("segment.index.bytes"));
  log.index_interval_bytes = static_cast<int32_t>(values.integer("index.interval.bytes"));
  log.retention_ms = values.integer("retention.ms");
  log.retention_bytes = values.integer("retention.bytes");
  const auto policies = config::split_list(values.text("cleanup.policy"));
  log.cleanup_delete = std::ranges::find(policies, "delete") != policies.end();
  log.cleanup_compact = std::ranges::find(policies, "compact") != policies.end();
  log.min_cleanable_dirty_ratio = values.number("min.cleanable.dirty.ratio");
  log.delete_retention_ms = values.integer("delete.retention.ms");
  log.min_compaction_lag_ms = values.integer("min.compaction.lag.ms");
  log.max_compaction_lag_ms = values.integer("max.compaction.lag.ms");
  log.file_delete_delay_ms = values.integer("file.delete.delay.ms");
  log.flush_messages = values.integer("flush.messages");
  log.flush_ms = values.integer("flush.ms");
  log.local_retention_ms = values.integer("local.retention.ms");
  log.local_retention_bytes = values.integer("local.retention.bytes");
  log.remote_delete_on_disable = values.flag("remote.log.delete.on.disable");
  log.remote_copy_lag_ms = values.integer("remote.copy.lag.ms");
  log.remote_copy_lag_bytes = values.integer("remote.copy.lag.bytes");
  const auto of_broker = [&](std::string_view key) {
    return config::broker_value(*config::find(config::broker_keys(), key), broker).value_or("");
  };
  log.producer_id_expiration_ms = config::parse_integer(of_broker("producer.id.expiration.ms")).value_or(0);
  log.transaction_partition_verification = of_broker("transaction.partition.verification.enable") == "true";
  return log;
}

struct TopicCodec {
  std::string_view name;
  Codec codec;
  std::string_view level_key;
};
constexpr TopicCodec kCodecs[] = {{"uncompressed", Codec::kNone, ""},
                                  {"gzip", Codec::kGzip, "compression.gzip.level"},
                                  {"snappy", Codec::kSnappy, ""},
                                  {"lz4", Codec::kLz4, "compression.lz4.level"},
                                  {"zstd", Codec::kZstd, "compression.zstd.level"}};

ProduceRules produce_rules(const TopicValues& values, bool compacted) {
  ProduceRules rules;
  rules.max_message_bytes = static_cast<int32_t>(values.integer("max.message.bytes"));
  rules.compacted = compacted;
  rules.timestamp_type = values.text("message.timestamp.type") == "LogAppendTime"
                             ? TimestampType::kLogAppendTime
                             : TimestampType::kCreateTime;
  rules.timestamp_before_max_ms = values.integer("message.timestamp.before.max.ms");
  rules.timestamp_after_max_ms = values.integer("message.timestamp.after.max.ms");
  const std::string_view compression = values.text("compression.type");  // "producer" is none of the codecs
  for (const TopicCodec& codec : kCodecs) {
    if (codec.name != compression) continue;
    rules.compression = codec.codec;
    if (!codec.level_key.empty()) rules.compression_level = static_cast<int>(values.integer(codec.level_key));
  }
  return rules;
}

std::shared_ptr<const SchemaRules> schema_rules(const TopicValues& values, std::string_view topic) {
  const auto strategy_of = [&](const std::string& part) -> std::optional<SubjectStrategy> {
    if (!values.flag("confluent." + part + ".schema.validation")) return std::nullopt;
    const std::string_view name = values.text("confluent." + part + ".subject.name.strategy");
    if (name.contains(".TopicRecordName")) return SubjectStrategy::kTopicRecordName;
    return name.contains(".RecordName") ? SubjectStrategy::kRecordName : SubjectStrategy::kTopicName;
  };
  SchemaRules rules{std::string(topic), strategy_of("key"), strategy_of("value"),
                    config::trim(values.text("moldau.schema.validation.mode")) != "log"};
  return rules.key || rules.value ? std::make_shared<const SchemaRules>(std::move(rules)) : nullptr;
}

// The source's log start offset takes the place of retention. The limits still apply to the local copies of tiered segments.
void follow_source_cleanup(LogOptions& log) {
  constexpr int64_t kSameAsTotal = -2;
  if (log.local_retention_ms == kSameAsTotal) log.local_retention_ms = log.retention_ms;
  if (log.local_retention_bytes == kSameAsTotal) log.local_retention_bytes = log.retention_bytes;
  log.retention_ms = log.retention_bytes = -1;
  // The source may just have turned compaction off.
  log.min_compaction_lag_ms =
      std::max<int64_t>(log.min_compaction_lag_ms, internal_limit("mirror: compaction lag", 60'000));
}

bool is_failed_copy(const mirror::TopicMark& mark, const TopicImage* topic) {
  if (!topic || mark.state == mirror::State::kStopped) return false;
  for (size_t i = 0; i < topic->partitions.size(); ++i)
    if (!mark.failure(PartitionId(static_cast<int32_t>(i))).empty()) return true;
  return false;
}

}  // namespace

TopicOptions topic_options(const NodeOptions& options, const ClusterImage& image, std::string_view topic) {
  const config::BrokerValues broker = ports::broker_values(options.given, image, options.node_id);
  const TopicValues values(config::topic_values(image.configs(ConfigType::kTopic, topic), broker));
  TopicOptions out;
  out.log = log_options(broker, values);
  const TopicTraits traits = topic_traits(topic);
  if (traits.never_expires) {  // in Kafka, log.retention.bytes can delete live state
    out.log.retention_ms = out.log.retention_bytes = -1;
    out.log.cleanup_delete = true;
    out.log.cleanup_compact = false;
  } else if (traits.is_system && !out.log.cleanup_compact) {  // retention would delete live state
    out.log.cleanup_delete = false;
    out.log.cleanup_compact = true;
  }
  if (auto mark = mirror::TopicMark::read(image, topic)) {
    if (mark->state != mirror::State::kStopped) follow_source_cleanup(out.log);
    out.mirror = std::make_shared<const mirror::TopicMark>(*std::move(mark));
  }
  if (traits.always_synced) out.log.flush_messages = 1;
  out.log.cleanup_paused = config::is_cleanup_paused(broker) && !is_internal_topic(topic);
  out.log.tiering =
      decide_tiering(out.log, {.enabled = values.flag("remote.storage.enable"),
                               .copy_disabled = values.flag("remote.log.copy.disable"),
                               .possible = !traits.is_system && config::is_tiering_enabled(options.given),
                               .turned_off = may_have_been_tiered(image, topic),
                               .recovered = may_have_lost_tiering(
                                   image, topic, out.mirror ? out.mirror->base_epoch : LeaderEpoch(0))});
  // After decide_tiering(), because this pause does not mean that the tiering configuration may be wrong.
  if (out.mirror && is_failed_copy(*out.mirror, image.topic(topic))) out.log.cleanup_paused = true;
  out.rules = produce_rules(values, out.log.cleanup_compact);
  if (!traits.is_system) out.schemas = schema_rules(values, topic);
  out.min_insync_replicas = config::topic_min_isr(image.config(ConfigType::kTopic, topic, kMinIsr), broker);
  out.quorum_required_acks = quorum_required_acks(image, topic);
  out.quorum_acks_opt_in = quorum_acks_opt_in(image, topic);
  out.unclean_leader_election = values.flag("unclean.leader.election.enable");
  return out;
}

}  // namespace moldau::server
