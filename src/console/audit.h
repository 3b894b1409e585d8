// The audit events of the console. They have the browser's address; those of the Kafka requests that follow have the node's.
#pragma once
#include "console/routes.h"
#include "http/server/handler.h"
#include "security/audit/driver/audit_log.h"

namespace moldau::console {

bool changes_something(const Route& route);

// Without a result. An empty `user` is unknown.
audit::Event event_of(audit::Kind kind, const http::Request& request, std::string_view user);
// `log` may be null.
void audit_response(audit::AuditLog* log, audit::Event event, const http::Response& response);

}  // namespace moldau::console
