// moldau cluster init: writes the files of a secured cluster into a folder (docs/deploy/first-cluster.md).
//
// It writes a file only if that is missing, and each one whole, so running it again completes an interrupted run.
// Only the list of hosts is rewritten. --renew first moves the former certificates aside.
#pragma once
#include "cli/command_line.h"

namespace moldau::cli {

void add_init_action(CommandLine& line);

}  // namespace moldau::cli
