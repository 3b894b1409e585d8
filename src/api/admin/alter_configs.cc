#include "api/admin/alter_configs.h"

#include <fmt/format.h>

#include <map>
#include <set>

#include "api/access.h"
#include "api/admin/broker_loggers.h"
#include "api/admin/dead_letter_access.h"
#include "api/forward.h"
#include "api/waiting_call.h"
#include "config/alteration.h"
#include "config/dynamic_broker.h"
#include "config/value.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "security/authorizer/trusted_networks.h"

namespace moldau::api {
namespace {

using config::DynamicValues;
using config::Operation;

// The two requests differ in what a resource's entry says.
template <class Request>
struct Kind;

template <>
struct Kind<protocol::IncrementalAlterConfigsRequest> {
  using Response = protocol::IncrementalAlterConfigsResponse;

  template <class Entry>
  static bool may_be_null(const Entry& entry) {
    return entry.config_operation == static_cast<int8_t>(Operation::kDelete);
  }
  template <class Resource>
  static bool cleans_up(const Resource& resource, bool /*is_fenced*/) {
    return !resource.configs.empty() && std::ranges::all_of(resource.configs, [](const auto& entry) {
      return may_be_null(entry) && (entry.name.ends_with(".replication.throttled.rate") ||
                                    entry.name == "replica.alter.log.dirs.io.max.bytes.per.second");
    });
  }
  template <class Resource>
  static Result<DynamicValues> broker_values(const Resource& resource, const ConfigValues* now) {
    DynamicValues values;
    if (now) now->for_each([&](const std::string& k, const std::string& v) { values[k] = v; });
    for (const auto& entry : resource.configs) {
      if (!config::is_operation(entry.config_operation))
        return invalid_request(fmt::format("Unknown operations type {}", entry.config_operation));
      TRY_ASSIGN(const auto value,
                 config::altered(config::find_broker_key(entry.name), entry.name,
                                 now ? now->find(entry.name) : nullptr,
                                 static_cast<Operation>(entry.config_operation), entry.value.value_or("")));
      if (value)
        values.insert_or_assign(std::string(entry.name), *value);
      else if (const auto at = values.find(entry.name); at != values.end())
        values.erase(at);
    }
    return values;
  }
  template <class Resource>
  static Status loggers(Services& services, const Call& call, const Resource& resource, bool validate_only) {
    const bool of_controller = call.kind() == protocol::ListenerKind::kController;
    if (!Access(services, call)
             .allows_on_cluster(of_controller ? AclOperation::kClusterAction : AclOperation::kAlterConfigs))
      return std::unexpected(denial(ResourceType::kCluster));
    return alter_loggers(services, call, resource.resource_name, resource.configs, validate_only);
  }
};

template <>
struct Kind<protocol::AlterConfigsRequest> {
  using Response = protocol::AlterConfigsResponse;

  template <class Entry>
  static bool may_be_null(const Entry&) {
    return false;
  }
  template <class Resource>
  static bool cleans_up(const Resource& resource, bool is_fenced) {
    return resource.configs.empty() && is_fenced;
  }
  template <class Resource>
  static Result<DynamicValues> broker_values(const Resource& resource, const ConfigValues*) {
    DynamicValues values;
    for (const auto& entry : resource.configs)
      values.insert_or_assign(std::string(entry.name), std::string(entry.value.value_or("")));
    return values;
  }
  template <class Resource>
  static Status loggers(Services&, const Call&, const Resource& resource, bool) {
    return invalid_request(fmt::format("Unknown resource type {}", resource.resource_type));
  }
};

// By the name of a broker resource.
using StoreResults = std::map<std::string, Status, std::less<>>;

template <class Resource>
bool changes_stores(const Call& call, const Resource& resource) {
  return static_cast<ConfigType>(resource.resource_type) == ConfigType::kBroker &&
         call.kind() == protocol::ListenerKind::kBroker && !resource.resource_name.empty() &&
         std::ranges::any_of(resource.configs, [](const auto& entry) { return entry.name.contains("ssl."); });
}

Status store_result(const StoreResults& results, std::string_view name) {
  const auto found = results.find(name);
  if (found != results.end()) return found->second;
  return invalid_request("The broker's configuration or ACLs changed during the request. Try again.");
}

template <class Request>
class Preparation {
 public:
  Preparation(Services& services, const Call& call, const Request& request)
      : services_(services), image_(services.image(call.lane())), call_(call), request_(request) {
    for (const auto& resource : request.resources) ++times_[{resource.resource_type, resource.resource_name}];
  }

  // true: the controller goes on with it; false: it is done, with all that there was to do.
  template <class Resource>
  Result<bool> prepare(const Resource& resource) {
    TRY(check_form(resource));
    switch (static_cast<ConfigType>(resource.resource_type)) {
      case ConfigType::kTopic:
      case ConfigType::kClientMetrics:
      case ConfigType::kGroup:
        if (!goes_in_envelope())
          TRY(authorize(resource));  // otherwise the controller does, with its own ACLs and super users
        if (static_cast<ConfigType>(resource.resource_type) == ConfigType::kGroup) {
          DynamicValues given;
          for (const auto& entry : resource.configs)
            given[std::string(entry.name)] =
                Kind<Request>::may_be_null(entry) ? "" : entry.value.value_or("");
          TRY(authorize_dead_letters(services_, call_, resource.resource_name, given));
        }
        return true;
      case ConfigType::kBroker: TRY(prepare_broker(resource)); return true;
      case ConfigType::kBrokerLogger:
        TRY(Kind<Request>::loggers(services_, call_, resource, request_.validate_only));
        return false;
    }
    return invalid_request(fmt::format("Unknown resource type {}", resource.resource_type));
  }

  // The broker's values after the change, if the resource passes all other checks and its stores have to be validated.
  template <class Resource>
  std::optional<DynamicValues> values_with_stores(const Resource& resource) {
    if (!changes_stores(call_, resource)) return std::nullopt;
    // prepare() runs later and logs the denial.
    if (!Access(services_, call_).allows_on_cluster_quietly(AclOperation::kAlterConfigs)) return std::nullopt;
    if (!check_form(resource) || !prepare_broker(resource)) return std::nullopt;
    return Kind<Request>::broker_values(resource, image_.configs(ConfigType::kBroker, resource.resource_name))
        .value();
  }

 private:
  template <class Resource>
  Status check_form(const Resource& resource) {
    if (times_[{resource.resource_type, resource.resource_name}] > 1)
      return invalid_request("Each resource must appear at most once.");
    return check_entries(resource);
  }

  template <class Resource>
  Status prepare_broker(const Resource& resource) const {
    TRY(authorize(resource));  // first: validation may reveal the broker's settings and files
    // A controller doesn't know the broker's values.
    return call_.kind() == protocol::ListenerKind::kBroker ? check_broker(resource) : Status();
  }

  // This cannot change before the command is submitted, which happens in the same task.
  bool goes_in_envelope() const {
    return call_.kind() == protocol::ListenerKind::kBroker && services_.forwarding &&
           !services_.forwarding->is_here(call_.lane());
  }

  template <class Resource>
  Status authorize(const Resource& resource) const {
    return Access(services_, call_)
        .check_config(AclOperation::kAlterConfigs, static_cast<ConfigType>(resource.resource_type),
                      resource.resource_name);
  }

  template <class Resource>
  static Status check_entries(const Resource& resource) {
    std::set<std::string_view> names;
    std::string nulls;
    for (const auto& entry : resource.configs) {
      if (!names.insert(entry.name).second) return invalid_request("Error due to duplicate config keys");
      if (!entry.value && !Kind<Request>::may_be_null(entry))
        nulls += (nulls.empty() ? "" : ", ") + std::string(entry.name);
    }
    if (nulls.empty()) return {};
    return invalid_request("Null value not supported for : " + nulls);
  }

  template <class Resource>
  Status check_broker(const Resource& resource) const {
    const std::string_view name = resource.resource_name;
    const int32_t self = services_.node.id.value;
    if (!name.empty()) {
      const auto id = config::trim(name) == name ? config::parse_integer(name) : std::nullopt;
      if (!id) return invalid_request(fmt::format("Node id must be an integer, but it is: {}", name));
      // Unlike in Kafka, any broker deletes another's throttles, or all keys of one that is fenced. Neither needs
      // validation, and that broker may never return to do it.
      const BrokerRegistration* other =
          *id == self ? nullptr : image_.broker(BrokerId(static_cast<int32_t>(*id)));
      if (other && image_.configs(ConfigType::kBroker, name) &&
          Kind<Request>::cleans_up(resource, other->fenced))
        return {};
      if (*id != self)
        return invalid_request(fmt::format("Unexpected broker id, expected {}, but received {}", self, name));
    }
    TRY_ASSIGN(const DynamicValues values,
               Kind<Request>::broker_values(resource, image_.configs(ConfigType::kBroker, name)));
    if (const auto list = values.find(authorizer::kTrustedNetworksKey); list != values.end())
      if (const auto valid = authorizer::TrustedNetworks::parse(list->second); !valid)
        return invalid_request(valid.error().message);
    return config::validate_broker_change(
        {values, !name.empty()}, ports::broker_values(services_.configs.given(), image_, services_.node.id));
  }

  Services& services_;
  const ClusterImage& image_;
  const Call& call_;
  const Request& request_;
  std::map<std::pair<int8_t, std::string_view>, int> times_;
};

struct Outcome {
  int8_t type = 0;
  std::string name;
  std::optional<Status> done;  // nullopt: the controller's answer is missing
};

template <class Response>
void reply(Call& call, const std::vector<Outcome>& outcomes) {
  Response response;
  for (const Outcome& outcome : outcomes) {
    auto& answer = response.responses.emplace_back();
    answer.resource_type = outcome.type;
    answer.resource_name = outcome.name;
    answer.error_message = std::nullopt;
    if (*outcome.done) continue;
    const Error& error = outcome.done->error();
    answer.error_code = static_cast<int16_t>(error.code);
    if (!error.message.empty()) answer.error_message = error.message;
  }
  call.reply(response);
}

template <class Request>
void alter(Services& services, Call call, const StoreResults& stores) {
  using Response = typename Kind<Request>::Response;
  auto request = call.decode<Request>();
  if (!request) return;
  auto outcomes = std::make_shared<std::vector<Outcome>>();
  Request rest;
  rest.validate_only = request->validate_only;
  Preparation<Request> preparation(services, call, *request);
  for (auto& resource : request->resources) {
    Outcome& outcome = outcomes->emplace_back(resource.resource_type, std::string(resource.resource_name));
    Result<bool> prepared = preparation.prepare(resource);
    if (prepared && changes_stores(call, resource)) {
      if (Status valid = store_result(stores, resource.resource_name); !valid)
        prepared = std::unexpected(std::move(valid.error()));
    }
    if (!prepared)
      outcome.done = std::unexpected(prepared.error());
    else if (!*prepared)
      outcome.done = Status();
    else
      rest.resources.push_back(resource);
  }
  if (rest.resources.empty()) return reply<Response>(call, *outcomes);

  const auto succeed = [outcomes](Call& open, const Response& response) {
    // Kafka's controller responds in any order.
    std::map<std::pair<int8_t, std::string_view>, size_t> rows;
    for (size_t i = 0; i < response.responses.size(); ++i)
      rows.try_emplace({response.responses[i].resource_type, response.responses[i].resource_name}, i);
    for (Outcome& outcome : *outcomes) {
      if (outcome.done) continue;
      const auto row = rows.find({outcome.type, outcome.name});
      if (row == rows.end()) {
        outcome.done =
            fail(ErrorCode::kUnknownServerError, "The controller returned no result for this resource.");
        continue;
      }
      const auto& answer = response.responses[row->second];
      if (answer.error_code == 0)
        outcome.done = Status();
      else
        outcome.done =
            fail(static_cast<ErrorCode>(answer.error_code), std::string(answer.error_message.value_or("")));
    }
    reply<Response>(open, *outcomes);
  };
  const auto refuse = [outcomes](Call& open, const Error& error) {
    for (Outcome& outcome : *outcomes)
      if (!outcome.done) outcome.done = std::unexpected(error);
    reply<Response>(open, *outcomes);
  };
  ports::KeptAny command = ports::to_any(ports::Kept<Request>{std::move(rest), call.frame(), {}});
  submit_to_controller(services, std::move(call), std::move(command), kForwardTimeoutMs,
                       [succeed, refuse](Call& open, Result<ports::KeptAny> response) {
                         if (!response) return refuse(open, response.error());
                         succeed(open, response->message.as<Response>());
                       });
}

// Stores are validated first, in the pool, because that reads files and derives keys.
template <class Request>
void handle(Services& services, Call call) {
  std::map<std::string, DynamicValues> changes;
  {
    const auto request = call.decode<Request>();
    if (!request) return;
    Preparation<Request> preparation(services, call, *request);
    for (const auto& resource : request->resources)
      if (auto values = preparation.values_with_stores(resource))
        changes.emplace(resource.resource_name, *std::move(values));
  }
  if (changes.empty()) return alter<Request>(services, std::move(call), {});
  io::Lane& lane = call.lane();
  auto waiting = WaitingCall::start(std::move(call), from_ms(kForwardTimeoutMs), [](Call& late) {
    late.refuse({ErrorCode::kRequestTimedOut, "The broker could not read the stores in time."});
  });
  services.runtime.pool().call(
      lane,
      [&configs = services.configs, changes = std::move(changes)] {
        StoreResults results;
        for (const auto& [name, values] : changes) results.emplace(name, configs.validate_stores(values));
        return results;
      },
      [&services, waiting](const StoreResults& results) {
        if (Call* open = waiting->settle()) alter<Request>(services, std::move(*open), results);
      });
}

}  // namespace

void handle_incremental_alter_configs(Services& services, Call call) {
  handle<protocol::IncrementalAlterConfigsRequest>(services, std::move(call));
}

void handle_alter_configs(Services& services, Call call) {
  handle<protocol::AlterConfigsRequest>(services, std::move(call));
}

}  // namespace moldau::api
