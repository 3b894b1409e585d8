// moldau mirror promote, stop and recover --recopy: the commands that end a copy.
#pragma once
#include "cli/mirror/mirror_status.h"

namespace moldau::cli {

struct MirrorEnding {
  MirrorScope scope;
  std::string source;  // the path of its file
  double max_wait_s = 300;
  bool yes = false;
};

Status promote_mirror(Session& session, const MirrorEnding& options);
Status stop_mirror(Session& session, const MirrorEnding& options);
Status recopy_topics(Session& session, const MirrorEnding& options);

}  // namespace moldau::cli
