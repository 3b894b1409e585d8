// `moldau quorum describe | add | remove`: the voters of a dynamic controller quorum (KIP-853).
#pragma once
#include <string>
#include <vector>

#include "cli/session.h"

namespace moldau::cli {

struct VoterOptions {
  int32_t id = 0;
  std::string directory_id;            // empty: the one that the quorum's leader knows
  std::vector<std::string> listeners;  // NAME://host:port; only for add
  bool unregister = false;             // only for remove
};

Status show_quorum(Session& session);
Status add_voter(Session& session, const VoterOptions& options);
Status remove_voter(Session& session, const VoterOptions& options);

}  // namespace moldau::cli
