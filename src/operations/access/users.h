// Reads and changes the SCRAM credentials of users (KIP-554).
#pragma once
#include <functional>
#include <map>
#include <set>

#include "client/cluster.h"
#include "security/sasl/scram_keys.h"

namespace moldau::client {

using Credentials = std::map<sasl::ScramMechanism, int32_t>;  // the iterations
using Users = std::map<std::string, Credentials>;

// Without names: all users. A named user without credentials is left out.
Result<Users> find_users(Cluster& cluster, const std::set<std::string>& names);
// The user's credentials, once this broker shows a change or the short timeout is over. Empty if they cannot be described.
Credentials wait_for_credentials(Cluster& cluster, const std::string& name,
                                 const std::function<bool(const Credentials&)>& shows_change);

Status set_credential(Cluster& cluster, const std::string& name, sasl::ScramMechanism mechanism,
                      std::string_view password, int32_t iterations);
// RESOURCE_NOT_FOUND: the user has no such credential.
Status delete_credential(Cluster& cluster, const std::string& name, sasl::ScramMechanism mechanism);

}  // namespace moldau::client
