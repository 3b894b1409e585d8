#include "net/login_audit.h"

#include "api/audit/audited_call.h"
#include "net/node_client_id.h"

namespace moldau::net {

void audit_login(audit::AuditLog* log, const ports::Client& client, std::string_view client_id,
                 std::string_view mechanism, std::string_view failure) {
  if (!log) return;
  audit::Event event{audit::Kind::kLogin, api::actor_of(client, client_id), std::string(mechanism),
                     "listener:" + client.listener, std::string(audit::kOk)};
  if (!failure.empty()) {
    event.actor.user.clear();
    event.result = "FAILED";
    event.details = audit::detail("cause", failure);
  } else if (is_client_id_of_node(client_id)) {
    // Anyone can send such a client id, so the line keeps the user and the address.
    event.actor.client = "nodes";
    event.is_routine = true;
  }
  log->write_or_count(std::move(event));
}

}  // namespace moldau::net
