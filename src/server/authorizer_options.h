// The configuration of the authorizer: authorizer.class.name, super.users, allow.everyone.if.no.acl.found and
// early.start.listeners.
#pragma once
#include <memory>

#include "api/authorization.h"
#include "server/node_options.h"

namespace moldau::server {

// For one given key. Only Kafka's StandardAuthorizer is accepted.
Status check_authorizer_class(std::string_view key, std::string_view value);
// After the listeners have been read. Adds warnings.
Status check_authorizer(NodeOptions& options);

// Null: the node has no authorizer.
std::unique_ptr<api::Authorization> make_authorization(io::Runtime& runtime, const NodeOptions& options);

}  // namespace moldau::server
