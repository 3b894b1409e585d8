#include "controller/admin/defaults_planner.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "config/value.h"
#include "controller/admin/elr_clearing.h"
#include "controller/configs/config_records.h"
#include "controller/configs/topic_configs.h"
#include "metadata/defaults.h"
#include "metadata/peers.h"
#include "metadata/quorum_acks.h"

namespace moldau {
namespace {

constexpr int16_t kFirstLevelWithDefaults = 10;

struct NodeWishes {
  std::set<int32_t> refusing;
  bool wants_kafkas = false;  // a refusing node is no older release of Moldau
  int16_t min_isr = 0;        // the highest in a file

  void add(BrokerId id, const FeatureRanges& registered) {
    add(id, DefaultsWish::of(registered),
        runs_moldau(registered) && !runs_moldau_from(registered, kFirstLevelWithDefaults));
  }
  void add(BrokerId id, const DefaultsWish& wish, bool is_older_moldau = false) {
    if (!wish.accepts_moldau) refusing.insert(id.value);
    wants_kafkas |= !wish.accepts_moldau && !is_older_moldau;
    min_isr = std::max(min_isr, wish.min_isr);
  }
};

NodeWishes wishes_of(const ControllerView& view, std::span<const BrokerId> voters) {
  NodeWishes wishes;
  wishes.add(view.options.node_id, view.options.defaults);
  view.image.brokers().for_each(
      [&](BrokerId id, const BrokerRegistration& broker) { wishes.add(id, broker.features); });
  for (const BrokerId id : voters)
    if (const ControllerRegistration* controller = view.image.controllers().find(id))
      wishes.add(id, controller->features);
  return wishes;
}

struct DefaultsState {
  Defaults defaults;
  std::optional<std::string> min_isr;  // the cluster's stored value
  bool operator==(const DefaultsState&) const = default;
};

class DefaultsChange {
 public:
  DefaultsChange(const ControllerView& view, NodeWishes wishes)
      : view_(view), wishes_(std::move(wishes)), now_{defaults_in_force(view.image), std::nullopt} {
    if (const std::string* stored = view.image.config(ConfigType::kBroker, "", kMinIsr))
      now_.min_isr = *stored;
  }

  Plan<DefaultsOutcome> plan() {
    DefaultsState next = wanted();
    plan_.response.text = describe(next);
    if (next != now_ && next.defaults != Defaults::kKafka && now_.defaults != Defaults::kMoldau) {
      if (const std::string stopped = first_stopped_by(next); !stopped.empty()) {  // D3
        next = {Defaults::kMoldauExceptMinIsr, now_.min_isr};
        plan_.response.text = fmt::format(
            "the cluster uses Moldau's defaults, except for min.insync.replicas: that waits until more "
            "replicas are in sync, as for {}",
            stopped);
      }
    }
    if (next != now_) write(next);
    return std::move(plan_);
  }

 private:
  bool has_elr() const { return view_.image.feature_level(kEligibleLeaderReplicasFeature) > 0; }

  bool asks_for_kafka() const {
    const std::string* value = view_.image.config(ConfigType::kBroker, "", kDefaultsKey);
    return value && config::trim(*value) == "kafka";
  }

  // With eligible leader replicas, Apache Kafka and release 0.5 store a 1 that nobody has asked for.
  bool is_min_isr_chosen() const {
    return now_.min_isr &&
           (!has_elr() || config::parse_integer(*now_.min_isr) != 1 ||
            view_.image.config(kDefaultsResource.type, kDefaultsResource.name, kChosenMinIsrKey));
  }

  DefaultsState wanted() const {
    DefaultsState next{Defaults::kMoldau, now_.min_isr};
    if (asks_for_kafka() || !wishes_.refusing.empty()) {  // D1
      const bool stays = now_.defaults != Defaults::kKafka && !asks_for_kafka() && !wishes_.wants_kafkas;
      next.defaults = stays ? Defaults::kMoldauExceptMinIsr : Defaults::kKafka;
      const auto in_file = view_.options.broker_configs.find(kMinIsr);
      if (has_elr() && now_.defaults == Defaults::kMoldau && !next.min_isr)
        next.min_isr = in_file == view_.options.broker_configs.end() ? "1" : in_file->second;
    } else if (wishes_.min_isr > 0) {  // D2
      next.defaults = Defaults::kMoldauExceptMinIsr;
      if (has_elr() && !is_min_isr_chosen()) next.min_isr = std::to_string(wishes_.min_isr);
    } else if (!is_min_isr_chosen()) {
      next.min_isr.reset();
    }
    return next;
  }

  std::string describe(const DefaultsState& state) const {
    if (state.defaults != Defaults::kKafka && !wishes_.refusing.empty())
      return fmt::format(
          "min.insync.replicas has Kafka's default, because these registered nodes run an older release: {}. "
          "The other nodes keep the rest of Moldau's defaults",
          fmt::join(wishes_.refusing, ", "));
    if (state.defaults != Defaults::kKafka)
      return fmt::format(
          "the cluster uses Moldau's defaults: records are synced before they are acknowledged, new topics "
          "get up to three replicas, and share groups drop no record. {}=kafka brings back Kafka's",
          kDefaultsKey);
    if (asks_for_kafka())
      return fmt::format("the cluster uses Kafka's defaults, because it has {}=kafka", kDefaultsKey);
    return fmt::format(
        "the cluster uses Kafka's defaults, because these registered nodes run Apache Kafka or an older "
        "release, or have {}=kafka: {}",
        kDefaultsKey, fmt::join(wishes_.refusing, ", "));
  }

  int32_t min_isr_in(const DefaultsState& state, const TopicImage& topic) const {
    const std::string* own = view_.image.config(ConfigType::kTopic, topic.name, kMinIsr);
    int32_t value = state.defaults == Defaults::kMoldau ? kMinIsrByReplicas : 1;
    if (own || state.min_isr)
      value = static_cast<int32_t>(config::parse_integer(own ? *own : *state.min_isr).value_or(1));
    return std::max(value, quorum_required_acks(view_.image, topic.name));
  }

  // Visits the partitions with a leader for which the change decides whether the ISR is large enough.
  template <class Visit>
  void each_affected(const DefaultsState& next, const Visit& visit) const {
    view_.image.topics().for_each([&](const Uuid& /*id*/, const TopicImage& topic) {
      const int32_t before = min_isr_in(now_, topic), after = min_isr_in(next, topic);
      if (before == after) return;
      topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& p) {
        const auto meets = [&](int32_t min_isr) {
          return std::ssize(p.isr) >= std::min<int64_t>(min_isr_for(min_isr, p), std::ssize(p.replicas));
        };
        if (p.has_leader() && meets(before) != meets(after)) visit(topic, index, p, meets(after));
      });
    });
  }

  std::string first_stopped_by(const DefaultsState& next) const {
    std::string name;
    each_affected(next, [&](const TopicImage& topic, PartitionId index, const PartitionRegistration& /*p*/,
                            bool takes_writes) {
      if (!takes_writes && name.empty()) name = fmt::format("{}-{}", topic.name, index.value);
    });
    return name;
  }

  void write(const DefaultsState& next) {
    each_affected(next, [&](const TopicImage& topic, PartitionId index, const PartitionRegistration& p,
                            bool takes_writes) {  // D4
      if (takes_writes && !p.elr.empty() && is_subject_to_clear_elr(view_.image, p))
        add_cleared_elr(view_.image, {topic.id, index}, ClearedLists::kElr, plan_.records);
    });
    if (next.min_isr != now_.min_isr)
      add_config_record(plan_.records, {ConfigType::kBroker, ""}, kMinIsr, next.min_isr);
    if (next.defaults != now_.defaults)
      add_config_record(plan_.records, kDefaultsResource, kDefaultsInForceKey, stored_name(next.defaults));
  }

  const ControllerView& view_;
  const NodeWishes wishes_;
  DefaultsState now_;
  Plan<DefaultsOutcome> plan_;
};

}  // namespace

Plan<DefaultsOutcome> plan_defaults(const ControllerView& view, std::span<const BrokerId> voters) {
  return DefaultsChange(view, wishes_of(view, voters)).plan();
}

}  // namespace moldau
