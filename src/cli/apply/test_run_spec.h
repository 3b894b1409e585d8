// What `moldau run --apply` changes in a production cluster's files, so that they fit its nodes.
#pragma once
#include "cli/apply/cluster_spec.h"
#include "cli/apply/spec_risks.h"
#include "cli/apply/spec_writer.h"

namespace moldau::cli {

// The hidden option of `moldau apply` that names the run's folder.
inline constexpr const char* kTestRunOption = "--for-run-in";

std::string password_path(const ClusterSpec::User& user);  // of a user with a password file

using ReadPassword = std::function<Result<std::string>(const ClusterSpec::User&)>;

// Drops the brokers that the run lacks. Each user gets a password in `passwords`: the file's, or else a random one. If the run has
// logins, each principal of an ACL becomes a user too, and all get their client settings.
Result<SpecWarnings> fit_to_test_run(const std::string& folder, const Cluster& cluster,
                                     const ReadPassword& read, ClusterSpec& spec, Passwords& passwords);

}  // namespace moldau::cli
