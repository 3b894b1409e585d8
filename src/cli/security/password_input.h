// Reads a new password. It is never an argument, because other users of the machine can see those.
#pragma once
#include <string>

#include "cli/session.h"

namespace moldau::cli {

// The one line of `file`, without its line break. Without a file: from the terminal, twice and without echo, or else the
// first line of standard input. No error contains the password.
Result<std::string> read_new_password(Session& session, const std::string& file);

}  // namespace moldau::cli
