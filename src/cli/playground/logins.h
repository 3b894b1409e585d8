// The client settings of a test run's users, in the run's folder:
//   logins/USER.properties              for Java, Kafka's tools and moldau commands
//   logins/USER.librdkafka.properties   for kcat
//   logins/USER.json                    librdkafka's keys as one object
// A % or / in the name stands as %25 or %2F. The folder exists only with `moldau run --logins`.
#pragma once
#include <string>

#include "base/result.h"
#include "config/properties.h"

namespace moldau::cli::playground {

inline constexpr const char* kLoginsVariable = "MOLDAU_LOGINS";
// The super user as which the nodes and the commands log in.
inline constexpr const char* kRunAdmin = "moldau-run";

struct Login {
  std::string user, password, mechanism;
};

std::string logins_folder(const std::string& folder);
bool has_logins(const std::string& folder);
Status write_login(const std::string& folder, const std::string& bootstrap_servers, const Login& login);

// Both are empty without logins.
std::string admin_login_file(const std::string& folder);
Result<config::Properties> read_admin_login(const std::string& folder);

}  // namespace moldau::cli::playground
