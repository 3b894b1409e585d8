#include "controller/driver/mutation_quota.h"

#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_topics.h"
#include "security/quota/driver/node_quotas.h"

namespace moldau {
namespace {

bool knows_throttling_error(protocol::ApiKey key, int16_t version) {
  switch (key) {
    case protocol::CreateTopicsRequest::kApiKey: return version >= 6;
    case protocol::DeleteTopicsRequest::kApiKey: return version >= 5;
    default: return version >= 3;  // CreatePartitions
  }
}

}  // namespace

TopicAccess::Mutate mutation_quota(ports::ControllerCommand& command, Instant now) {
  if (!command.context.quotas || !command.context.client) return {};
  return [&command, now](int64_t partitions) -> Status {
    const ports::RequestContext& context = command.context;
    const bool strict = knows_throttling_error(command.key(), context.version);
    const auto throttle = context.quotas->charge(
        quota::QuotaType::kMutation, {context.client->principal.name, context.client_id},
        static_cast<double>(partitions), strict ? quota::Charge::kIfAllowed : quota::Charge::kAlways, now);
    if (throttle.value_or(Duration::zero()) == Duration::zero()) return {};
    command.throttle_time_ms = static_cast<int32_t>(to_ms(*throttle));
    if (!strict) return {};
    return fail(ErrorCode::kThrottlingQuotaExceeded, "The throttling quota has been exceeded.");
  };
}

}  // namespace moldau
