// Decides what blocks a move from Kafka to Moldau, and what only deserves a warning. No I/O.
// Feature levels and configuration keys are judged by the tables that the broker uses.
#pragma once
#include <string>
#include <vector>

#include "cli/migrate/facts.h"

namespace moldau::cli {

struct Finding {
  std::string check;  // a stable name for scripts, such as "features"
  std::string message;
  std::vector<std::string> commands;  // shell commands that fix it; empty if the message says what to do
};

struct Findings {
  std::vector<Finding> blockers, warnings;
};

Findings judge_migration(const MigrationFacts& facts);

}  // namespace moldau::cli
