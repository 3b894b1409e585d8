// Reads the facts of `moldau migrate check` from a running cluster. It changes nothing.
#pragma once
#include <functional>

#include "cli/client_names.h"
#include "cli/migrate/facts.h"
#include "config/properties.h"

namespace moldau::cli {

// Checks a node's settings as `moldau start` does.
using SettingsCheck = std::function<ConfigProblems(config::Properties settings)>;

// Fails only if no broker responds. Other failed lookups are listed in `unread`.
Result<MigrationFacts> read_migration_facts(Cluster& cluster, const SettingsCheck& check_settings);

}  // namespace moldau::cli
