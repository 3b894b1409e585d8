// What a point has besides topics: the file of `moldau export`, and on request the users' credentials.
#pragma once
#include "backup/objects.h"
#include "cli/apply/cluster_spec.h"
#include "cli/session.h"
#include "metadata/backup/node_backup.h"

namespace moldau::cli {

class SettingsSaver {
 public:
  SettingsSaver(Session& session, bool with_credentials)
      : session_(session), with_credentials_(with_credentials) {}

  // A broker that is down must not prevent a point. So after a failure, the point gets what was read last.
  Status add_to(backup::Point& point);

 private:
  Status read();

  Session& session_;
  const bool with_credentials_;
  std::optional<std::string> text_;
  SecurityImage security_;
  std::string problem_;
};

class SettingsRestorer {
 public:
  SettingsRestorer(Session& session, const backup::Point& point) : session_(session), point_(point) {}

  // Changes nothing. Returns what the user has to agree to.
  Result<std::vector<std::string>> check();
  Status write();

 private:
  Status write_credentials();

  Session& session_;
  const backup::Point& point_;
  ClusterSpec wanted_;
  std::vector<std::string> absent_users_;
};

}  // namespace moldau::cli
