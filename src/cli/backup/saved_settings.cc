#include "cli/backup/saved_settings.h"

#include <fmt/format.h>

#include "backup/restore/restore.h"
#include "cli/apply/spec_file.h"
#include "cli/apply/spec_reader.h"
#include "cli/apply/spec_writer.h"
#include "metadata/backup/cleanup_pause.h"
#include "operations/admin/text_reports.h"

namespace moldau::cli {
namespace {

// They name files, addresses or a passing state of the saved cluster.
bool belongs_to_saved_brokers(std::string_view key) {
  return key.contains("listener") || key.starts_with("ssl.") || key.starts_with("sasl.") ||
         key.ends_with(".throttled.rate") || key == kCleanupPaused || key == "moldau.trusted.networks" ||
         key == "cordoned.log.dirs";
}

}  // namespace

Status SettingsSaver::read() {
  std::vector<std::string> warnings;
  TRY_ASSIGN(const ClusterSpec spec, read_whole_spec(session_.cluster, warnings));
  TRY_ASSIGN(std::string text, format_spec(spec, Format::kTable, warnings));
  if (with_credentials_) {
    const auto file = request_node_text(session_.cluster, ReportKind::kMetadataBackup);
    if (!file)
      return fail(file.error().code,
                  fmt::format("--credentials needs Moldau, and ClusterAction on the cluster ({})",
                              error_name(file.error().code)));
    TRY_ASSIGN(const NodeBackup saved, decode_backup(as_bytes(*file)));
    security_ = saved.image.security();
  }
  text_ = std::move(text);
  return {};
}

Status SettingsSaver::add_to(backup::Point& point) {
  const Status is_read = read();
  if (!text_) return is_read;
  const std::string problem = is_read ? "" : is_read.error().message;
  if (std::exchange(problem_, problem) != problem && !is_read)
    session_.warn("the next points repeat the last ACLs, quotas and users, which cannot be read now: " +
                  problem);
  point.settings = as_bytes(*text_);
  security_.scram_credentials.for_each([&](const ScramKey& key, const StoredScramCredential& credential) {
    point.credentials.push_back({key.first, key.second, credential.iterations, as_bytes(credential.salt),
                                 as_bytes(credential.stored_key), as_bytes(credential.server_key)});
  });
  return {};
}

Result<std::vector<std::string>> SettingsRestorer::check() {
  std::vector<Error> errors;
  wanted_ = parse_spec(as_text(point_.settings), errors);
  // Another kind of cluster may have keys that Moldau lacks.
  for (const Error& error : errors) session_.warn("left out a part of the saved settings: " + error.message);
  std::erase_if(wanted_.resources, [](const auto& entry) {
    return entry.first.first == ConfigKind::kTopic ||
           (entry.first.first == ConfigKind::kBroker && entry.first != kAllBrokers);
  });
  if (const auto defaults = wanted_.resources.find(kAllBrokers); defaults != wanted_.resources.end())
    std::erase_if(defaults->second.config,
                  [](const auto& entry) { return belongs_to_saved_brokers(entry.first); });
  TRY_ASSIGN(const Users present, find_users(session_.cluster, {}));
  for (const auto& [name, user] : std::exchange(wanted_.users, {}))
    if (!present.contains(name)) absent_users_.push_back(name);
  std::vector<std::string> losses;
  if (const auto acls = wanted_.acls.empty() ? AclSet() : find_acls(session_.cluster, {AclFilter()}); !acls) {
    if (acls.error().code != ErrorCode::kSecurityDisabled) return std::unexpected(acls.error());
    losses.push_back(fmt::format(
        "the backup has {}, but this cluster has no authorizer, so every client could read the topics",
        count_phrase(std::ssize(wanted_.acls), "ACL")));
    wanted_.acls.clear();
  }
  return losses;
}

Status SettingsRestorer::write() {
  TRY(write_credentials());
  TRY_ASSIGN(const ClusterSpec present, read_counterpart(session_.cluster, wanted_));
  ClusterSpec missing = compare_specs(wanted_, present, false).missing;
  // A configuration that does not suit this cluster, such as a min ISR, must not keep the records away.
  std::erase_if(missing.resources, [&](const auto& entry) {
    ClusterSpec alone;
    alone.resources.insert(entry);
    const std::vector<Error> refusals = validate_spec(session_.cluster, alone);
    for (const Error& refusal : refusals)
      session_.warn("left out a part of the saved settings: " + refusal.message);
    return !refusals.empty();
  });
  const std::vector<Error> errors = write_spec(session_.cluster, missing, {});
  if (!errors.empty()) return fail(errors.front().code, "the saved settings: " + errors.front().message);
  return {};
}

// Users that this cluster already has keep their passwords: its nodes may log in with them.
Status SettingsRestorer::write_credentials() {
  std::set<std::string_view> restored;
  for (const auto& saved : point_.credentials) {
    if (!std::ranges::binary_search(absent_users_, saved.user)) continue;
    TRY(backup::restore_credential(session_.cluster, saved));
    restored.insert(saved.user);
  }
  std::erase_if(absent_users_, [&](const std::string& user) { return restored.contains(user); });
  if (!absent_users_.empty())
    session_.warn(fmt::format("the backup has no credentials, so create {} again with `moldau user set`",
                              names_phrase("user", absent_users_)));
  return {};
}

}  // namespace moldau::cli
