#include "operations/access/quotas.h"

#include "protocol/messages/describe_client_quotas.h"

namespace moldau::client {

Result<StoredQuotas> read_quotas(Cluster& cluster, const QuotaEntity& filter) {
  protocol::DescribeClientQuotasRequest request;
  for (const auto& [type, name] : filter) {
    auto& component = request.components.emplace_back();
    component.entity_type = type;
    component.match_type = name ? 0 : 1;  // exact, or the default
    component.match = name;
  }
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  if (reply->error_code != 0)
    return std::unexpected(answer_error("the quotas", reply->error_code, reply->error_message));
  StoredQuotas stored;
  if (!reply->entries) return stored;
  for (const auto& entry : *reply->entries) {
    QuotaEntity entity;
    for (const auto& part : entry.entity) entity[std::string(part.entity_type)] = part.entity_name;
    for (const auto& value : entry.values) stored[entity][std::string(value.key)] = value.value;
  }
  return stored;
}

Status change_quotas(Cluster& cluster, const QuotaChange& change, std::string_view subject) {
  protocol::AlterClientQuotasRequest request;
  request.validate_only = change.validate_only;
  auto& entry = request.entries.emplace_back();
  for (const auto& [type, name] : change.entity) entry.entity.push_back({type, name});
  entry.ops = change.operations;
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  for (const auto& result : reply->entries)
    if (result.error_code != 0)
      return std::unexpected(answer_error(subject, result.error_code, result.error_message));
  return {};
}

}  // namespace moldau::client
