#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "console/api/access/denial.h"
#include "console/api/access/handlers.h"
#include "console/api/input.h"
#include "console/api/topic_lookup.h"
#include "console/api/warnings.h"
#include "operations/access/quotas.h"
#include "operations/access/unmatched.h"

namespace moldau::console {
namespace {

// A null name stands for the default.
Result<QuotaEntity> read_quota_entity(const json::Value* value) {
  if (!value) return invalid_request("entity is missing.");
  TRY_ASSIGN(const Fields fields, Fields::of(*value, {kQuotaUser, kQuotaClientId, kQuotaIp}));
  QuotaEntity entity;
  for (const auto& part : value->get_object()) {
    const std::string type(part.key());
    TRY_ASSIGN(entity[type], fields.optional_text(type));
  }
  if (entity.empty()) return invalid_request("entity needs a user, a client-id or an ip.");
  return entity;
}

// The result points into `values`. The controller checks the keys.
Result<client::QuotaOperations> read_quota_operations(const json::Value* values) {
  if (!values || !values->is_object() || values->get_object().empty())
    return invalid_request("values must be an object with at least one quota.");
  client::QuotaOperations operations;
  for (const auto& member : values->get_object()) {
    TRY_ASSIGN(const std::string key, protocol_text(json::Value(member.key()), "A key of values"));
    const json::Value& value = member.value();
    const double number = value.is_number() ? value.to_number<double>() : 0;
    if (!value.is_null() && (!std::isfinite(number) || number <= 0))
      return invalid_request(fmt::format("{} must be a number greater than 0, or null.", key));
    operations.push_back({member.key(), number, value.is_null()});
  }
  return operations;
}

void wait_until_quotas_shown(client::Cluster& cluster, const client::QuotaChange& change) {
  for (client::Retry retry(cluster, kBrokerWait);;) {
    auto stored = client::read_quotas(cluster, change.entity);
    if (!stored) return;
    const auto& values = (*stored)[change.entity];
    const auto is_shown = [&](const auto& operation) {
      const auto found = values.find(operation.key);
      return found == values.end() ? operation.remove : found->second == operation.value;
    };
    if (std::ranges::all_of(change.operations, is_shown) || !retry.again(ErrorCode::kRequestTimedOut)) return;
  }
}

}  // namespace

Result<json::Object> list_quotas(const Call& call) {
  TRY_ASSIGN(const auto stored,
             with_worded_denial(client::read_quotas(call.cluster, {}), "list quotas", "DescribeConfigs"));
  json::Array rows;
  for (const auto& [entity, values] : stored) {
    json::Object names, limits;
    for (const auto& [type, name] : entity) names[type] = json::or_null(name);
    for (const auto& [key, value] : values) limits[key] = value;
    rows.push_back(json::Object{{"entity", std::move(names)}, {"values", std::move(limits)}});
  }
  return json::Object{{"quotas", std::move(rows)}};
}

Result<json::Object> alter_quotas(const Call& call) {
  TRY_ASSIGN(const Fields body, Fields::of(call.body, {"entity", "values"}));
  client::QuotaChange change;
  TRY_ASSIGN(change.entity, read_quota_entity(body.find("entity")));
  TRY_ASSIGN(change.operations, read_quota_operations(body.find("values")));
  TRY_ASSIGN(const bool is_new, flag_parameter(call, "new"));
  if (is_new) {
    client::MatchWarnings doubts = client::quota_warnings(change.entity);
    client::StoredQuotas stored =
        client::read_quotas(call.cluster, change.entity).value_or(client::StoredQuotas());
    for (const auto& operation : change.operations)
      if (const auto former = stored[change.entity].find(operation.key);
          former != stored[change.entity].end())
        doubts.push_back(
            fmt::format("This quota exists. Its {} of {} would be replaced", former->first, former->second));
    TRY(require_consent(call, doubts));
  }
  TRY(with_worded_denial(client::change_quotas(call.cluster, change, "Could not change the quotas"),
                         "change quotas", "AlterConfigs"));
  wait_until_quotas_shown(call.cluster, change);
  return Warnings().done();
}

}  // namespace moldau::console
