// moldau mirror promote, stop, wait and recover --recopy: the commands that end a copy, of topics or of groups.
#pragma once
#include "cli/mirror/mirror_session.h"
#include "operations/mirror/mirror_status.h"

namespace moldau::cli {

struct MirrorEnding {
  MirrorScope scope;
  std::string source;  // the path of its file
  double max_wait_s = 300;
  bool yes = false;
};

Status promote_mirror(Session& session, const MirrorEnding& options);
Status stop_mirror(Session& session, const MirrorEnding& options);
// Ends when these groups have left the source, and have the same offsets here.
Status wait_for_groups(Session& session, const MirrorEnding& options, const std::vector<std::string>& groups);
Status recopy_topics(Session& session, const MirrorEnding& options);

}  // namespace moldau::cli
