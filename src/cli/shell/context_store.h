// The user's contexts on disk: $XDG_CONFIG_HOME/moldau/contexts, by default ~/.config/moldau/contexts.
// Only the owner may read the file. Edits are atomic, and run one at a time.
#pragma once
#include <functional>
#include <optional>
#include <string>

#include "cli/context/context_file.h"

namespace moldau::cli {

// A missing file has no contexts.
Result<ContextFile> load_contexts();
Status edit_contexts(const std::function<Status(ContextFile&)>& edit);

// $MOLDAU_CONTEXT; empty if it is not set.
std::string context_from_environment();
// The context with this name. Without a name: that of the environment, or else the file's current one.
Result<std::optional<Context>> select_context(const std::string& name);

}  // namespace moldau::cli
