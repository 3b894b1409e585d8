// Keeps a recovery from replacing the metadata of a quorum that still works.
#pragma once
#include <span>

#include "base/result.h"
#include "io/transport.h"

namespace moldau::cmd {

// Fails if one of them responds as the leader of a quorum. It cannot ask a listener that needs TLS or a login.
Status check_no_running_quorum(std::span<const io::Endpoint> controllers);

}  // namespace moldau::cmd
