#include "cli/apply/test_run_spec.h"

#include <algorithm>
#include <filesystem>

#include "cli/playground/logins.h"
#include "io/posix/posix_sources.h"

namespace moldau::cli {
namespace {

SpecWarnings drop_absent_brokers(const Cluster& cluster, ClusterSpec& spec) {
  SpecWarnings warnings;
  std::erase_if(spec.resources, [&](const auto& entry) {
    const std::string& id = entry.first.second;
    const auto has_id = [&id](const auto& broker) { return std::to_string(broker.first.value) == id; };
    if (entry.first.first != ConfigKind::kBroker || id.empty() ||
        std::ranges::any_of(cluster.brokers(), has_id))
      return false;
    warnings.emplace(entry.second.line,
                     "this run has no broker " + id + ", so its configuration is left out");
    return true;
  });
  return warnings;
}

// In production, they may log in with a certificate or a token.
void add_principals_as_users(ClusterSpec& spec) {
  constexpr std::string_view kPrefix = "User:";
  for (const auto& [acl, line] : spec.acls) {
    if (!acl.principal.starts_with(kPrefix)) continue;
    const std::string name = acl.principal.substr(kPrefix.size());
    if (!name.empty() && name != "*" && name != "ANONYMOUS" && name != playground::kRunAdmin)
      spec.users.try_emplace(name, ClusterSpec::User{line});
  }
}

bool has_password_file(const ClusterSpec::User& user) {
  std::error_code unknown;
  return !user.password_file.empty() && std::filesystem::exists(password_path(user), unknown);
}

Status write_logins(const std::string& folder, const ClusterSpec& spec, const Passwords& passwords) {
  TRY_ASSIGN(config::Properties admin, playground::read_admin_login(folder));
  for (const auto& [name, user] : spec.users) {
    const bool has_sha512 =
        user.credentials.empty() || user.credentials.contains(sasl::ScramMechanism::kSha512);
    if (name == playground::kRunAdmin || !passwords.contains(name)) continue;
    TRY(playground::write_login(folder, admin["bootstrap.servers"],
                                {name, passwords.at(name), has_sha512 ? "SCRAM-SHA-512" : "SCRAM-SHA-256"}));
  }
  return {};
}

}  // namespace

std::string password_path(const ClusterSpec::User& user) {
  return std::filesystem::path(user.line.file).parent_path() / user.password_file;
}

Result<SpecWarnings> fit_to_test_run(const std::string& folder, const Cluster& cluster,
                                     const ReadPassword& read, ClusterSpec& spec, Passwords& passwords) {
  const bool has_logins = playground::has_logins(folder);
  if (has_logins) add_principals_as_users(spec);
  for (auto& [name, user] : spec.users) {
    const Result<std::string> password = read(user);
    if (!password && has_password_file(user)) continue;  // the command reports what is wrong with it
    passwords[name] = password.value_or(io::PosixRandom().uuid().text());
    user.has_given_password = true;
  }
  if (has_logins) TRY(write_logins(folder, spec, passwords));
  return drop_absent_brokers(cluster, spec);
}

}  // namespace moldau::cli
