// Writes the audit events of requests.
#pragma once
#include "api/services.h"
#include "security/audit/event.h"

namespace moldau::protocol {
struct CreateTopicsResponse;
}

namespace moldau::api {

audit::Actor actor_of(const ports::Client& client, std::string_view client_id);

// If the call asks for a change, its response goes through the audit log. The node has one.
void audit_if_changing(Services& services, Call& call);

// For the topics that the broker creates because another request needs them. `log` may be null.
void audit_created_topics(audit::AuditLog* log, const ports::RequestContext& context,
                          const protocol::CreateTopicsResponse& response);

}  // namespace moldau::api
