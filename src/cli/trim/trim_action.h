// `moldau topic trim`: deletes the oldest records of a topic with DeleteRecords.
#pragma once
#include "cli/command_line.h"

namespace moldau::cli {

void add_trim_action(CommandLine& line);

}  // namespace moldau::cli
