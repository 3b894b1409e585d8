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

// Whether all credentials of each user have this password. A user is left out if it has none, or if that is unknown: Apache Kafka
// cannot compare passwords, and Moldau only for a client that may change them.
Result<std::map<std::string, bool>> compare_passwords(Cluster& cluster,
                                                      const std::map<std::string, std::string>& passwords);

// The principals whose access a change must not take away by accident.
struct VitalLogins {
  std::string caller;
  std::set<std::string> nodes;  // those that log in with a password
  std::set<std::string> super_users;
};
// From all unfenced brokers. UNSUPPORTED_VERSION: one of them runs Apache Kafka or an older Moldau.
Result<VitalLogins> read_vital_logins(Cluster& cluster);
// POLICY_VIOLATION if a broker says that it logs in as this user.
Status check_no_node_logs_in_as(Cluster& cluster, const std::string& name);

Status set_credential(Cluster& cluster, const std::string& name, sasl::ScramMechanism mechanism,
                      std::string_view password, int32_t iterations);
// RESOURCE_NOT_FOUND: the user has no such credential.
Status delete_credential(Cluster& cluster, const std::string& name, sasl::ScramMechanism mechanism);

}  // namespace moldau::client
