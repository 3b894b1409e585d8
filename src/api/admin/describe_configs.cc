#include "api/admin/describe_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "api/access.h"
#include "api/repeats.h"
#include "api/services.h"
#include "base/arena.h"
#include "config/cleanup_pause.h"
#include "config/defaults.h"
#include "config/documentation.h"
#include "config/resolution.h"
#include "config/secrets.h"
#include "config/value.h"
#include "metadata/quorum_acks.h"
#include "metadata/quorum_opt_in.h"
#include "metadata/topic_names.h"
#include "protocol/messages/describe_configs.h"

namespace moldau::api {
namespace {

using config::BrokerValues;
using config::Key;
using config::Setting;
using config::Source;
using protocol::DescribeConfigsRequest;
using protocol::DescribeConfigsResponse;
using Resource = DescribeConfigsRequest::DescribeConfigsResource;
using Answer = DescribeConfigsResponse::DescribeConfigsResult;
using Entry = DescribeConfigsResponse::DescribeConfigsResourceResult;

// Any name is a group or a client metrics subscription with default values, and many spellings name this broker. So the
// cluster's size does not bound the entries of resources without a stored configuration; this limit does.
constexpr size_t kMaxDefaultEntries = 250'000;

// Whether a value may be shown: not of a password, nor of a key that nobody knows.
bool is_sensitive(const Key* key) {
  return !key || key->type == config::Type::kPassword;
}

// One key of the answer.
struct Described {
  std::string_view name;
  const Key* key = nullptr;  // null: unknown
  std::optional<std::string_view> value;
  std::vector<Setting> places;  // the first has the value
  bool sensitive = false;
  bool read_only = false;
};

class Description {
 public:
  Description(Services& services, const io::Lane& lane, const DescribeConfigsRequest& request)
      : services_(services),
        image_(services.image(lane)),
        node_name_(std::to_string(services.node.id.value)),
        broker_(ports::broker_values(services.configs.given(), image_, services.node.id)),
        with_synonyms_(request.include_synonyms),
        with_documentation_(request.include_documentation) {}

  Status describe(const Resource& resource, Answer& answer) {
    const auto type = static_cast<ConfigType>(resource.resource_type);
    if (type == ConfigType::kTopic || image_.configs(type, resource.resource_name))
      return describe_keys(resource, answer);
    if (default_entries_ >= kMaxDefaultEntries)
      return invalid("The response is too large. Describe fewer resources in one request.");
    TRY(describe_keys(resource, answer));
    default_entries_ += answer.configs.size();
    return {};
  }

 private:
  Status describe_keys(const Resource& resource, Answer& answer) {
    answer_ = &answer;
    wanted_.clear();
    if (resource.configuration_keys)
      wanted_.insert(resource.configuration_keys->begin(), resource.configuration_keys->end());
    const std::string_view name = resource.resource_name;
    switch (static_cast<ConfigType>(resource.resource_type)) {
      case ConfigType::kTopic: return topic(name);
      case ConfigType::kBroker: return name.empty() ? shared_by_brokers() : broker(name);
      case ConfigType::kBrokerLogger: return loggers(name);
      case ConfigType::kClientMetrics: return client_metrics(name);
      case ConfigType::kGroup: return group(name);
    }
    return invalid("Unsupported resource type");
  }

  static std::unexpected<Error> invalid(std::string why) {
    return fail(ErrorCode::kInvalidRequest, std::move(why));
  }

  Status topic(std::string_view name) {
    TRY(validate_topic_name(name));
    if (!image_.topic(name)) return fail(ErrorCode::kUnknownTopicOrPartition);
    resource(config::topic_keys(), ConfigType::kTopic, name, Source::kTopic);
    // A mirror asks for it by name, and may have no right to describe brokers.
    constexpr std::string_view kPause = "log.cleanup.paused";
    if (wanted_.contains(kPause) && config::is_cleanup_paused(broker_) && !is_internal_topic(name))
      broker_key(kPause, "true", {});
    return {};
  }

  Status client_metrics(std::string_view name) {
    if (name.empty()) return invalid("Client metrics subscription name must not be empty");
    resource(config::client_metrics_keys(), ConfigType::kClientMetrics, name, Source::kClientMetrics);
    return {};
  }

  Status group(std::string_view name) {
    if (name.empty()) return invalid("Group name must not be empty");
    resource(config::group_keys(), ConfigType::kGroup, name, Source::kGroup);
    return {};
  }

  Status check_node(std::string_view name, std::string_view or_empty) const {
    const auto id = config::trim(name) == name ? config::parse_integer(name) : std::nullopt;
    if (!id) return invalid(fmt::format("Broker id must be an integer, but it is: {}", name));
    if (*id == services_.node.id.value) return {};
    return invalid(
        fmt::format("Unexpected broker id, expected {}{} but received {}", node_name_, or_empty, name));
  }

  Status broker(std::string_view name) {
    TRY(check_node(name, " or empty string,"));
    for (const auto& [other, value] : config::other_broker_values(broker_)) broker_key(other, value, {});
    for (const Key& key : config::broker_keys()) {
      if (key.internal || !wants(key.name)) continue;
      broker_key(key.name, keep(config::broker_value(key, broker_)), {});
    }
    return {};
  }

  // What was set for all brokers while they run.
  Status shared_by_brokers() {
    if (!broker_.shared) return {};
    broker_.shared->for_each([&](const std::string& name, const std::string& value) {
      broker_key(name, value, Source::kDynamicDefaultBroker);
    });
    return {};
  }

  void broker_key(std::string_view name, std::optional<std::string_view> value, std::optional<Source> only) {
    if (!wants(name)) return;
    Described described{name, config::find_broker_key(name), value, config::settings(name, broker_)};
    if (only) std::erase_if(described.places, [&](const Setting& s) { return s.source != *only; });
    described.sensitive = is_sensitive(described.key);
    // A key with a listener in front may be changed, but doesn't say so.
    described.read_only = !described.key || described.key->name != name ||
                          described.key->update == config::UpdateMode::kReadOnly;
    add(described);
  }

  Status loggers(std::string_view name) {
    if (name.empty()) return invalid("Broker id must not be empty");
    TRY(check_node(name, ""));
    for (ports::LoggerLevel& logger : services_.configs.loggers()) {
      if (!wants(logger.name)) continue;
      Entry& entry = answer_->configs.emplace_back();
      entry.name = arena_.keep(std::move(logger.name));
      entry.value = arena_.keep(std::move(logger.level));
      entry.config_source = static_cast<int8_t>(Source::kDynamicBrokerLogger);
    }
    return {};
  }

  // A topic, a group or a subscription.
  void resource(std::span<const Key> keys, ConfigType type, std::string_view name, Source source) {
    const ConfigValues* own = image_.configs(type, name);
    for (const Key& key : keys) {
      const std::string* value = own ? own->find(key.name) : nullptr;
      if (!value && (key.name == kQuorumRequiredAcks || key.name == kQuorumAcksOptIn) &&
          is_internal_topic(name))
        continue;  // the default skips them
      if (wants(key.name)) resource_key(key, name, value, source);
    }
  }

  std::optional<std::string> value_of(const Key& key, std::string_view name, const std::string* own) const {
    if (key.name == config::kDeadLetterTopicKey) return config::group_value(key.name, name, own, broker_);
    if (key.name != kMinIsr || config::topic_min_isr(own, broker_) != kMinIsrByReplicas)
      return config::resource_value(key, own, broker_);
    int32_t highest = 1;
    image_.topic(name)->partitions.for_each(
        [&](PartitionId /*index*/, const PartitionRegistration& partition) {
          highest = std::max(highest, min_isr_for(kMinIsrByReplicas, partition));
        });
    return std::to_string(highest);
  }

  void resource_key(const Key& key, std::string_view name, const std::string* own, Source source) {
    if (key.internal && !own && !falls_back_on_a_set_key(key) && !differs_from_kafka(key)) return;
    Described described{key.name, &key, keep(value_of(key, name, own))};
    if (!key.synonyms.empty())
      described.places = config::settings(key.synonyms.front().key, broker_);
    else if (source == Source::kGroup && key.default_value)
      described.places = {{key.name, keep(value_of(key, name, nullptr)).value_or(""), Source::kDefault}};
    if (own)
      described.places.insert(described.places.begin(), {key.name, described.value.value_or(""), source});
    add(described);
  }

  bool differs_from_kafka(const Key& key) const {
    return std::ranges::any_of(key.synonyms, [&](const config::Synonym& synonym) {
      const Key* of_broker = config::find_broker_key(synonym.key);
      return of_broker && config::default_in_force(*of_broker, broker_) != of_broker->default_value;
    });
  }

  bool falls_back_on_a_set_key(const Key& key) const {
    return std::ranges::any_of(key.synonyms, [&](const config::Synonym& synonym) {
      return std::ranges::any_of(config::settings(synonym.key, broker_),
                                 [](const Setting& s) { return s.source != Source::kDefault; });
    });
  }

  void add(Described& described) {
    described.sensitive |= config::has_url_login(described.value.value_or(""));
    Entry& entry = answer_->configs.emplace_back();
    entry.name = described.name;
    entry.value.reset();
    if (!described.sensitive) entry.value = described.value;
    entry.is_sensitive = described.sensitive;
    entry.read_only = described.read_only;
    const Source source = described.places.empty() ? Source::kDefault : described.places.front().source;
    entry.config_source = static_cast<int8_t>(source);
    entry.config_type = described.key ? static_cast<int8_t>(described.key->type) : int8_t{0};
    entry.documentation.reset();
    if (with_documentation_ && described.key) entry.documentation = config::documentation(*described.key);
    if (!with_synonyms_) return;
    for (const Setting& place : described.places) {
      auto& synonym = entry.synonyms.emplace_back();
      synonym.name = place.key;
      synonym.value.reset();
      if (!described.sensitive && !config::has_url_login(place.value)) synonym.value = place.value;
      synonym.source = static_cast<int8_t>(place.source);
    }
  }

  bool wants(std::string_view name) const { return wanted_.empty() || wanted_.contains(name); }
  std::optional<std::string_view> keep(std::optional<std::string> value) {
    if (!value) return std::nullopt;
    return arena_.keep(std::move(*value));
  }

  Services& services_;
  const ClusterImage& image_;
  std::string node_name_;
  BrokerValues broker_;
  bool with_synonyms_;
  bool with_documentation_;
  Arena arena_;
  size_t default_entries_ = 0;
  Answer* answer_ = nullptr;
  std::set<std::string_view> wanted_;  // keys; empty: all
};

bool is_known_type(int8_t type) {
  return type == 2 || type == 4 || type == 8 || type == 16 || type == 32;
}

// With more than kMaxRepeats repeats, keeps each resource once, with the keys of all its entries.
void merge_excess_repeats(std::vector<Resource>& resources) {
  std::map<std::pair<int8_t, std::string_view>, size_t> places;
  for (const Resource& r : resources) places.try_emplace({r.resource_type, r.resource_name}, places.size());
  if (resources.size() - places.size() <= kMaxRepeats) return;
  const auto wants_all = [](const Resource& r) {
    return !r.configuration_keys || r.configuration_keys->empty();
  };
  std::vector<Resource> merged;
  for (Resource& r : resources) {
    const size_t place = places.at({r.resource_type, r.resource_name});
    if (place == merged.size()) {
      merged.push_back(std::move(r));
    } else if (auto& keys = merged[place].configuration_keys; wants_all(r) || wants_all(merged[place])) {
      keys.reset();
    } else {
      keys->insert(keys->end(), r.configuration_keys->begin(), r.configuration_keys->end());
    }
  }
  resources = std::move(merged);
}

void refuse(Answer& answer, Error error, Arena& arena) {
  answer.configs.clear();
  answer.error_code = static_cast<int16_t>(error.code);
  answer.error_message = arena.keep(std::move(error.message));
}

}  // namespace

void handle_describe_configs(Services& services, Call call) {
  auto request = call.decode<DescribeConfigsRequest>();
  if (!request) return;
  merge_excess_repeats(request->resources);
  const auto stranger = std::ranges::find_if_not(request->resources, is_known_type, &Resource::resource_type);
  Description description(services, call.lane(), *request);
  const Access access(services, call);
  DescribeConfigsResponse response;
  Arena errors;
  for (const Resource& resource : request->resources) {
    Answer& answer = response.results.emplace_back();
    answer.resource_type = resource.resource_type;
    answer.resource_name = resource.resource_name;
    Status described = {};
    if (stranger != request->resources.end())  // then Kafka refuses all
      described = fail(ErrorCode::kInvalidRequest,
                       fmt::format("Unexpected resource type {} for resource {}", stranger->resource_type,
                                   stranger->resource_name.substr(0, kLongestTopicName)));
    else
      described =
          access.check_config(AclOperation::kDescribeConfigs, static_cast<ConfigType>(resource.resource_type),
                              resource.resource_name);
    if (described) described = description.describe(resource, answer);
    if (!described) refuse(answer, std::move(described).error(), errors);
  }
  call.reply(response);
}

}  // namespace moldau::api
