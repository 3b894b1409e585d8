#include "mirror_driver/topic_round.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "config/value.h"
#include "mirror/copied_configs.h"
#include "mirror/topic_mark.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/report_mirror.h"

namespace moldau::mirror {
namespace {

constexpr size_t kTopicsAtOnce = 100;
constexpr Duration kLeadersTimeout = std::chrono::seconds(2);

// Leaves out the changes that would let the copy delete more records.
config::Properties without_stricter_cleanup(config::Properties configs, const ConfigValues& stored) {
  const auto limit = [](const std::string* text) {
    const int64_t value = text ? config::parse_integer(*text).value_or(-1) : -1;
    return value < 0 ? INT64_MAX : value;
  };
  for (const char* key : {"retention.ms", "retention.bytes", "min.compaction.lag.ms"})
    if (configs.contains(key) && limit(&configs[key]) < limit(stored.find(key))) configs.erase(key);
  const auto policy = configs.find("cleanup.policy");
  if (policy == configs.end()) return configs;
  const std::string* before = stored.find(policy->first);
  const auto had = [&](std::string_view part) { return before && before->contains(part); };
  if (std::ranges::all_of(config::split_list(policy->second), had)) return configs;
  if (before && std::ranges::none_of(config::split_list(policy->second), had))
    policy->second.clear();  // the old policy must end at once
  else
    configs.erase(policy);
  return configs;
}

class TopicRound final : public PollRound {
 public:
  explicit TopicRound(const PollContext& context) : context_(context), broker_(context.broker) {}

  bool is_needed() const override {
    int lower = 0;
    broker_.image().brokers().for_each([&](BrokerId id, const BrokerRegistration& other) {
      lower += id < broker_.self && !other.fenced ? 1 : 0;
    });
    return lower < 2 && (context_.settings.adds_topics() || !context_.running_topics().empty());
  }

  SourceLink::TopicNames topics() const override { return std::nullopt; }

  void run(SourceClient& source, SourceView view, Done done) override {
    link_ = &source.any_broker();
    view_ = std::move(view);
    done_ = std::move(done);
    for (const std::string_view pattern : config::split_list(context_.settings.get(kTopicsInclude, ".*"))) {
      const NameFilter alone(pattern, "__.*");
      if (std::ranges::none_of(view_.topics, [&](const auto& entry) { return alone.matches(entry.first); }))
        findings_.add_problem(
            fmt::format("the source shows no topic that matches the regular expression {}", pattern));
    }
    const NameFilter filter = context_.settings.topics();
    std::erase_if(view_.topics,
                  [&](const auto& entry) { return !is_followed(entry.first, entry.second, filter); });
    std::erase_if(held_, [&](const auto& entry) { return !view_.topics.contains(entry.first); });
    held_.empty() ? next_topics() : request_confirmations();
  }

 private:
  // A source that was restored from a backup has old configurations, and the copy may have the only records.
  struct HeldConfigs {
    config::Properties configs;
    Instant since{};
    std::set<int32_t> confirmed{};  // the partitions that the source has continued since then
  };

  void request_confirmations() {
    for (auto& [name, held] : held_) held.confirmed.clear();
    const auto callback = [this] {
      return lifetime_.guard([this, sent = broker_.lane().clock().now()](const auto& reply) {
        if (reply) take_confirmations(reply->message, sent);
        if (--pending_brokers_ == 0) next_topics();
      });
    };
    pending_brokers_ = 1;
    broker_.image().brokers().for_each([&](BrokerId id, const BrokerRegistration& other) {
      if (id == broker_.self || other.fenced) return;
      ++pending_brokers_;
      ports::ask(locals_.try_emplace(id, broker_.links, id).first->second,
                 ports::self_contained(protocol::DescribeMirrorRequest{.name = context_.name}),
                 kLeadersTimeout, callback());
    });
    context_.own.describe(broker_.lane(), {context_.name}, callback());
  }

  void take_confirmations(const protocol::DescribeMirrorResponse& response, Instant sent) {
    for (const auto& topic : response.topics) {
      const auto held = held_.find(std::string(topic.name));
      if (held == held_.end()) continue;
      for (const auto& partition : topic.partitions)
        if (partition.is_connected && partition.contact_age_ms < to_ms(sent - held->second.since))
          held->second.confirmed.insert(partition.partition_index);
    }
  }

  config::Properties admit_configs(const std::string& name, config::Properties configs) {
    auto earlier = held_.extract(name);
    const auto mark = TopicMark::read(broker_.image(), name);
    const TopicImage* topic = broker_.image().topic(name);
    if (!mark || !topic) return configs;
    config::Properties harmless = without_stricter_cleanup(configs, mark->configs);
    if (harmless == configs) return configs;
    if (!earlier || earlier.mapped().configs != configs)
      held_[name] = {std::move(configs), broker_.lane().clock().now()};
    else if (earlier.mapped().confirmed.size() < topic->partitions.size())
      held_.insert(std::move(earlier));
    else
      return configs;
    return harmless;
  }

  bool is_followed(const std::string& name, const SourceTopic& topic, const NameFilter& filter) {
    if (topic.error != ErrorCode::kNone || topic.partitions.empty()) return false;
    const auto mark = TopicMark::read(broker_.image(), name);
    if (mark && mark->mirror == context_.name)
      return mark->state == State::kMirroring && !is_other_topic(mark->source_id, topic.id);
    if (!context_.settings.adds_topics() || !filter.matches(name)) return false;
    if (!broker_.image().topic(name)) return true;
    findings_.add_problem(
        fmt::format("topic {} is not copied, because this cluster already has it. Exclude it, or delete it "
                    "if nobody needs its records",
                    name));
    return false;
  }

  void next_topics() {
    asked_.clear();
    while (!view_.topics.empty() && asked_.size() < kTopicsAtOnce)
      asked_.insert(view_.topics.extract(view_.topics.begin()));
    if (asked_.empty()) return done_(std::exchange(findings_, {}));
    protocol::DescribeConfigsRequest request;
    std::vector<std::string_view> keys = source_config_keys();
    keys.insert(keys.end(), kDurabilityKeys.begin(), kDurabilityKeys.end());
    for (const auto& [name, topic] : asked_)
      request.resources.push_back({static_cast<int8_t>(ConfigType::kTopic), name, keys});
    link_->ask(std::move(request), {1, 4}, [this, connections = link_->connections()](const auto& reply) {
      if (reply && link_->connections() == connections) return report(reply->message);
      if (!reply && reply.error().code == ErrorCode::kUnsupportedVersion) return report(without_configs());
      if (!reply) findings_.add_problem(reply.error().message);
      done_(std::exchange(findings_, {}));
    });
  }

  // For a source that has no DescribeConfigs, such as Event Hubs.
  protocol::DescribeConfigsResponse without_configs() const {
    protocol::DescribeConfigsResponse response;
    for (const auto& [name, topic] : asked_) response.results.emplace_back().resource_name = name;
    return response;
  }

  bool is_current(std::string_view name, const SourceTopic& source, const config::Properties& configs) const {
    const TopicImage* topic = broker_.image().topic(name);
    return topic && topic->partitions.size() >= source.partitions.size() &&
           std::ranges::all_of(configs, [&](const auto& entry) {
             const std::string* stored = broker_.image().config(ConfigType::kTopic, name, entry.first);
             return stored && *stored == entry.second;
           });
  }

  void add_topic(const protocol::DescribeConfigsResponse::DescribeConfigsResult& result,
                 const SourceTopic& source, ports::Kept<protocol::ReportMirrorRequest>& report) {
    const auto error = static_cast<ErrorCode>(result.error_code);
    if (error != ErrorCode::kNone && error != ErrorCode::kTopicAuthorizationFailed)
      return findings_.add_problem(
          fmt::format("topic {}: {}", result.resource_name, source_error_text("DescribeConfigs", error)));
    config::Properties configs;
    for (const auto& entry : result.configs)
      if (entry.value) configs[std::string(entry.name)] = *entry.value;
    configs = admit_configs(std::string(result.resource_name),
                            copied_configs(std::move(configs), context_.settings.topic_configs()));
    if (is_current(result.resource_name, source, configs)) return;
    for (const auto& entry : result.configs)
      if (entry.value && std::ranges::count(kDurabilityKeys, entry.name) > 0)
        configs[std::string(entry.name)] = *entry.value;
    auto& topic = report.message.topics.emplace_back();
    topic = {result.resource_name,
             source.id,
             static_cast<int32_t>(source.partitions.size()),
             source.replication_factor,
             std::ranges::max(source.partitions, {}, &SourceLeader::epoch).epoch.value,
             {}};
    for (const auto& [key, value] : configs)
      topic.configs.push_back({report.arena.keep(key), report.arena.keep(value)});
  }

  void report(const protocol::DescribeConfigsResponse& response) {
    ports::Kept<protocol::ReportMirrorRequest> report{
        {.name = context_.name, .source_cluster_id = view_.cluster_id}, {}, {}};
    std::set<std::string_view> seen;
    for (const auto& result : response.results)
      if (const auto asked = asked_.find(result.resource_name);
          asked != asked_.end() && seen.insert(asked->first).second)
        add_topic(result, asked->second, report);
    if (report.message.topics.empty()) return next_topics();
    broker_.controller.submit({.lane = &broker_.lane()}, ports::self_contained(report.message),
                              lifetime_.guard([this](const auto& reply) {
                                if (reply)
                                  for (const std::string_view refusal : reply->message.refusals)
                                    findings_.add_problem(refusal);
                                next_topics();
                              }));
  }

  const PollContext& context_;
  const BrokerParts& broker_;
  SourceLink* link_ = nullptr;
  SourceView view_;  // with the topics that are still to do
  decltype(SourceView::topics) asked_;
  std::map<std::string, HeldConfigs> held_;  // by topic
  std::map<BrokerId, net::BrokerLink> locals_;
  int pending_brokers_ = 0;
  PollFindings findings_;
  Done done_;
  io::Lifetime lifetime_;
};

}  // namespace

std::unique_ptr<PollRound> make_topic_round(const PollContext& context) {
  return std::make_unique<TopicRound>(context);
}

}  // namespace moldau::mirror
