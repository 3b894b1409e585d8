#include "config/internal_topics.h"

#include "base/assert.h"
#include "config/defaults.h"
#include "config/value.h"

namespace moldau::config {
namespace {

class Broker {
 public:
  explicit Broker(const BrokerValues& values) : values_(values) {}

  std::string text(std::string_view name) const {
    const Key* key = find(broker_keys(), name);
    ASSERT(key, "a key that Kafka doesn't have");
    return broker_value(*key, values_).value_or("");
  }
  template <class Number>
  Number number(std::string_view name) const {
    const auto value = parse_integer(text(name));
    ASSERT(value, "values are validated before they are used");
    return static_cast<Number>(*value);
  }

  int16_t factor(const std::string& prefix) const {
    const std::string key = prefix + "replication.factor";
    return values_.defaults == Defaults::kKafka || values_.given.contains(key) ? number<int16_t>(key)
                                                                               : int16_t{-1};
  }
  // A topic that is to grow keeps the default min ISR, which follows its replicas.
  InternalTopic with_min_isr(const std::string& prefix, InternalTopic topic) const {
    if (topic.replication_factor != -1 || values_.given.contains(prefix + "min.isr") ||
        topic_min_isr(nullptr, values_) != kMinIsrByReplicas)
      topic.configs.emplace_back(kMinIsr, text(prefix + "min.isr"));
    return topic;
  }

 private:
  const BrokerValues& values_;
};

}  // namespace

std::vector<InternalTopic> internal_topics(const BrokerValues& values) {
  const Broker broker(values);
  return {
      {"__consumer_offsets",
       broker.number<int32_t>("offsets.topic.num.partitions"),
       broker.factor("offsets.topic."),
       {{"cleanup.policy", "compact"},
        {"compression.type", "producer"},
        {"segment.bytes", broker.text("offsets.topic.segment.bytes")}}},
      broker.with_min_isr("transaction.state.log.",
                          {"__transaction_state",
                           broker.number<int32_t>("transaction.state.log.num.partitions"),
                           broker.factor("transaction.state.log."),
                           {{"unclean.leader.election.enable", "false"},
                            {"compression.type", "uncompressed"},
                            {"cleanup.policy", "compact"},
                            {"segment.bytes", broker.text("transaction.state.log.segment.bytes")}}}),
      broker.with_min_isr("share.coordinator.state.topic.",
                          {"__share_group_state",
                           broker.number<int32_t>("share.coordinator.state.topic.num.partitions"),
                           broker.factor("share.coordinator.state.topic."),
                           {{"cleanup.policy", "delete"},
                            {"compression.type", "producer"},
                            {"segment.bytes", broker.text("share.coordinator.state.topic.segment.bytes")},
                            {"retention.ms", "-1"}}}),
  };
}

}  // namespace moldau::config
