// What the actions of `moldau mirror` need of their session.
#pragma once
#include "cli/session.h"
#include "operations/mirror/mirror_status.h"

namespace moldau::cli {

// Asks on a terminal, unless `yes` is set.
Status confirm_mirror_change(Session& session, bool yes, const std::string& effect);
// Connects to the mirror's source. An empty `path` means the brokers' default place.
Status with_mirror_source(Session& session, const MirrorStatus& status, const std::string& path,
                          const std::function<Status(Cluster&)>& use);

}  // namespace moldau::cli
