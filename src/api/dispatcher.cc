#include "api/dispatcher.h"

#include <fmt/format.h>

#include <algorithm>

#include "api/access.h"
#include "api/audit/audited_call.h"
#include "api/cluster/api_versions.h"
#include "api/forward.h"
#include "api/services.h"
#include "api/throttling.h"
#include "base/endian.h"
#include "protocol/messages/api_versions.h"
#include "security/quota/driver/node_quotas.h"

namespace moldau::api {

const Route* find_route(protocol::ListenerKind kind, int16_t key) {
  const auto table = routes(kind);
  const auto at = std::ranges::lower_bound(table, static_cast<protocol::ApiKey>(key), {}, &Route::key);
  return at != table.end() && static_cast<int16_t>(at->key) == key ? &*at : nullptr;
}

bool Dispatcher::may_overlap(Bytes frame) const {
  const Route* route = frame.size() >= 2 ? find_route(kind_, load_be<int16_t>(frame.data())) : nullptr;
  return route && route->may_overlap;
}

void Dispatcher::handle(Request request, Responder responder) {
  protocol::Decoder in(request.frame);
  const int16_t key = in.i16(), version = in.i16();
  const int32_t correlation_id = in.i32();
  const protocol::ApiInfo* api = protocol::find_api(key);
  if (!in.ok()) return responder.close("a request with a truncated header");
  const Route* route = api ? find_route(kind_, key) : nullptr;
  if (!route) {
    return responder.close(fmt::format("a request with API key {} ({}), which this listener does not support",
                                       key, api ? api->name : "unknown"));
  }
  std::optional<std::string_view> client_id;
  in.string(false, true, client_id);  // not compact in any header version
  if (protocol::request_header_version(*api, version) >= 2) in.skip_tagged_part();
  if (!in.ok()) return responder.close(fmt::format("a {} request with a malformed header", api->name));
  const size_t body = in.position();
  const bool served = protocol::is_served(*api, version, kind_, services_.unstable_api_versions);
  request.kind = kind_;
  const bool charged = services_.quotas && services_.quotas->any() && !request.before_authentication;
  Call call(*api, version, correlation_id, client_id.value_or(std::string_view{}), body, std::move(request),
            std::move(responder));
  if (served && services_.audit) audit_if_changing(services_, call);
  std::optional<QuotaScope> quota_scope;
  if (served && charged) quota_scope.emplace(services_, call, route->access);
  if (served && must_forward(services_, call)) return forward(services_, std::move(call));
  if (served && services_.authorization && !admit(services_, call, route->access)) return;
  if (served) return route->handler_(services_, std::move(call));
  if (api->key == protocol::ApiVersionsRequest::kApiKey) return refuse_api_versions(std::move(call));
  call.close(fmt::format("a {} request of unsupported version {}; versions {} to {} are supported", api->name,
                         version, api->versions.first, api->versions.last));
}

}  // namespace moldau::api
