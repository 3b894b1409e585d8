// moldau mirror list and describe.
#pragma once
#include "cli/mirror/mirror_session.h"
#include "operations/mirror/mirror_status.h"

namespace moldau::cli {

Status list_mirrors(Session& session);
// Lists only the partitions that need attention, unless `all_partitions` is set.
void print_mirror(Session& session, const MirrorStatus& status, bool all_partitions);

inline Cell known_count(int64_t value) {
  return value < 0 ? Cell() : Cell(value);
}

}  // namespace moldau::cli
