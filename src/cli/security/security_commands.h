// moldau acl: lists, adds and removes ACLs, with the options of kafka-acls.sh.
// moldau user: lists, sets and deletes the SCRAM credentials of users. A password never leaves the process (KIP-554).
#pragma once
#include "cli/client_command.h"

namespace moldau::cli {

ClientCommand acl_command();
ClientCommand user_command();

}  // namespace moldau::cli
