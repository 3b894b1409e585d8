// moldau quota: shows and changes the quotas of users, client ids and addresses (KIP-546).
#pragma once
#include "cli/client_command.h"

namespace moldau::cli {

ClientCommand quota_command();

}  // namespace moldau::cli
