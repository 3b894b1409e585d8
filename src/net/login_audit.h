// The audit events of SASL and TLS logins.
#pragma once
#include <string_view>

#include "ports/request_context.h"
#include "security/audit/driver/audit_log.h"

namespace moldau::net {

// `log` may be null. An empty `failure` is a success. The successes of other nodes are only counted.
void audit_login(audit::AuditLog* log, const ports::Client& client, std::string_view client_id,
                 std::string_view mechanism, std::string_view failure = {});

}  // namespace moldau::net
