#include "api/cluster/auto_create.h"

#include <fmt/format.h>

#include "api/audit/audited_call.h"
#include "api/services.h"
#include "config/internal_topics.h"
#include "metadata/topic_names.h"
#include "ports/configs.h"
#include "protocol/messages/create_topics.h"

namespace moldau::api {
namespace {

using protocol::CreateTopicsRequest;
using protocol::CreateTopicsResponse;

constexpr int16_t kRequestVersion = CreateTopicsRequest::kVersions.last;

config::InternalTopic settings_of(std::string_view name, const AutoCreateOptions& options,
                                  const config::BrokerValues& values) {
  if (is_internal_topic(name))
    for (config::InternalTopic& internal : config::internal_topics(values))
      if (internal.name == name) return std::move(internal);
  return {name, options.num_partitions, options.replication_factor, {}};
}

void add_topic(ports::Kept<CreateTopicsRequest>& request, const config::InternalTopic& settings) {
  auto& topic = request.message.topics.emplace_back();
  topic.name = request.arena.keep(std::string(settings.name));
  topic.num_partitions = settings.num_partitions;
  topic.replication_factor = settings.replication_factor;
  for (const auto& [key, value] : settings.configs)
    topic.configs.push_back({request.arena.keep(key), request.arena.keep(value)});
}

std::string_view replication_factor_key(std::string_view topic) {
  if (topic == kConsumerOffsetsTopic) return "offsets.topic.replication.factor";
  if (topic == kTransactionStateTopic) return "transaction.state.log.replication.factor";
  if (topic == kShareGroupStateTopic) return "share.coordinator.state.topic.replication.factor";
  return "default.replication.factor";
}

// What the operator can do about the error; empty if there is no advice.
std::string advice_for(std::string_view topic, ErrorCode error) {
  if (error != ErrorCode::kInvalidReplicationFactor) return {};
  return fmt::format(" Start more brokers, or set {} to at most the number of brokers.{}",
                     replication_factor_key(topic),
                     topic == kConsumerOffsetsTopic    ? " Consumer groups do not work until then."
                     : topic == kTransactionStateTopic ? " Transactions do not work until then."
                     : topic == kShareGroupStateTopic  ? " Share groups do not work until then."
                                                       : "");
}

void log_outcome(io::Logger& logger, const Result<ports::Kept<CreateTopicsResponse>>& answer) {
  if (!answer) {
    return logger.limited(io::Level::kWarn, "api",
                          fmt::format("topics were not created automatically: {}: {}",
                                      error_name(answer.error().code), answer.error().message));
  }
  for (const auto& topic : answer->message.topics) {
    const auto error = static_cast<ErrorCode>(topic.error_code);
    if (error == ErrorCode::kNone)
      logger.limited(io::Level::kInfo, "api",
                     fmt::format("topic {} was created automatically on first use", topic.name));
    if (error == ErrorCode::kNone || error == ErrorCode::kTopicAlreadyExists) continue;
    logger.limited(
        io::Level::kWarn, "api",
        fmt::format("topic {} was not created automatically: {}: {}{}", topic.name, error_name(error),
                    topic.error_message.value_or(""), advice_for(topic.name, error)));
  }
}

}  // namespace

void create_missing_topics(Services& services, ports::RequestContext context,
                           const std::vector<std::string_view>& names, io::Task done) {
  const config::BrokerValues values =
      ports::broker_values(services.configs.given(), services.image(*context.lane), services.node.id);
  create_missing_topics(services.controller, services.runtime.logger(), services.auto_create, values,
                        std::move(context), names, std::move(done), services.audit);
}

void create_missing_topics(ports::ControllerPort& controller, io::Logger& logger,
                           const AutoCreateOptions& options, const config::BrokerValues& values,
                           ports::RequestContext context, const std::vector<std::string_view>& names,
                           io::Task done, audit::AuditLog* audit) {
  ports::Kept<CreateTopicsRequest> request;
  request.message.timeout_ms = options.request_timeout_ms;
  for (std::string_view name : names)
    if (name != kRemoteLogMetadataTopic)
      add_topic(request, settings_of(name, options, values));  // tiered/catalog knows its settings
  context.version = kRequestVersion;
  controller.submit(context, std::move(request),
                    [&logger, audit, context,
                     done = std::move(done)](Result<ports::Kept<CreateTopicsResponse>> answer) mutable {
                      log_outcome(logger, answer);
                      if (answer) audit_created_topics(audit, context, answer->message);
                      done();
                    });
}

}  // namespace moldau::api
