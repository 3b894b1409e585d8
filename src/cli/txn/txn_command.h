// moldau txn: lists and describes transactions, and finds and aborts hanging ones, like kafka-transactions.sh (KIP-664).
#pragma once
#include "cli/client_command.h"

namespace moldau::cli {

ClientCommand txn_command();

}  // namespace moldau::cli
