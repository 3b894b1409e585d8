// moldau mirror verify and acls: the commands that compare the two clusters.
#pragma once
#include "cli/mirror/mirror_session.h"
#include "operations/mirror/mirror_status.h"

namespace moldau::cli {

Status verify_mirror(Session& session, const MirrorScope& scope, const std::string& source_path);

struct MirrorAclOptions {
  std::string name, source;
  bool apply = false, remove = false, yes = false;
};
Status compare_mirror_acls(Session& session, const MirrorAclOptions& options);

}  // namespace moldau::cli
