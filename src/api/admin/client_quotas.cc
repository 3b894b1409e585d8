#include "api/admin/client_quotas.h"

#include <set>

#include "api/services.h"
#include "protocol/messages/describe_client_quotas.h"

namespace moldau::api {
namespace {

using protocol::DescribeClientQuotasRequest;
using protocol::DescribeClientQuotasResponse;

enum class Match : int8_t { kExact = 0, kDefault = 1, kSpecified = 2 };

struct Filter {
  QuotaEntity exact;
  std::set<std::string> specified;
  bool strict = false;

  bool has(std::string_view type) const {
    return exact.contains(type) || specified.contains(std::string(type));
  }
  bool matches(const QuotaEntity& entity) const {
    if (strict && entity.size() != exact.size() + specified.size()) return false;
    for (const auto& [type, name] : exact) {
      const auto at = entity.find(type);
      if (at == entity.end() || at->second != name) return false;
    }
    for (const std::string& type : specified)
      if (!entity.contains(type)) return false;
    return true;
  }
};

Status add(Filter& filter, const DescribeClientQuotasRequest::ComponentData& component) {
  const std::string type(component.entity_type);
  if (type.empty()) return invalid_request("Invalid empty entity type.");
  if (filter.has(type))
    return invalid_request("Entity type " + type + " cannot appear more than once in the filter.");
  if (type != kQuotaUser && type != kQuotaClientId && type != kQuotaIp)
    return fail(ErrorCode::kUnsupportedVersion, "Unsupported entity type " + type);
  switch (static_cast<Match>(component.match_type)) {
    case Match::kExact:
      if (!component.match) return invalid_request("An exact match needs a name.");
      filter.exact[type] = std::string(*component.match);
      return {};
    case Match::kDefault:
      if (component.match) return invalid_request("A match of the default entity must not have a name.");
      filter.exact[type] = std::nullopt;
      return {};
    case Match::kSpecified:
      if (component.match) return invalid_request("A match of any name must not have a name.");
      filter.specified.insert(type);
      return {};
  }
  return invalid_request("Unknown match type " + std::to_string(component.match_type));
}

Result<Filter> read_filter(const DescribeClientQuotasRequest& request) {
  Filter filter;
  filter.strict = request.strict;
  for (const auto& component : request.components) TRY(add(filter, component));
  if (filter.has(kQuotaIp) && (filter.has(kQuotaUser) || filter.has(kQuotaClientId)))
    return invalid_request("IP filter component should not be used with user or clientId filter component.");
  return filter;
}

}  // namespace

void handle_describe_client_quotas(Services& services, Call call) {
  const auto request = call.decode<DescribeClientQuotasRequest>();
  if (!request) return;
  const Result<Filter> filter = read_filter(*request);
  if (!filter) return call.refuse_whole(filter.error());
  DescribeClientQuotasResponse response;
  response.entries.emplace();
  const ClusterImage& image = services.image(call.lane());
  const auto describe = [&](const QuotaEntity& entity, const QuotaValues& values) {
    if (!filter->matches(entity)) return;
    auto& entry = response.entries->emplace_back();
    for (const auto& [type, name] : entity) {
      auto& e = entry.entity.emplace_back();
      e.entity_type = type;
      e.entity_name = std::nullopt;
      if (name) e.entity_name = *name;
    }
    values.for_each([&](const std::string& key, double value) { entry.values.push_back({key, value}); });
  };
  if (!filter->strict || !filter->specified.empty())
    image.client_quotas().for_each(describe);
  else if (const QuotaValues* values = image.client_quotas().find(filter->exact))
    describe(filter->exact, *values);
  call.reply(response);
}

}  // namespace moldau::api
