#include "console/audit.h"

#include <algorithm>

namespace moldau::console {

bool changes_something(const Route& route) {
  constexpr std::string_view kQuestions[] = {"/check", "/read", "/preview", "/plan"};
  return route.method != "GET" &&
         std::ranges::none_of(kQuestions, [&](std::string_view end) { return route.path.ends_with(end); });
}

audit::Event event_of(audit::Kind kind, const http::Request& request, std::string_view user) {
  const http::RequestHead& head = request.head;
  return {
      kind,
      {user.empty() ? "" : "User:" + std::string(user), request.peer, "console"},
      head.method,
      "console:" + head.path + (head.query.empty() || kind != audit::Kind::kChange ? "" : "?" + head.query)};
}

void audit_response(audit::AuditLog* log, audit::Event event, const http::Response& response) {
  if (!log) return;
  if (response.status == 200) {
    event.result = audit::kOk;
    return log->write(std::move(event));
  }
  if (event.kind == audit::Kind::kDenial && response.status != 401 && response.status != 403) return;
  if (event.kind == audit::Kind::kLogin) event.actor.user.clear();  // it may be a password in the wrong field
  const json::Value body = json::parse(response.body).value_or(json::Value());
  event.result = event.kind == audit::Kind::kDenial
                     ? "DENIED"
                     : json::as_string(json::find(&body, "code")).value_or("FAILED");
  log->write_or_count(std::move(event));
}

}  // namespace moldau::console
